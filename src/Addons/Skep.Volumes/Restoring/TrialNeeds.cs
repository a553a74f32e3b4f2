using Skep.Planning.Specs;
using Skep.Planning.Starting;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Restoring;

/// <summary>A service that a restore test starts beside those that it tests, on the node that has its image.</summary>
/// <param name="Backup">Null if its volumes have none, so that it starts on empty ones.</param>
internal sealed record TrialDependency(Types.Service Service, string NodeId, BackupJob? Backup);

/// <summary>Finds the services and data without which those of a restore test may not become healthy.</summary>
internal sealed class TrialNeeds(VolumeMap map, Dictionary<string, BackupRecord> records, MovePlan plan)
{
    /// <summary>The backups of the other projects' volumes that the tested services mount.</summary>
    public IEnumerable<BackupJob> Borrowed => plan.Services.SelectMany(service => VolumeUse.Volumes(service.Service))
        .Select(mount => mount.Source).Except(plan.Names).Select(BackupOf).OfType<BackupJob>().Where(job => job.Plan.To.ID == plan.To.ID);

    /// <returns>
    /// What to start in each attempt. The first has the services that depends_on or the settings name. A hostname may also
    /// be in a file, so the second adds the project's other services with data.
    /// </returns>
    public async Task<List<List<TrialDependency>>> AttemptsAsync(VolumeContext context, CancellationToken cancellation)
    {
        var projects = plan.Services.Select(service => service.Service.Spec.Stack()).OfType<string>().ToHashSet();
        var services = map.Services.Where(service => projects.Contains(service.Spec.Stack() ?? "")).ToList();
        var needs = new ServiceNeeds(await DataStart.ReleasedAsync(context, services, cancellation));
        var tested = services.Select(service => service.Spec.Name).Intersect(plan.Services.Select(service => service.Name)).ToList();

        var others = services.Where(service => !tested.Contains(service.Spec.Name) && MayStart(service))
            .Select(DependencyOf).OfType<TrialDependency>().ToList();
        var named = others.FindAll(other => tested.Exists(name => needs.Needs(name, other.Service.Spec.Name)));
        var stores = others.Except(named).Where(other => other.Service.Spec.TaskTemplate.WrittenSources().Any()
            && !tested.Exists(name => needs.Needs(other.Service.Spec.Name, name))).ToList();
        return stores.Count == 0 ? [named] : [named, [.. named, .. stores]];
    }

    private static bool MayStart(Types.Service service) =>
        !service.Spec.IsJob() && !service.Spec.IsFileService() && !VolumeLabels.ForbidsRestoreTests(service.Spec.Labels);

    /// <returns>Null if it does not run, so that the tested services do without it too.</returns>
    private TrialDependency? DependencyOf(Types.Service service)
    {
        if (map.Tasks.FirstOrDefault(task => task.ServiceID == service.ID && task.IsRunning()) is not { } task)
            return null;
        var backup = VolumeUse.Volumes(service).Select(mount => mount.Source)
            .Where(volume => plan.Group.Owners.IsHeldBy(volume, VolumeOwners.ProjectOf(service)))
            .Select(BackupOf).OfType<BackupJob>().FirstOrDefault();
        return new(service, backup?.Plan.To.ID ?? task.NodeID, backup);
    }

    /// <returns>Null unless the volume, and all that are saved with it, have a backup that the test does not restore anyway.</returns>
    private BackupJob? BackupOf(string volume)
    {
        bool IsSaved(string name) => records.GetValueOrDefault(name)?.State.Saved is not null;
        try
        {
            return IsSaved(volume) && map.PlanBackup(volume) is var other && other.Names.All(IsSaved)
                && !other.Names.Any(plan.Names.Contains)
                ? new(other, [.. other.Names.Select(name => BackupLocation.Of(records[name]))])
                : null;
        }
        catch (CommandException)
        {
            // Its own backups report why it has no plan.
            return null;
        }
    }
}
