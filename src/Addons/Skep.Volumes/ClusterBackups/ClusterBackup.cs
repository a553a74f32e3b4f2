using Skep.Stacks.Records;
using Skep.View;
using Skep.Volumes.Helpers;
using Skep.Volumes.Saving;
using Skep.Volumes.Storage;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Volumes.ClusterBackups;

/// <summary>Saves the cluster's state and the images that it uses to the backup storage, through a helper on a manager.</summary>
public sealed class ClusterBackup(VolumeContext context, ClusterStorage storage)
{
    /// <summary>Of the key's secret: the <see cref="ClusterContent.State"/> that was saved last.</summary>
    internal const string ContentLabel = "skep.backup.content";

    private const string Repository = VolumeLabels.ClusterRepository;
    private const int MaxImageRounds = 3;

    private static readonly TimeSpan PruneInterval = TimeSpan.FromDays(1);

    private readonly DockerApi _api = context.Api;

    public string Place => storage.Storage.PlaceOf(Repository);

    /// <returns>The snapshot of the state.</returns>
    /// <exception cref="CommandException">It has failed, which is noted in the cluster too.</exception>
    public async Task<Snapshot> RunAsync(CancellationToken cancellation)
    {
        await using var leases = new Leases(context.Deploy, "skep cluster backup");
        await leases.LockDataAsync([Repository], context.Timeout, cancellation);
        try
        {
            await using var renewal = leases.Renew(cancellation);
            return await SaveAsync(renewal.Token);
        }
        catch (CommandException e)
        {
            await NoteFailureAsync(e.Message, cancellation);
            throw;
        }
    }

    internal Task NoteFailureAsync(string reason, CancellationToken cancellation) =>
        NoteAsync(cancellation, (VolumeLabels.Origin, storage.Origin), (VolumeLabels.Failure, new BackupFailure(context.Now, reason)));

    private async Task<Snapshot> SaveAsync(CancellationToken cancellation)
    {
        await context.Helpers.RemoveAsync([], cancellation);
        var location = BackupLocation.In(storage.Storage, Repository, Passwords.Of(storage.Key, Repository));
        await using var helper = await Helper.StartAsync(context,
            new(await ManagerAsync(cancellation)) { HasEngine = true, Repositories = [location] }, cancellation);
        var repository = await helper.AskAsync(new OpenRepository(Repository, Writes: true, Creates: true), cancellation);
        if (BackupIdentity.WhyUnreadable(Place, repository) is { } reason)
            throw new CommandException(reason);
        var snapshots = repository.Snapshots.ToList();

        // The state comes last, so that it names no image that is missing.
        var (content, imageFailure) = await SaveImagesAsync(helper, snapshots, cancellation);
        var images = imageFailure is null ? content.Images : OwnImages(snapshots).LastOrDefault() ?? "";
        var state = await UploadAsync(helper, ClusterSnapshots.State, images, cancellation);
        snapshots.Add(state);
        await NoteAsync(cancellation, (VolumeLabels.Origin, storage.Origin), (VolumeLabels.Repository, Place),
            (VolumeLabels.Saved, state.Time), (ContentLabel, content.State), (VolumeLabels.Failure, null));
        if (imageFailure is not null)
            throw new CommandException($"the cluster's state is saved, but its newest images are not: {imageFailure}");
        await PruneAsync(helper, new(snapshots), cancellation);
        return state;
    }

    /// <summary>Goes on until the storage has the present images: a deployment may change them during an upload.</summary>
    private async Task<(ClusterContent Content, string? Failure)> SaveImagesAsync(
        Helper helper, List<Snapshot> snapshots, CancellationToken cancellation)
    {
        for (var round = 0; ; round++)
        {
            var content = await ClusterContent.ReadAsync(_api, cancellation);
            if (content.Images.Length == 0 || OwnImages(snapshots).Contains(content.Images))
                return (content, null);
            if (round == MaxImageRounds)
                return (content,
                    "deployments kept changing the images during the backup. Try again when they have finished");
            try
            {
                snapshots.Add(await UploadAsync(helper, ClusterSnapshots.Images, content.Images, cancellation));
            }
            catch (CommandException e)
            {
                return (content, e.Message);
            }
        }
    }

    private static IEnumerable<string> OwnImages(List<Snapshot> snapshots) =>
        new ClusterSnapshots(snapshots).Own.Where(snapshot => snapshot.Tags.Source == ClusterSnapshots.Images).Select(snapshot => snapshot.Tags.Series);

    private async Task<Snapshot> UploadAsync(Helper helper, string part, string images, CancellationToken cancellation)
    {
        var upload = new UploadOutput(Repository, context.Now, new() { Source = part, Series = images }, ClusterSnapshots.FileOf(part),
            ["--host", $"unix://{VolumeProgram.UsualSocket}", "cluster", $"export-{part}"]);
        return (await helper.AskAsync(upload, cancellation, $"saving the cluster's {part}")).Snapshot;
    }

    /// <summary>Append-only storage refuses, which is no failure of the backup.</summary>
    private async Task PruneAsync(Helper helper, ClusterSnapshots snapshots, CancellationToken cancellation)
    {
        var key = _api.SecretRecords.Checked(await _api.Secrets.GetAsync(VolumeLabels.KeySecret, cancellation));
        if (context.Now - BackupState.OfCluster(key.Spec.Labels).Pruned < PruneInterval || snapshots.Expired() is not [_, ..] expired)
            return;
        await NoteAsync(cancellation, (VolumeLabels.Pruned, context.Now));
        try
        {
            await helper.AskAsync(new Forget(Repository, [.. expired.Select(snapshot => snapshot.Id)], Prunes: true), cancellation, "removing old backups");
        }
        catch (CommandException e)
        {
            context.Report($"note: old backups of the cluster were not removed; a later backup retries: {e.Message}");
        }
    }

    private async Task<Types.Node> ManagerAsync(CancellationToken cancellation) =>
        (await _api.Nodes.ListAsync(cancellation, Filter.Managers))
            .Where(node => node.TakesTasks() && node.ManagerStatus?.Reachability == "reachable")
            // The same one each time, which has restic's cache.
            .MinBy(node => node.ID, StringComparer.Ordinal)
        ?? throw new CommandException("no manager is active, and the backup must run a helper container on one. "
            + "Run: docker node update --availability active MANAGER");

    private Task NoteAsync(CancellationToken cancellation, params (string Label, object? Value)[] notes) =>
        _api.SecretRecords.UpdateAsync(VolumeLabels.KeySecret, spec => BackupRecord.Set(spec.Labels ??= [], notes), cancellation);
}
