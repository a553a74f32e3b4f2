using Skep.Volumes.Generations;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Volumes.Restoring;

/// <summary>The steps of one <see cref="RestorePlan"/>, on its node.</summary>
internal sealed class RestoreRun(VolumeContext context, RestorePlan plan, Helper helper)
{
    private readonly MovePlan _place = plan.Place;
    private readonly List<string> _replaced = [.. plan.Sources.Keys];

    /// <summary>The volumes that get their own newest snapshot, and so continue its series.</summary>
    private readonly HashSet<string> _continued = [];

    private DiskReport _disk = new(0, 0, []);

    public RestorePlan Plan => plan;

    /// <summary>The copies of the former data.</summary>
    public IReadOnlyList<KeptCopy> Kept { get; private set; } = [];

    /// <summary>The command that gives the services their former data; null if they had none.</summary>
    public string? ReturnCommand => !_place.Stays ? $"skep volume use {_place.Group.Volume} {_place.From.Description.Hostname}"
        : Kept is [var copy, ..] ? $"skep volume restore {copy.Volume} --snapshot {copy.Name} --to {Node}"
        : null;

    private string Node => _place.To.Description.Hostname;

    public bool HasPresentData => _replaced.Exists(volume => !_disk.Of(volume).IsEmpty);

    /// <summary>Whether an application may be running in the volumes while the new data arrives.</summary>
    private bool IsInUse => _place.From.Description.Hostname == Node
        && _place.Users.Any(service => service.Spec.Mode.Replicated is not { Replicas: 0 });

    public static HelperSpec SpecOf(RestorePlan plan) => new(plan.Place.To)
    {
        Volumes = [.. plan.Place.Volumes.Select(HelperSpec.MountOf)],
        HasKeptCopies = true,
        CreatesFolders = plan.Sources.Count > 0,
        Repositories = [.. plan.Sources.Values.OfType<RestoreSource.Backup>().Select(source => source.Location)],
    };

    /// <param name="taken">The bytes that other runs need on this node.</param>
    /// <returns>Those, and the bytes that this one needs.</returns>
    /// <exception cref="NodeRefusalException">The node has other data, no data to use, or too little space.</exception>
    public async Task<long> CheckAsync(bool replaces, long taken, CancellationToken cancellation)
    {
        if (_place is { Stays: true, IsMixed: true } && _replaced.Count == 0)
            throw MovePlan.UnfinishedRestore(_place.Volumes[0].Source);
        _disk = await helper.AskAsync(new Inspect(), cancellation);
        if (_replaced.Count == 0 && !replaces && _disk.Volumes.All(volume => volume.IsEmpty))
            throw new NodeRefusalException($"{Node} has no data in {_place.VolumeNames}", "See: skep volume ls");
        if (!_place.Stays && _disk.Volumes.FirstOrDefault(volume => volume.IsIncomplete && !_replaced.Contains(volume.Volume)) is { } torn)
        {
            throw new NodeRefusalException($"{torn.Volume} on {Node} is incomplete: a move or restore was interrupted while it replaced that copy",
                "Repeat that command with --replace, or restore a backup: "
                + $"skep volume restore {torn.Volume} --to {Node} --replace");
        }
        // The current copy is what a restore is meant to replace. One under another name is not.
        var backups = _place.Group.Folders.Any() ? await BackupRecord.ListAsync(context.Api, cancellation) : [];
        bool IsCurrent(string volume) => _place.Stays && SourceNameOf(volume) == volume
            && (_place.Users.Count > 0 || _place.Records.ContainsKey(volume))
            && !IsUnknownFolder(volume, backups.GetValueOrDefault(volume));
        if (!replaces)
            TargetPlan.RefuseOtherData(_place.To, _replaced.Where(volume =>
                !IsCurrent(volume) && plan.Sources[volume] is not RestoreSource.Kept).Select(_disk.Of));

        var incoming = _replaced.Sum(volume => Math.Max(0, plan.Sources[volume].Allocated - _disk.Of(volume).Incoming));
        var staged = IsInUse ? plan.Sources.Values.OfType<RestoreSource.Backup>().Select(source => source.Allocated).DefaultIfEmpty().Max() : 0;
        var needed = taken + incoming + Math.Max(staged, _replaced.Sum(volume => _disk.Of(volume).Allocated));
        _disk.Require(needed, _place.To, "the restored data and a copy of the present data");
        return needed;
    }

    /// <summary>Does all that can be done while the services run.</summary>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        await helper.AskAsync(new Discard(IsDeferred: true), cancellation);
        foreach (var (volume, source) in plan.Sources.Where(one => one.Value is not RestoreSource.Received))
        {
            HelperRequest<Done> request = source switch
            {
                RestoreSource.Backup backup => new Download(backup.Location.Volume, backup.Snapshot.Id, volume, IsInUse),
                _ => new LoadKept(((RestoreSource.Kept)source).Copy.Volume, ((RestoreSource.Kept)source).Copy.Name, volume),
            };
            await helper.AskAsync(request, cancellation, $"fetching {volume}");
            if (source is RestoreSource.Backup own && own.Location.Volume == volume && await IsNewestAsync(own, cancellation))
                _continued.Add(volume);
        }
        await helper.AskAsync(new Keep(_replaced, Name: null), cancellation, HasPresentData ? "keeping the present data" : null);
    }

    /// <param name="isAnyKept">Whether any volume of the restore has data. The way back then needs the empty ones too.</param>
    public async Task KeepAsync(string name, bool isAnyKept, CancellationToken cancellation)
    {
        var activity = HasPresentData ? "keeping the last changes" : null;
        var keep = new Keep(_replaced, name, KeepsEmpty: isAnyKept && _place.Stays && _replaced.Count > 0);
        if (await helper.AskAsync(keep, cancellation, activity) is not { Length: > 0 } kept)
            return;
        Kept = [.. _replaced.Select(volume => new KeptCopy(volume, kept, _disk.Of(volume).Allocated))];
        context.Report(KeptCopy.Describe(_replaced, kept, Node));
        if (_place is { Stays: true, IsMixed: true })
            context.Report($"note: the kept copy {kept} is half restored, because an earlier restore was interrupted. "
                + $"The original data is in the previous kept copy. See: skep volume snapshots {_place.Group.Volume}");
    }

    /// <summary>Puts the new data in place, and tells the backups that it is theirs.</summary>
    public async Task SwapAsync()
    {
        // Until the record names this node, the result is only a copy.
        await helper.AskAsync(Swap.Of(_replaced, _ => _place.Stays ? null : ""), CancellationToken.None);

        var records = await BackupRecord.ListAsync(context.Api, CancellationToken.None);
        foreach (var volume in _place.Names)
        {
            var own = plan.Sources.GetValueOrDefault(volume) is RestoreSource.Backup backup && backup.Location.Volume == volume ? backup : null;
            var record = own is { Location.Record: null }
                ? await own.Location.EnsureRecordAsync(context.Api, CancellationToken.None)
                : records.GetValueOrDefault(volume);
            var directory = _disk.Of(volume).DirectoryId;
            var isUnchanged = !_replaced.Contains(volume) && record?.Sources is [.., var last] && last == directory;
            if (record is not null && !isUnchanged)
                await record.AddSourceAsync(context.Api, directory, hasDiverged: !_continued.Contains(volume), CancellationToken.None);
            // Of other data, only the project's whole history tells what may have run on it.
            var migrations = own is null ? null : Migration.FormatRestored(own.Snapshot, context.Now);
            if (record is not null && !isUnchanged && migrations != record.Labels.GetValueOrDefault(VolumeLabels.Migrations))
                await record.NoteAsync(context.Api, CancellationToken.None, (VolumeLabels.Migrations, migrations));
        }
    }

    /// <summary>Tells the node that it has the current copy now, and the former node if that can be reached.</summary>
    public async Task StampAsync(CancellationToken cancellation)
    {
        foreach (var volume in _place.Names.Where(volume => !_place.Stays || _disk.Of(volume).Mark is not null))
            await helper.TryAsync(new Mark(volume, null),
                $"{volume} is still marked as an old or incomplete copy on {Node}");
        await new Stamping(context).RunAsync([(helper, _disk)], advances: false, cancellation);
        if (_place.Stays || !_place.From.TakesTasks())
            return;
        try
        {
            await using var former = await Helper.StartAsync(context, new(_place.From) { Volumes = SpecOf(plan).Volumes }, cancellation);
            var left = await former.AskAsync(new Inspect(), cancellation);
            await new Stamping(context).RunAsync([(helper, _disk), (former, left)], advances: false, cancellation);
        }
        catch (CommandException e)
        {
            context.Report($"note: {_place.VolumeNames} on {_place.From.Description.Hostname} is not marked as an old copy "
                + $"({e.Message}). The restored data is not affected");
        }
    }

    /// <param name="isInterrupted">Whether the helper is left to clean up when it is disconnected.</param>
    public Task FinishAsync(bool isInterrupted) =>
        isInterrupted ? Task.CompletedTask : helper.TryAsync(new Finish(), $"a partial restore may stay on {Node}");

    /// <summary>Only the repository knows: since the plan, a backup may have uploaded, and been killed before its note.</summary>
    private async Task<bool> IsNewestAsync(RestoreSource.Backup backup, CancellationToken cancellation)
    {
        var repository = await helper.AskAsync(new OpenRepository(backup.Location.Volume, Writes: false), cancellation);
        return repository.Newest?.Id == backup.Snapshot.Id;
    }

    /// <summary>A host folder may have held other files before a service was given it, or be on another disk now.</summary>
    private bool IsUnknownFolder(string volume, BackupRecord? backups) => SavedFolder.Parse(volume) is not null
        && _disk.Of(volume) is { IsIncomplete: false, DirectoryId: var directory } && backups?.Sources.Contains(directory) != true
        && (plan.Sources[volume] as RestoreSource.Backup)?.Snapshot.Tags.Source != directory;

    private string SourceNameOf(string volume) => plan.Sources[volume] is RestoreSource.Backup backup ? backup.Location.Volume : volume;
}
