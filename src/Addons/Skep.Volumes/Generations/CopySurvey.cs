using Skep.Planning;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Generations;

/// <summary>Asks nodes what they have of some volumes. A helper starts on a node when that is first needed.</summary>
/// <param name="searches">By volume. A helper would create a volume that is missing, so the engines are asked first.</param>
/// <param name="isExpected">Whether a node is taken to have a volume if its engine cannot say, as in a namespace.</param>
internal sealed class CopySurvey(
    VolumeContext context, IReadOnlyDictionary<string, VolumeSearch> searches, Func<string, Types.Node, bool> isExpected) : IAsyncDisposable
{
    private readonly Dictionary<string, Task<DiskReport>> _disks = [];
    private readonly Dictionary<string, Helper> _helpers = [];

    public static async Task<CopySurvey> StartAsync(
        VolumeContext context, IReadOnlyList<string> volumes, IReadOnlyList<Types.Node> nodes,
        Func<string, Types.Node, bool> isExpected, CancellationToken cancellation)
    {
        await using var leases = new Leases(context.Deploy, "");
        var searches = await new VolumeProbe(context.Deploy, leases).SearchAsync(volumes, new() { Nodes = nodes }, cancellation);
        return new(context, searches, isExpected);
    }

    /// <summary>The nodes on which a volume's services may run: those of its namespace if that has any, or else the common ones.</summary>
    public static List<Types.Node> NodesOf(string volume, IReadOnlyList<Types.Node> nodes)
    {
        var (byOwner, space) = (nodes.ToLookup(DockerLabels.NamespaceOf), NamespaceVolumes.Split(volume)?.Namespace);
        return [.. byOwner[byOwner.Contains(space) ? space : null]];
    }

    public bool Lacks(Types.Node node, string volume) => searches[volume].Missing.Contains(node.ID);

    public bool Has(Types.Node node, string volume) => searches[volume].Found.Contains(node.ID);

    /// <exception cref="CommandException">No helper runs on the node.</exception>
    public async Task<NodeCopy> ReadAsync(Types.Node node, string volume, CancellationToken cancellation)
    {
        if (!_disks.TryGetValue(node.ID, out var disk))
            _disks[node.ID] = disk = InspectAsync(node, cancellation);
        var copy = NodeCopy.Of(node, await disk, volume);
        // Any host may have a folder at that path, for something else.
        return SavedFolder.Parse(volume) is not null && copy is { Stamp: null, Report.Mark: null } && !isExpected(volume, node)
            ? copy with { Report = null }
            : copy;
    }

    public Helper HelperOf(NodeCopy copy) => _helpers[copy.Node.ID];

    public async ValueTask DisposeAsync()
    {
        foreach (var helper in _helpers.Values)
            await helper.DisposeAsync();
    }

    private async Task<DiskReport> InspectAsync(Types.Node node, CancellationToken cancellation)
    {
        var mounts = searches.Keys.Except([VolumeLabels.GenerationsVolume])
            .Where(volume => searches[volume].Found.Contains(node.ID) || (!Lacks(node, volume) && isExpected(volume, node)))
            .Select(volume => HelperSpec.MountOf(VolumeUse.Plain(volume)));
        var spec = new HelperSpec(node) { Volumes = [.. mounts], HasStamps = true };
        var helper = _helpers[node.ID] = await Helper.StartAsync(context, spec, cancellation);
        return await helper.AskAsync(new HelperRequest.Inspect(), cancellation, $"reading the volumes of {node.Description.Hostname}");
    }
}
