using Skep.Planning.Specs;

namespace Skep.Volumes.Moving;

/// <summary>Other places for all the data of a node.</summary>
/// <param name="Others">The nodes that may get some, the emptiest first.</param>
/// <param name="Faults">Why some data does not move.</param>
/// <param name="HasBackups">Whether the node is a storage of backups.</param>
public sealed record NodePlan(Types.Node Node, IReadOnlyList<Types.Node> Others, IReadOnlyList<MovePlan> Plans, IReadOnlyList<string> Faults, bool HasBackups)
{
    /// <summary>The node that the same host is now, after it has left the cluster and joined again.</summary>
    public Types.Node? Rejoined { get; init; }

    /// <summary>Whether the node is drained or paused, and must take a helper beside its data.</summary>
    public bool NeedsActivation => Plans.Count > 0 && Node.Spec.Availability != "active";

    /// <summary>Moves all data. Afterwards the node has its former availability.</summary>
    public async Task EmptyAsync(DockerApi api, Func<MovePlan, Task> move, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        ArgumentNullException.ThrowIfNull(move);
        try
        {
            if (NeedsActivation)
                await SetAsync("active", cancellation);
            foreach (var plan in Plans)
                await move(plan);
        }
        finally
        {
            if (NeedsActivation)
                await SetAsync(Node.Spec.Availability, CancellationToken.None);
        }

        Task SetAsync(string value, CancellationToken stop) =>
            api.Nodes.UpdateAsync(Node.ID, spec => spec.Availability = value, stop);
    }

    /// <param name="from">The name or id of the node.</param>
    /// <param name="to">That of the node that gets all; null to spread it.</param>
    /// <param name="isSaved">Whether the data comes from backups, so that the node is not needed.</param>
    public static async Task<NodePlan> ReadAsync(DockerApi api, string from, string? to, bool isSaved, CancellationToken cancellation)
    {
        var map = await VolumeMap.ReadAsync(api, cancellation);
        await MovePlan.RequireTrustedAsync(api, from, map.Nodes, cancellation,
            $"To move its tasks: docker node update --availability drain {from}");
        await MovePlan.RequireTrustedAsync(api, to, map.Nodes, cancellation);
        return Of(from, to, map.Services, map.Tasks, map.Nodes, isSaved, map.Records);
    }

    /// <summary>Only the managers know whether a node takes a service. If the planned one does not, the next is tried.</summary>
    /// <param name="carry">Gets a plan, and whether its node is the last one to try.</param>
    public async Task PlaceAsync(
        VolumeContext context, MovePlan plan, Func<MovePlan, bool, Task> carry, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(plan);
        ArgumentNullException.ThrowIfNull(carry);
        var others = new Queue<Types.Node>(Others.Where(node => node.ID != plan.To.ID));
        for (Types.Node? next = null; ;)
        {
            try
            {
                var placed = next is null ? plan : await MovePlan.ReadAsync(context.Api, plan.Volumes[0].Source, next.ID,
                    plan.IsSourceLost, cancellation);
                await carry(placed, others.Count == 0);
                return;
            }
            catch (NodeRefusalException e) when (others.TryDequeue(out next))
            {
                context.Report($"{e.Reason}. {next.Description.Hostname} is tried instead");
            }
        }
    }

    internal static NodePlan Of(string from, string? to, IReadOnlyList<Types.Service> services,
        IReadOnlyList<Types.Task> tasks, IReadOnlyList<Types.Node> nodes, bool isSaved,
        IReadOnlyDictionary<string, VolumeRecord>? records = null)
    {
        var map = new VolumeMap(services, tasks, nodes, records ?? new Dictionary<string, VolumeRecord>());
        // Host folders do not move, and the guard of the drain names them. Replicated volumes move without a helper.
        var uses = UsesIn(map, withRecords: isSaved).FindAll(use =>
            isSaved || (SavedFolder.Parse(use.Volume) is null && map.Records.GetValueOrDefault(use.Volume)?.IsReplicated != true));
        var pins = WaitingServices.Pinned(isSaved ? services : []).Select(pin => pin.Node).ToList();
        var removed = uses.Select(use => use.Node).Concat(pins.Except(nodes.Select(node => node.Description.Hostname)))
            .Where(node => node.Length > 0).Except(nodes.Select(node => node.ID)).ToList();
        // A host that has rejoined has two nodes, and a recovery is about the one for which services still wait.
        bool IsLost(string id) => nodes.All(node => node.ID != id || node.Status.State != NodeState.Ready);
        string? HostnameOf(VolumeUse use) =>
            nodes.FirstOrDefault(node => node.ID == use.Node)?.Description.Hostname ?? records?.GetValueOrDefault(use.Volume)?.Hostname;
        if (isSaved || !nodes.Any(node => node.Description.Hostname == from))
        {
            from = uses.FirstOrDefault(use => IsLost(use.Node) && HostnameOf(use) == from)?.Node
                ?? nodes.FirstOrDefault(node => pins.Contains(node.ID) && IsLost(node.ID) && node.Description.Hostname == from)?.ID
                ?? from;
        }
        if (removed.Count > 0 && !removed.Contains(from) && !nodes.Any(node => node.ID == from || node.Description.Hostname == from))
            throw new CommandException($"there is no node {from}. A removed node is known only by its ID. "
                + $"Services wait for {string.Join(", ", removed)}: use that ID instead");
        var source =
            MovePlan.Find(
                from, [.. nodes, .. removed.Select(id => MovePlan.Removed(id, records?.Values.FirstOrDefault(record => record.NodeId == id)))]);
        var rejoined = MovePlan.Rejoined(source, nodes);
        var load = tasks.Where(task => task.DesiredState == TaskState.Running).CountBy(task => task.NodeID).ToDictionary();
        var others = (to is null
            ? nodes.Where(node => node.TakesTasks() && DockerLabels.NamespaceOf(node) == DockerLabels.NamespaceOf(source))
            : [MovePlan.Find(to, nodes)])
            .Where(node => node.ID != source.ID)
            .OrderBy(HasBackups).ThenBy(node => load.GetValueOrDefault(node.ID)).ThenBy(node => node.Description.Hostname, StringComparer.Ordinal).ToList();
        if (others.Count == 0)
            throw new CommandException($"no node other than {source.Description.Hostname} is ready and active, "
                + "so its data has nowhere to go. See: docker node ls");
        var (plans, faults, liked) = (new List<MovePlan>(), new List<string>(), Math.Max(1, others.Count(node => !HasBackups(node))));
        // Emptying a node leaves the volumes of single replicas, and says so. See NodeCost.
        var perReplica = uses.Where(use => !isSaved && (use.Volume.Contains("{{", StringComparison.Ordinal)
            || uses.Any(other => other.Node != use.Node && other.Services.Intersect(use.Services).Any())));
        foreach (var use in uses.Except(perReplica).Where(use => use.Node == source.ID && !plans.Exists(plan => plan.Volumes.Any(volume => volume.Source == use.Volume))))
        {
            // The volumes of removed services may belong together.
            var first = use.Services.Count == 0 ? 0 : plans.Count % liked;
            var (plan, fault) = PlanFor(use.Volume, [.. others[first..liked], .. others[..first], .. others[liked..]]);
            if (plan is null)
                faults.Add($"{use.Volume}: {fault}");
            else if (plan.From.ID == source.ID || plan.From.ID == rejoined?.ID)
                plans.Add(plan);
            else
                faults.Add(OnOtherCopy(use.Volume, plan));
        }
        if (isSaved)
            faults.AddRange(WaitingServices.On(source, rejoined, services.Except(uses.SelectMany(use => use.Services))));
        return new(source, others, plans, faults, HasBackups(source)) { Rejoined = rejoined };

        (MovePlan?, string) PlanFor(string volume, List<Types.Node> targets)
        {
            var fault = "";
            foreach (var target in targets)
            {
                try
                {
                    return (MovePlan.Of(volume, target.ID, services, tasks, nodes, isSaved, records, activatesSource: true), "");
                }
                catch (NodeRefusalException e)
                {
                    fault = e.Message;
                }
                catch (CommandException e)
                {
                    return (null, e.Message);
                }
            }
            return (null, fault);
        }

        // Data there would be lost together with its backups.
        bool HasBackups(Types.Node node) => services.Any(service => service.Spec.Name == $"{VolumeProgram.Stack}_{Storage.NodeStorage.NameOn(node)}");
    }

    /// <summary>The volumes that tie applications to nodes.</summary>
    /// <param name="withRecords">Whether a record counts where no service uses its volume.</param>
    internal static List<VolumeUse> UsesIn(VolumeMap map, bool withRecords)
    {
        // What has a task on each node has data of its own on each. Image stores copy from each other.
        var tied = map.Services.Where(service => !service.Spec.IsGlobal() && !VolumeLabels.IsSkeps(service.Spec.Labels)
            && (NodeConstraint.NodeIn(service.Spec.Constraints()) is not null || VolumeUse.Volumes(service).Any(VolumeUse.NeedsPin)));
        var storage = VolumeUse.StorageOf(map.Services);
        var uses = VolumeUse.Of([.. tied], map.Tasks, map.Nodes, map.Records)
            .Where(use => storage[use.Volume] != StorageKind.Shared).ToList();
        // After a project's rename, its host folder has a record under each name. That of the deployed project counts.
        bool IsSuperseded(VolumeRecord record) => SavedFolder.Parse(record.Volume) is { } folder
            && uses.Exists(use => use.Node == record.NodeId && SavedFolder.Parse(use.Volume)?.Path == folder.Path);
        bool Counts(VolumeRecord record) => storage.ContainsKey(record.Volume)
            ? uses.Exists(use => use.Volume == record.Volume)
            : !record.Volume.StartsWith("skep-", StringComparison.Ordinal) && !IsSuperseded(record);
        var recorded = map.Records.Values.Where(record => withRecords && Counts(record))
            .OrderBy(record => record.Volume, StringComparer.Ordinal).Select(record => new VolumeUse(record.Volume, record.NodeId, []));
        return [.. uses.UnionBy(recorded, use => (use.Volume, use.Node))];
    }

    /// <summary>Stock managers ignore records. A recovery must not replace what the service has written since.</summary>
    private static string OnOtherCopy(string volume, MovePlan plan) =>
        $"{plan.ServiceNames} runs on another copy of {volume}, on {plan.From.Description.Hostname}. To stay on that copy: "
        + $"skep volume use {volume} {plan.From.Description.Hostname}. To restore the backup: skep volume restore {volume}";
}
