namespace Skep.Docker.Types;

/// <summary>An entry of an engine's list of images.</summary>
public sealed class ImageSummary
{
    public List<string>? RepoTags { get; set; }
}
