using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>Records that services have left some storage, or have returned to it.</summary>
/// <param name="Record">Names the record. For storage without a volume record, it also names the node that is told.</param>
/// <param name="Left">Null for a return.</param>
public sealed record DepartureStep(VolumeRecord Record, Departure? Left)
{
    /// <param name="present">The record as it is stored now.</param>
    /// <returns>Null if there is nothing to write.</returns>
    public VolumeRecord? ApplyTo(VolumeRecord? present, DateTimeOffset now) => Record.Source is null
        ? present?.LeftFor(Left, now)
        : (Record with { Generation = present?.Generation ?? 0 }).LeftFor(Left, now);
}

/// <summary>Plans the records of <see cref="StorageChange"/>s. <see cref="Checks.ReturnChecks"/> reads them.</summary>
public static class Departures
{
    /// <param name="specs">Those that the project's services have afterwards.</param>
    /// <param name="used">The mounts that count as a return if their storage was left.</param>
    public static List<DepartureStep> Of(
        string project, IEnumerable<StorageChange> changes, IReadOnlyList<ServiceSpec> specs, IEnumerable<Mount> used, ClusterFacts cluster)
    {
        var steps = used.Select(mount => (Mount: mount, Record: RecordOf(project, mount, cluster)))
            .Where(use => use.Record?.Left?.IsUndoneBy(use.Mount) == true)
            .Select(use => new DepartureStep(OnItsNode(use.Record!, cluster), Left: null)).ToList();
        foreach (var change in changes)
        {
            var (from, left) = (change.From, new Departure(change.From.Target, change.To.Source));
            var isLocal = VolumeRecord.AppliesTo(from);
            var users = specs.Concat(isLocal ? cluster.Others.Select(service => service.Spec) : []);
            if (users.Any(spec => StorageChange.Writes(spec, from.Source, from.Target)) || !left.IsWellFormed())
                continue;
            var hasRecord = isLocal && !change.Former.IsPerNode();
            steps.Add(new(hasRecord ? new(from.Source, "", "", "") : NewRecord(project, change, cluster), left));
            // No advice may name storage that was left in its turn.
            steps.AddRange(
                from earlier in cluster.VolumeRecords.Values.Concat(cluster.StorageRecords.Values)
                where earlier.Left?.Successor == change.From.Source && IsOf(project, earlier, cluster)
                select new DepartureStep(OnItsNode(earlier, cluster), earlier.Left! with { Successor = change.To.Source }));
        }
        // A deployer cannot write the record of a volume that its project only borrows.
        return
        [
            .. steps.DistinctBy(step => step.Record.ConfigName)
                .Where(step => cluster.Permit.Project.Length == 0 || HasPrefix(step.Record, project)),
        ];
    }

    /// <returns>Null if there is none.</returns>
    public static VolumeRecord? RecordOf(string project, Mount mount, ClusterFacts cluster)
    {
        // A local volume has a storage record too if a service with a copy on each node has left it, or may have.
        var storage = cluster.StorageRecords.GetValueOrDefault(Departure.NameOf(project, mount.Source));
        return VolumeRecord.AppliesTo(mount) && storage is null or { Left: null, Doubt: VolumeDoubt.None }
            ? cluster.VolumeRecords.GetValueOrDefault(mount.Source)
            : storage;
    }

    /// <summary>Storage to which only a restored state has returned was abandoned already, and needs no flag again.</summary>
    internal static PlanOptions WithAbandoned(PlanOptions options, Deployment deployment, ClusterFacts cluster) => options with
    {
        AbandonedVolumes = options.AbandonedVolumes.Union(
            from mount in cluster.Services.SelectMany(service => StorageChange.DataOf(service.Spec))
            where RecordOf(deployment.Name, mount, cluster) is { Doubt: VolumeDoubt.Left, Left: { } left } && left.IsUndoneBy(mount)
            where !deployment.Services.Any(service => StorageChange.Writes(service.Spec, mount.Source, mount.Target))
            select mount.Source).ToHashSet(),
    };

    internal static DeployPlan AddTo(DeployPlan plan, ClusterFacts cluster)
    {
        if (plan.Release.IsAddon)
            return plan;
        var changes = StorageChange.Of(plan, cluster);
        // A data file may go to a folder at another path.
        changes.AddRange(plan.FileMoves.Where(move => !changes.Exists(change => change.From.Source == move.From.Source))
            .Join(plan.Services, move => move.Service.Name, step => step.Name,
                (move, step) => new StorageChange(step, move.Former, move.From, move.Folder)).ToList());
        var staying = cluster.Services.Select(service => service.Spec).Where(spec => plan.Release.Inactive.Contains(spec.Name));
        var used = plan.Services.Where(step => !step.IsSkipped).SelectMany(step => StorageChange.DataOf(step.Spec));
        return plan with
        {
            StorageChanges = changes,
            Departures = Of(plan.Project, changes, [.. plan.FinalSpecs, .. staying], used, cluster),
        };
    }

    private static bool HasPrefix(VolumeRecord record, string project) => record.Volume.StartsWith($"{project}_", StringComparison.Ordinal);

    private static bool IsOf(string project, VolumeRecord record, ClusterFacts cluster) => record.Source is { } source
        ? record.Volume == Departure.NameOf(project, source)
        : HasPrefix(record, project) || cluster.Releases.All.SelectMany(release => release.Content?.Services ?? [])
            .Any(service => service.Data.Contains(record.Volume));

    /// <summary>A host folder's own node is told. For other storage any node will do, because a restore asks all.</summary>
    private static VolumeRecord NewRecord(string project, StorageChange change, ClusterFacts cluster)
    {
        var home = change.Former.PinnedNode() ?? cluster.Releases.Current?.FindService(change.Former.Name)?.BindNode;
        var isShared = MountStorage.Of(change.From, change.Former.Labels) != StorageKind.Local;
        var node = (isShared ? change.Step.Node?.Id : home) ?? "";
        return OnItsNode(new(Departure.NameOf(project, change.From.Source), "", node, "") { Source = change.From.Source }, cluster);
    }

    private static VolumeRecord OnItsNode(VolumeRecord record, ClusterFacts cluster) =>
        record.Source is not null && (cluster.FindNode(record.NodeId) ?? AnyNode(cluster)) is { } node
            ? record with { NodeId = node.ID, Hostname = node.Description.Hostname }
            : record;

    private static Node? AnyNode(ClusterFacts cluster) => cluster.Nodes
        .Where(node => node.TakesTasks() && DockerLabels.NamespaceOf(node) is null)
        .MinBy(node => node.Description.Hostname, StringComparer.Ordinal);
}
