using Skep.Stacks.Records;
using Skep.View;
using Skep.Volumes.Helpers;
using Skep.Volumes.Saving;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Volumes.Restoring;

/// <summary>Restores the newest backups into other volumes of the same node, and starts the services on them a second time.</summary>
public sealed class RestoreTest(VolumeContext context)
{
    /// <returns>What was found, for the user.</returns>
    /// <exception cref="CommandException">The backups do not restore, or the services do not get healthy with them.</exception>
    public async Task<string> RunAsync(BackupJob job, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(job);
        await using var command = new VolumeCommand(context, "skep volume verify");
        await command.BeginAsync([job.Plan], cancellation);
        var locked = command.Token;
        var records = job.Locations.Select(location => location.Record).OfType<BackupRecord>().ToList();
        try
        {
            var time = await TestAsync(job, locked);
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

    /// <returns>The moment that the backups show.</returns>
    private async Task<DateTimeOffset> TestAsync(BackupJob job, CancellationToken cancellation)
    {
        var trial = new RestoreTrial(context, job.Plan);
        await using var helper = await Helper.StartAsync(context,
            new(job.Plan.To) { Volumes = [.. trial.Mounts], Repositories = job.Locations }, cancellation);
        try
        {
            await helper.AskAsync(new UseAsScratch(), cancellation);
            var browser = new BackupBrowser(helper, job.Locations.ToDictionary(location => location.Volume));
            var snapshots = new Dictionary<string, IReadOnlyList<Snapshot>>();
            foreach (var volume in job.Plan.Names)
                snapshots[volume] = (await browser.ReadAsync(volume, cancellation)).Snapshots;
            var sources = new List<RestoreSource.Backup>();
            foreach (var (volume, snapshot) in new SnapshotChoice().Choose(snapshots))
                sources.Add(new(job.Locations.First(location => location.Volume == volume),
                    await browser.MeasureAsync(volume, snapshot, cancellation)));
            (await helper.AskAsync(new Inspect(), cancellation)).Require(sources.Sum(source => source.Allocated), job.Plan.To, "a restore test");

            foreach (var (location, snapshot) in sources)
            {
                await helper.AskAsync(new Download(location.Volume, snapshot.Id, location.Volume, IsStaged: false),
                    cancellation, $"fetching {location.Volume}");
                await helper.AskAsync(Swap.Of([location.Volume]), cancellation);
            }
            context.Show($"starting a test copy of {job.Plan.ServiceNames} with the restored data");
            await trial.RunAsync(cancellation);
            return sources.Min(source => source.Snapshot.Time);
        }
        finally
        {
            if (!cancellation.IsCancellationRequested)
                await helper.TryAsync(new Finish(), $"the restored data stays on {job.Plan.To.Description.Hostname} until the next test");
        }
    }
}
