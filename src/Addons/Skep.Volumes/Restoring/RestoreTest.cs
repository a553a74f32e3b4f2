using Skep.Stacks.Records;
using Skep.View;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Restoring;

/// <summary>
/// Restores the newest backups into other volumes of the same node, and starts the services on them a second time. The
/// services that they need start too, each on its own backup.
/// </summary>
public sealed class RestoreTest(VolumeContext context)
{
    /// <returns>What was found, for the user.</returns>
    /// <exception cref="CommandException">The backups do not restore, or the services do not get healthy with them.</exception>
    public async Task<string> RunAsync(BackupJob job, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(job);
        var whole = job.Plan;
        // What another project does with the volume says nothing of its backup.
        bool IsHolder(MovedService service) =>
            whole.Names.Any(volume => whole.Group.Owners.IsHeldBy(volume, VolumeOwners.ProjectOf(service.Service)));
        job = job with { Plan = whole with { Services = [.. whole.Services.Where(IsHolder)] } };
        var needs = new TrialNeeds(
            await VolumeMap.ReadAsync(context.Api, cancellation), await BackupRecord.ListAsync(context.Api, cancellation), job.Plan);
        var attempts = await needs.AttemptsAsync(context, cancellation);
        await using var command = new VolumeCommand(context, "skep volume verify");
        // Other tests use the same temporary volumes.
        await command.BeginAsync([whole, .. BackupsOf(needs, attempts[^1]).Select(backup => backup.Plan)], cancellation);
        var locked = command.Token;
        var records = job.Locations.Select(location => location.Record).OfType<BackupRecord>().ToList();
        try
        {
            var time = await TestAsync(job, needs, attempts, locked);
            foreach (var record in records)
                await record.NoteAsync(context.Api, locked, (VolumeLabels.Verified, context.Now), (VolumeLabels.VerifyFailure, null));
            return $"{job.Plan.VolumeNames}: the backup of {Snapshot.Format(time)} was restored successfully"
                + (job.Plan.Services.Count > 0 ? $", and {job.Plan.ServiceNames} ran with it" : "");
        }
        catch (CommandException e) when (e is not LeaseBusyException && !locked.IsCancellationRequested)
        {
            foreach (var record in records)
                await record.NoteAsync(context.Api, locked, (VolumeLabels.VerifyFailure, new BackupFailure(context.Now, e.Message)));
            throw;
        }
    }

    private static IEnumerable<BackupJob> BackupsOf(TrialNeeds needs, IEnumerable<TrialDependency> dependencies) =>
        dependencies.Select(dependency => dependency.Backup).OfType<BackupJob>().Concat(needs.Borrowed)
            .DistinctBy(backup => backup.Plan.VolumeNames);

    /// <returns>The moment that the backups show.</returns>
    private async Task<DateTimeOffset> TestAsync(
        BackupJob job, TrialNeeds needs, List<List<TrialDependency>> attempts, CancellationToken cancellation)
    {
        for (var attempt = 0; ; attempt++)
        {
            await using var volumes = new TrialVolumes(context, cancellation);
            var time = await volumes.RestoreAsync(job);
            foreach (var backup in BackupsOf(needs, attempts[attempt]))
                await volumes.TryRestoreAsync(backup);
            try
            {
                context.Show($"starting a test copy of {job.Plan.ServiceNames} with the restored data");
                await new RestoreTrial(context, job.Plan) { Dependencies = attempts[attempt], Restored = volumes.Restored }
                    .RunAsync(cancellation);
                return time;
            }
            catch (CommandException e) when (attempt + 1 < attempts.Count && e is not LeaseBusyException)
            {
                var added = attempts[attempt + 1].Except(attempts[attempt]).Select(dependency => dependency.Service.Spec.Name);
                context.Report($"{e.Message.TrimEnd('.')}. Trying again beside a test copy of {string.Join(", ", added)}");
            }
        }
    }
}
