using Skep.Volumes.Helpers;
using Skep.Volumes.Saving;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Volumes.Restoring;

/// <summary>Fills the temporary volumes of a restore test from the newest backups, and empties them when it is disposed.</summary>
internal sealed class TrialVolumes(VolumeContext context, CancellationToken cancellation) : IAsyncDisposable
{
    private readonly List<(Helper Helper, string Node)> _helpers = [];
    private readonly HashSet<(string Volume, string NodeId)> _restored = [];

    public IReadOnlySet<(string Volume, string NodeId)> Restored => _restored;

    /// <returns>The moment that the backups show.</returns>
    public async Task<DateTimeOffset> RestoreAsync(BackupJob job)
    {
        var helper = await Helper.StartAsync(context,
            new(job.Plan.To) { Volumes = [.. RestoreTrial.MountsOf(job.Plan)], Repositories = job.Locations }, cancellation);
        _helpers.Add((helper, job.Plan.To.Description.Hostname));
        await helper.AskAsync(new UseAsScratch(), cancellation);
        var browser = new BackupBrowser(helper, job.Locations.ToDictionary(location => location.Volume));
        var snapshots = new Dictionary<string, IReadOnlyList<Snapshot>>();
        foreach (var volume in job.Plan.Names)
            snapshots[volume] = (await browser.ReadAsync(volume, cancellation)).Snapshots;
        var sources = new List<RestoreSource.Backup>();
        foreach (var (volume, snapshot) in new SnapshotChoice().Choose(snapshots))
        {
            sources.Add(new(
                job.Locations.First(location => location.Volume == volume), await browser.MeasureAsync(volume, snapshot, cancellation)));
        }
        if (sources.Select(source => new ContentChecks(source.Location.Volume, source.Snapshot).TestFailure(job.Plan))
            .FirstOrDefault(text => text is not null) is { } failure)
            throw new CommandException(failure);
        var disk = await helper.AskAsync(new Inspect(), cancellation);
        disk.Require(sources.Sum(source => source.Allocated), job.Plan.To, "a restore test");

        foreach (var (location, snapshot) in sources)
        {
            await helper.AskAsync(new Download(location.Volume, snapshot.Id, location.Volume, IsStaged: false),
                cancellation, $"fetching {location.Volume}");
            await helper.AskAsync(Swap.Of([location.Volume]), cancellation);
        }
        _restored.UnionWith(job.Plan.Names.Select(volume => (volume, job.Plan.To.ID)));
        return sources.Min(source => source.Snapshot.Time);
    }

    /// <summary>For a dependency, whose faults are those of its own test.</summary>
    public async Task TryRestoreAsync(BackupJob job)
    {
        try
        {
            await RestoreAsync(job);
        }
        catch (CommandException e) when (!cancellation.IsCancellationRequested)
        {
            context.Report($"note: the test has an empty volume in the place of {job.Plan.VolumeNames}: {e.Message}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (helper, node) in _helpers)
        {
            if (!cancellation.IsCancellationRequested)
                await helper.TryAsync(new Finish(), $"the restored data stays on {node} until the next test");
            await helper.DisposeAsync();
        }
    }
}
