namespace Skep.Planning;

/// <summary>A job that gives a volume its first owner and files, if it is empty. No release records it.</summary>
/// <param name="Secrets">They live as long as the job.</param>
public sealed record VolumeSeed(string Volume, ServiceSpec Job, IReadOnlyList<WantedFile> Secrets, FileLayer? Layer);

/// <summary>An image for the built-in registry: the system image with a layer of files.</summary>
/// <param name="Files">What writes each file, by its path.</param>
public sealed record FileLayer(string Repository, string Tag, IReadOnlyDictionary<string, Action<Stream>> Files)
{
    public string Image => $"{BuiltInRegistry.Address}/{Repository}:{Tag}";
}
