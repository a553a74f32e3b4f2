using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;
using Skep.Volumes.Storage;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Volumes.Restoring;

/// <summary>All that can be restored of a volume.</summary>
/// <param name="Snapshots">The oldest first.</param>
/// <param name="Kept">The kept copies on <paramref name="Node"/>.</param>
/// <param name="Fault">Why the repository cannot be read; null if it can.</param>
public sealed record BackupListing(IReadOnlyList<Snapshot> Snapshots, IReadOnlyList<KeptCopy> Kept, string Node, string? Fault)
{
    /// <summary>Those that no policy removes.</summary>
    public IEnumerable<Snapshot> Protected => Retention.Protected(Snapshots);
}

/// <summary>Reads repositories and kept copies through a helper on one node. It mounts no volume, so it creates none.</summary>
public sealed class BackupBrowser : IAsyncDisposable
{
    private readonly Helper _helper;
    private readonly IReadOnlyDictionary<string, BackupLocation> _locations;

    internal BackupBrowser(Helper helper, IReadOnlyDictionary<string, BackupLocation> locations) => (_helper, _locations) = (helper, locations);

    /// <param name="node">Null for that of the volume.</param>
    /// <exception cref="CommandException">The volume has neither a backup nor a kept copy.</exception>
    public static async Task<BackupListing> ListAsync(
        VolumeContext context, string volume, string? node, CancellationToken cancellation)
    {
        var (browser, place) = await OpenAsync(context, volume, node, cancellation);
        await using var _ = browser;
        var kept = (await browser.KeptAsync(cancellation)).Where(copy => copy.Volume == volume).ToList();
        try
        {
            return new((await browser.ReadAsync(volume, cancellation)).Snapshots, kept, place.Description.Hostname, null);
        }
        catch (CommandException e) when (kept.Count > 0)
        {
            return new([], kept, place.Description.Hostname, browser._locations.ContainsKey(volume) ? e.Message : null);
        }
    }

    /// <summary>Sends a file of a snapshot, or a folder as a tar archive.</summary>
    /// <param name="path">Relative to the volume's root.</param>
    public static async Task<Snapshot> FetchAsync(
        VolumeContext context, string volume, SnapshotChoice choice, string path, Stream output, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(choice);
        await using var browser = (await OpenAsync(context, volume, node: null, cancellation)).Browser;
        var snapshots = new Dictionary<string, IReadOnlyList<Snapshot>> { [volume] = (await browser.ReadAsync(volume, cancellation)).Snapshots };
        var (snapshot, fetched) = (choice.Choose(snapshots)[volume], 0L);
        await browser._helper.AskAsync(new Dump(volume, snapshot.Id, path), new HelperListener(Data: data =>
        {
            output.Write(data);
            context.Show($"fetching: {View.Quantities.Size(fetched += data.Length)}");
        }), cancellation);
        return snapshot;
    }

    public ValueTask DisposeAsync() => _helper.DisposeAsync();

    internal static async Task<BackupBrowser> OpenAsync(
        VolumeContext context, Types.Node node, IReadOnlyDictionary<string, BackupLocation> locations, CancellationToken cancellation) =>
        new(await Helper.StartAsync(context, new(node) { HasKeptCopies = true, Repositories = [.. locations.Values] }, cancellation), locations);

    /// <summary>Opens it where the volume is, or else anywhere.</summary>
    internal static async Task<(BackupBrowser Browser, Types.Node Node)> OpenAsync(
        VolumeContext context, string volume, string? node, CancellationToken cancellation, bool hasRepository = true)
    {
        ArgumentNullException.ThrowIfNull(context);
        var map = await VolumeMap.ReadAsync(context.Api, cancellation);
        var place = node is not null ? MovePlan.Find(node, map.Nodes)
            : map.NodeOf(volume) is { } home && home.TakesTasks() ? home
            : await HelperNodes.AnyAsync(context.Api, cancellation);
        return (await OpenAsync(context, place,
            await ClusterStorage.LocateAsync(context, hasRepository ? [volume] : [], cancellation), cancellation), place);
    }

    internal Helper Helper => _helper;

    internal Task<KeptCopy[]> KeptAsync(CancellationToken cancellation) => _helper.AskAsync(new ListKept(), cancellation);

    /// <exception cref="CommandException">The volume has no repository that can be read.</exception>
    internal async Task<RepositoryReport> ReadAsync(string volume, CancellationToken cancellation) =>
        await FindAsync(volume, cancellation) ?? throw new NoBackupException(volume, _locations.GetValueOrDefault(volume)?.Place);

    /// <returns>Null if the volume never had a repository.</returns>
    /// <exception cref="CommandException">It has one that cannot be read.</exception>
    internal async Task<RepositoryReport?> FindAsync(string volume, CancellationToken cancellation)
    {
        if (!_locations.TryGetValue(volume, out var location))
            return null;
        var repository = await _helper.AskAsync(new OpenRepository(volume, Writes: false), cancellation, $"opening {location.Place}");
        if (repository.State == RepositoryState.Missing && location.Record?.IsOpened != true)
            return null;
        return BackupIdentity.WhyUnreadable(location.Place, repository) is { } reason ? throw new CommandException(reason) : repository;
    }

    /// <summary>The same snapshot, with its size.</summary>
    internal async Task<Snapshot> MeasureAsync(string volume, Snapshot snapshot, CancellationToken cancellation) =>
        snapshot.Size is not null ? snapshot : snapshot with { Size = await _helper.AskAsync(new Measure(volume, snapshot.Id), cancellation) };
}
