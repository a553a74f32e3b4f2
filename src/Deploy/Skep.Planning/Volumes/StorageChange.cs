using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>A service gets other storage for data that it writes. Either side is a volume, a host folder or shared storage.</summary>
/// <param name="Former">The service as it had <paramref name="From"/>, perhaps under another name.</param>
public sealed record StorageChange(ServiceStep Step, ServiceSpec Former, Mount From, Mount To)
{
    /// <summary>A task that has run this long has served, although others have crashed.</summary>
    private static readonly TimeSpan ServingTime = TimeSpan.FromSeconds(10);

    /// <summary>Whether the service has its data on <see cref="From"/> now. Otherwise only the current release says so.</summary>
    public bool IsPresent { get; init; }

    /// <summary>The tasks on the new storage, if the service may have acknowledged a write there. Otherwise none.</summary>
    /// <param name="wasReady">Whether the deployment has seen the service ready, whatever has happened to it since.</param>
    public IReadOnlyList<SwarmTask> ServingTasks(ClusterFacts cluster, bool wasReady) =>
        ServingTasks(cluster.FindService(Step.Name), To, cluster, wasReady);

    internal static List<StorageChange> Of(DeployPlan plan, ClusterFacts cluster) => plan.Release.IsAddon ? [] :
    [
        .. from step in plan.Services
           where !step.IsSkipped
           from former in FormerMounts(step, plan, cluster)
           let successor = SuccessorOf(former.Mount, former.Spec, step.Spec)
           where successor is not null && successor.Source != former.Mount.Source
           // A new service is no renamed one if it joins another one's storage, or if another one takes over the former storage.
           where former.Spec.Name == step.Name || !(cluster.Services.Any(other => Writes(other.Spec, successor.Source, successor.Target))
               || plan.Services.Any(other => other.Present is null && Writes(other.Spec, former.Mount.Source, former.Mount.Target)))
           select new StorageChange(step, former.Spec, former.Mount, successor) { IsPresent = former.IsPresent },
    ];

    /// <summary>Their sources are in the form of <see cref="Departure.StorageOf"/>.</summary>
    internal static IEnumerable<Mount> DataOf(ServiceSpec? spec) => (spec?.Mounts() ?? []).Where(Departure.AppliesTo).Select(mount =>
        mount.Type == "bind" ? new() { Type = mount.Type, Source = Departure.StorageOf(mount.Source), Target = mount.Target } : mount);

    internal static bool Writes(ServiceSpec? spec, string source, string target) =>
        DataOf(spec).Any(mount => mount.Source == source && mount.Target == target);

    /// <summary>A service that only crashes has acknowledged nothing, though one of its tasks may run for a moment.</summary>
    private static List<SwarmTask> ServingTasks(Service? service, Mount mount, ClusterFacts cluster, bool wasReady)
    {
        // Older tasks may be from an earlier time on the same storage.
        var tasks = cluster.Tasks[service?.ID ?? ""].OrderByDescending(task => task.CreatedAt?.ToDateTimeOffset())
            .TakeWhile(task => task.Spec.Writes(mount.Source)).Where(task => task.HasStarted()).ToList();
        var hasCrashed = tasks.Exists(task => task.HasFailed());
        bool HasServed(SwarmTask task) => task.Status.State switch
        {
            TaskState.Starting or TaskState.Failed => false,
            TaskState.Running when cluster.Time - task.Status.Timestamp?.ToDateTimeOffset() >= ServingTime => true,
            _ => !hasCrashed,
        };
        return wasReady || tasks.Exists(HasServed) ? tasks : [];
    }

    /// <summary>A command that has failed or was killed may have left a service with other storage than the release has.</summary>
    private static IEnumerable<(ServiceSpec Spec, Mount Mount, bool IsPresent)> FormerMounts(
        ServiceStep step, DeployPlan plan, ClusterFacts cluster)
    {
        var released = cluster.Releases.Current?.FindService(step.Name)?.Spec;
        var running = step.Present?.Spec ?? (released is null ? plan.RenamedFrom(step).FirstOrDefault() : null);
        bool HasReplaced(Mount mount) => DataOf(released).Any(old => old.Target == mount.Target && old.Source != mount.Source);
        var present = DataOf(running)
            .Where(mount => !HasReplaced(mount) || ServingTasks(step.Present, mount, cluster, wasReady: false).Count > 0).ToList();
        foreach (var mount in present)
            yield return (running!, mount, true);
        foreach (var mount in DataOf(released))
        {
            var now = present.Find(other => other.Target == mount.Target);
            if (now?.Source != mount.Source)
                yield return (released!, mount, now is null);
        }
    }

    /// <summary>The storage at the same path, or new storage just above or below it, as PostgreSQL 18 needs.</summary>
    private static Mount? SuccessorOf(Mount old, ServiceSpec former, ServiceSpec spec) =>
        DataOf(spec).FirstOrDefault(mount => mount.Target == old.Target)
        ?? DataOf(spec).FirstOrDefault(mount => !former.TaskTemplate.Uses(mount.Source) && !spec.TaskTemplate.Uses(old.Source)
            && (MountStorage.IsWithin(old.Target, mount.Target) || MountStorage.IsWithin(mount.Target, old.Target)));
}
