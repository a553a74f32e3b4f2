using Skep.Planning.Specs;

namespace Skep.Planning.Releases;

/// <summary>Decides how a release is undone whose command was killed, from its journal and what runs now.</summary>
public sealed record AbandonedUndo
{
    /// <summary>Null in doubt.</summary>
    public DeployPlan? Plan { get; private init; }

    public RecoveryDoubt Doubt { get; private init; }

    /// <summary>The service that the doubt is about; empty if it is about the whole release.</summary>
    public string Subject { get; private init; } = "";

    /// <summary>The services that the release has written, and somebody else has changed since. They stay as they are.</summary>
    public IReadOnlyList<string> Left { get; private init; } = [];

    public static AbandonedUndo Of(Release release, ReleaseJournal journal, ClusterFacts cluster)
    {
        var project = release.Content!;
        if (journal.Doubt != RecoveryDoubt.None)
            return new() { Doubt = journal.Doubt };
        // docker stack rm takes no lease.
        if (cluster.Services.Count == 0 && !project.Networks.Any(own => cluster.Networks.Any(network => network.Name == own.Name)))
            return new() { Doubt = RecoveryDoubt.ChangedSince };

        var applied = journal.Changes
            .Select(change => (Change: change, Present: cluster.FindService(change.Name)))
            .Where(one => one.Present is null
                ? one.Change.Former is not null && release.Removed.Contains(one.Change.Name)
                : journal.HasWritten(one.Present))
            .ToList();
        if (applied.Find(one => IsMigration(one.Change, one.Present, cluster)).Change is { } job)
            return new() { Doubt = RecoveryDoubt.Migration, Subject = job.Name };
        var left = applied.Where(one => one.Present is not null && !IsAsWritten(one.Change, one.Present.Spec, cluster))
            .Select(one => one.Present!).ToList();
        var undone = applied.Where(one => !left.Contains(one.Present!)).Select(one => one.Change).ToList();

        var before = Before(release, undone, cluster);
        foreach (var change in applied.Select(one => one.Change))
        {
            var doubt = HasNewImageStarted(change, journal, cluster)
                ? (ChangesStorage(change) ? RecoveryDoubt.NewStorage : RecoveryDoubt.NewImage)
                : !undone.Contains(change) ? RecoveryDoubt.None
                : HasOtherData(change, journal, cluster) ? RecoveryDoubt.ReplacedData
                : left.Exists(service => Collides(change, service.Spec)) ? RecoveryDoubt.ChangedSince
                : RecoveryDoubt.None;
            if (doubt != RecoveryDoubt.None)
                return new() { Doubt = doubt, Subject = change.Name };
        }
        return new()
        {
            Plan = Planner.PlanUndo(new() { Release = project }, before, undone.Select(change => change.Name).ToHashSet(), cluster),
            Left = [.. left.Select(service => service.Spec.Name)],
        };
    }

    /// <summary>The cluster as the killed command saw it, as far as these services are concerned.</summary>
    private static ClusterFacts Before(Release release, List<ServiceChange> undone, ClusterFacts cluster) => cluster with
    {
        Services =
        [
            .. cluster.Services.Where(service => !undone.Exists(change => change.Name == service.Spec.Name)),
            .. from change in undone
               where change.Former is not null
               select new Service { ID = cluster.FindService(change.Name)?.ID ?? "", Spec = change.Former! },
        ],
        Releases = new(cluster.Releases.All.Where(other => other.Number < release.Number)),
        // A deployer's own undo may move the aliases of other services too.
        Permit = Docker.Access.Permit.All,
    };

    /// <summary>A job that has no task yet may get one at any moment.</summary>
    private static bool IsMigration(ServiceChange change, Service? present, ClusterFacts cluster)
    {
        if (present is null || present.Spec.IsFileService() || Labels.IsScheduled(present.Spec.Labels))
            return false;
        var mayBeOneShot = change.Former?.IsCompleted() != false;
        return present.Spec.IsJob() || (mayBeOneShot && (present.Spec.IsCompleted()
            || cluster.Tasks[present.ID].Any(task =>
                task.Status.State == TaskState.Complete && SpecDiff.IsCurrent(task, present, cluster))));
    }

    /// <summary>Whether the spec is one that the command writes on its way to the release, or back.</summary>
    private static bool IsAsWritten(ServiceChange change, ServiceSpec present, ClusterFacts cluster)
    {
        ServiceSpec?[] written =
            [change.Former, change.Wanted, change is { Former: null, Wanted: { } created } ? created.WithoutRoutes() : null];
        return written.OfType<ServiceSpec>().Any(spec => !SpecDiff.IsChanged(WithoutHolds(spec), WithoutHolds(present), cluster));
    }

    private static ServiceSpec WithoutHolds(ServiceSpec spec)
    {
        var copy = ServiceSpecs.Copy(spec);
        copy.TaskTemplate.Placement?.Constraints?.RemoveAll(
            text => text.StartsWith(NodeConstraint.DeploymentHold(""), StringComparison.Ordinal));
        return copy;
    }

    private static bool HasNewImageStarted(ServiceChange change, ReleaseJournal journal, ClusterFacts cluster)
    {
        if (change.Wanted is not { } wanted || wanted.IsFileService() || cluster.FindService(change.Name) is not { } present)
            return false;
        bool RanOn(string source) => journal.Changes.Any(other =>
            other.Former?.Image() == wanted.Image() && other.Former.TaskTemplate.WrittenSources().Contains(source));
        return !wanted.TaskTemplate.WrittenSources().All(RanOn) && cluster.Tasks[present.ID].Any(task =>
            task.Spec.ContainerSpec?.Image == wanted.Image() && (task.HasStarted() || task.Status.State == TaskState.Shutdown));
    }

    private static bool ChangesStorage(ServiceChange change) =>
        change is { Former.TaskTemplate: var former, Wanted.TaskTemplate: var wanted }
        && !former.WrittenSources().All(wanted.Uses) && !wanted.WrittenSources().All(former.Uses);

    /// <summary>Whether a volume of the former spec is no longer the one that it ran on.</summary>
    private static bool HasOtherData(ServiceChange change, ReleaseJournal journal, ClusterFacts cluster) =>
        change.Former is { } former && former.TaskTemplate.LocalVolumes().Select(cluster.VolumeRecords.GetValueOrDefault).Any(record =>
            record is not null
            && (record.BlocksTasks || record.Replaced >= journal.Began || (former.PinnedNode() ?? record.NodeId) != record.NodeId));

    /// <summary>Whether the former spec needs a volume, device or port that the release has handed to a service which stays.</summary>
    private static bool Collides(ServiceChange change, ServiceSpec staying) => change.Former is { } former
        && (former.TaskTemplate.HeldSources().Except(change.Wanted?.TaskTemplate.HeldSources() ?? [])
                .Intersect(staying.TaskTemplate.HeldSources()).Any()
            || former.PublishedPorts().Any(port => staying.PublishedPorts().Any(other => ServiceSpecs.IsSamePort(port, other))));
}
