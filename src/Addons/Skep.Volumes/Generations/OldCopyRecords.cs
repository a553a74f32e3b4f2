using Skep.Stacks.Engine;
using Skep.Stacks.Records;
using Skep.Volumes.Moving;

namespace Skep.Volumes.Generations;

/// <summary>
/// Remembers the other copies of a volume whose current copy is deleted. A deployer cannot search the nodes, and would
/// take one of them for a new volume. The caller holds the volume's lease.
/// </summary>
internal sealed class OldCopyRecords(VolumeContext context)
{
    private readonly VolumeRecordStore _store = new(context.Api, context.Deploy.NewId);

    public async Task RememberAsync(VolumeRecord record, IEnumerable<Types.Node> nodes, CancellationToken cancellation)
    {
        var (volume, others) = (record.Volume, nodes.Where(node => node.Description.Hostname != record.Hostname).ToList());
        await using var leases = new Leases(context.Deploy, "");
        var search = (await new VolumeProbe(context.Deploy, leases).SearchAsync([volume], new() { Nodes = others }, cancellation))[volume];
        // The records know of the copies on nodes that cannot answer, such as those of a namespace.
        var known = record.OtherHosts.Names.Concat((await _store.ReadOldCopiesAsync(volume, cancellation)).Names).ToList();
        bool IsNamed(Types.Node node) => node.ID == Lineage.Of(record)?.SourceNodeId || known.Contains(node.Description.Hostname);
        var holders = others.Where(node => search.Found.Contains(node.ID) || (IsNamed(node) && !search.Missing.Contains(node.ID)));
        await _store.WriteOldCopiesAsync(volume, default(HostList).With(holders.Select(node => node.Description.Hostname)), cancellation);
    }
}
