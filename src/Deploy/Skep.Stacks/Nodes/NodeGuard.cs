using Skep.Docker;
using Skep.Planning.Nodes;
using Skep.Planning.Specs;
using Skep.Stacks.Records;
using Skep.View;

namespace Skep.Stacks.Nodes;

/// <summary>A command would destroy data or leave it behind, and the user has not named it.</summary>
public sealed class DataAtRiskException(string message) : CommandException(message)
{
    public override string Reason => $"{Message}: {string.Join(". ", Details)}";
}

/// <summary>Reads what a <see cref="NodeAssessment"/> needs, and refuses what would cost data.</summary>
public sealed record NodeGuard
{
    private const int HostsAtOnce = 32;

    /// <summary>The data that the user has agreed to lose.</summary>
    public IReadOnlySet<string> Abandoned { get; init; } = new HashSet<string>();

    /// <summary>Asks a host for its volumes, and for some paths. It returns null if the host cannot be asked.</summary>
    public Func<Types.Node, IReadOnlyList<string>, CancellationToken, Task<DiskContents?>>? ReadDisk { get; init; }

    /// <summary>See <see cref="DataFacts.Images"/>.</summary>
    public Func<DockerApi, CancellationToken, Task<IReadOnlyDictionary<string, IReadOnlySet<string>>>>? ReadImages { get; init; }

    /// <exception cref="DataAtRiskException">The user has not named all data at risk.</exception>
    public void Check(IEnumerable<NodeCost> costs)
    {
        if (NodeCost.Refusal(costs, Abandoned) is var (summary, details))
            throw new DataAtRiskException(summary) { Details = details };
    }

    /// <summary>What it costs to take some nodes away together. A node that no longer exists has no cost.</summary>
    /// <param name="actions">By node ID.</param>
    public async Task<IReadOnlyList<NodeCost>> CostsAsync(
        DockerApi api, IReadOnlyDictionary<string, NodeAction> actions, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        ArgumentNullException.ThrowIfNull(actions);
        if (actions.Count == 0)
            return [];
        var nodes = await api.Nodes.ListAsync(cancellation);
        var targets = nodes.Where(node => actions.ContainsKey(node.ID)).Select(node => (Node: node, Action: actions[node.ID])).ToList();
        var assessment = await AssessAsync(api, nodes, targets, cancellation);
        var leaving = actions.Where(action => action.Value != NodeAction.Maintenance).Select(action => action.Key).ToHashSet();
        return [.. targets.Select(target => NodeCost.Of(target.Node, target.Action, assessment, leaving))];
    }

    /// <summary>Hosts and the registry are asked only where their answer matters.</summary>
    /// <param name="nodes">All of the cluster.</param>
    public async Task<NodeAssessment> AssessAsync(DockerApi api, IReadOnlyList<Types.Node> nodes,
        IReadOnlyList<(Types.Node Node, NodeAction Action)> targets, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        var facts = await ReadAsync(api, nodes, [.. targets.Select(target => target.Node).Intersect(nodes)], cancellation);
        var draft = new NodeAssessment(facts);
        var leaving = targets.Where(target => target.Action != NodeAction.Maintenance).ToList();
        if (ReadImages is not null && leaving.Exists(target => draft.HasRegistryReplica(target.Node)))
            facts = facts with { Images = await ReadImages(api, cancellation) };

        var disks = new Dictionary<string, DiskContents>();
        var asked = leaving.Select(target => (target.Node, target.Action, Data: draft.DataOn(target.Node)))
            .Where(target => ReadDisk is not null && (target.Action == NodeAction.Destroy || target.Data.Count > 0));
        foreach (var batch in asked.Chunk(HostsAtOnce))
        {
            var answers = await Task.WhenAll(batch.Select(target => ReadDisk!(target.Node,
                [.. target.Data.Where(data => data.Kind == DataKind.BindMount).Select(data => data.Name).Distinct()], cancellation)));
            foreach (var (target, disk) in batch.Zip(answers).Where(answer => answer.Second is not null))
                disks[target.Node.ID] = disk!;
        }
        return new(facts with { Disks = disks });
    }

    private static async Task<DataFacts> ReadAsync(
        DockerApi api, IReadOnlyList<Types.Node> nodes, IReadOnlyList<Types.Node> targets, CancellationToken cancellation)
    {
        var onTargets = await api.Tasks.ListAnyAsync(Filter.Node, targets.Select(node => node.ID), cancellation);
        var services = await api.Services.ListAsync(cancellation);
        var withData = services.Where(service => service.Spec.Name == BuiltInRegistry.Service
            || (!service.Spec.IsGlobal() && DataMounts.Of(service.Spec.TaskTemplate, service.Spec).Any()));
        var ofServices = await api.Tasks.ListAnyAsync(Filter.Service, withData.Select(service => service.ID), cancellation);
        var secrets = await api.Secrets.ListAsync(cancellation, Filter.Label(VolumeLabels.Backup));
        return new(nodes, services, [.. ofServices.UnionBy(onTargets, task => task.ID)])
        {
            Records = await new VolumeRecordStore(api).ReadAllAsync(cancellation),
            Backups = BackupState.ByVolume(secrets.Select(secret => secret.Spec.Labels)).Values
                .Where(backup => backup.Saved is not null).ToDictionary(backup => backup.Volume, backup => backup.Saved!.Value),
        };
    }
}
