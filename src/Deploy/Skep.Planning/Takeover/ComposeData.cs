using Skep.Planning.Nodes;

namespace Skep.Planning.Takeover;

/// <summary>Data that a container of docker compose keeps outside named volumes.</summary>
/// <param name="Service">The service's key in the Compose file.</param>
/// <param name="Target">The path in the container.</param>
/// <param name="Kind"><see cref="DataKind.BindMount"/> or <see cref="DataKind.AnonymousVolume"/>.</param>
/// <param name="Source">The absolute path on the node, or the volume's name.</param>
public sealed record ComposeData(string Service, string Target, DataKind Kind, string Source, NodeTraits Node)
{
    private const int AnonymousNameLength = 64;

    /// <summary>The writable bind mounts and anonymous volumes, of running containers first, and by container name.</summary>
    public static IReadOnlyList<ComposeData> Of(IEnumerable<ComposeNode> nodes)
    {
        var all =
            from node in nodes
            from container in node.Containers.OrderBy(container => container.Name, StringComparer.Ordinal)
            where !container.IsOneOff
            orderby container.IsRunning descending
            from mount in DataMounts.Of(new() { ContainerSpec = new() { Mounts = [.. container.Mounts] } }, service: null)
            where mount.Type == "bind" || IsAnonymous(mount.Source)
            let kind = mount.Type == "bind" ? DataKind.BindMount : DataKind.AnonymousVolume
            select new ComposeData(container.Service, mount.Target, kind, mount.Source, node.Node);
        return [.. all.DistinctBy(data => (data.Service, data.Target, data.Source, data.Node.Id))];
    }

    private static bool IsAnonymous(string volume) => volume.Length == AnonymousNameLength
        && volume.All(char.IsAsciiHexDigitLower);
}
