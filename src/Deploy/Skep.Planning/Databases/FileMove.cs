namespace Skep.Planning.Databases;

/// <summary>A data file that a deployment takes into a folder, with the journals in its running container.</summary>
/// <param name="Former">The service as it has the file. Its node has that image.</param>
/// <param name="From">The file's mount.</param>
/// <param name="Folder">The mount of the volume that gets it.</param>
/// <param name="Target">Its new path in the container.</param>
/// <param name="Service">The service with that mount, as the project has it now.</param>
/// <param name="Node">The node of both volumes.</param>
public sealed record FileMove(ServiceSpec Former, Mount From, Mount Folder, string Target, WantedService Service, NodeTraits Node)
{
    /// <summary>The names of the services that have the file now, and of those that take their places.</summary>
    public IReadOnlyList<string> Users { get; init; } = [];

    /// <summary>Its path in the new volume.</summary>
    public string PathInVolume =>
        $"{Folder.VolumeOptions?.Subpath}/{Target[Folder.Target.TrimEnd('/').Length..].TrimStart('/')}".TrimStart('/');

    public override string ToString() => $"{From.Target} from {From.Source} to {Target} in {Folder.Source}";
}
