namespace Skep.Docker.Types;

/// <summary>An entry of an engine's list of images.</summary>
public sealed class ImageSummary
{
    public string Id { get; set; } = "";
    public List<string>? RepoTags { get; set; }
    public List<string>? RepoDigests { get; set; }
}
