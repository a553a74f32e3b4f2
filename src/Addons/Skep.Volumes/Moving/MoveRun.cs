using Skep.View;
using Skep.Volumes.Copying;
using Skep.Volumes.Generations;
using Skep.Volumes.Helpers;
using Skep.Volumes.Saving;
using static Skep.Volumes.Helpers.HelperRequest;

namespace Skep.Volumes.Moving;

/// <summary>The steps of one move, between its two helpers.</summary>
internal sealed class MoveRun(VolumeContext context, MovePlan plan, HelperGroup helpers, PlainWriters writers)
{
    private const int MaxPasses = 5;

    /// <summary>A pass that took no longer has left little to do.</summary>
    private static readonly TimeSpan ShortPass = TimeSpan.FromSeconds(3);

    private Dictionary<string, string> _lineages = [];
    private TargetPlan? _steps;
    private List<VolumeReport> _oldCopies = [];
    private DiskReport _sourceDisk = new(0, 0, []), _targetDisk = new(0, 0, []);

    private string Node => plan.To.Description.Hostname;

    private Helper Source => helpers[0];

    private Helper Target => helpers[1];

    /// <summary>For the source and the target.</summary>
    public static IEnumerable<HelperSpec> SpecsOf(MovePlan plan) =>
        from node in new[] { plan.From, plan.To }
        select new HelperSpec(node) { Volumes = [.. plan.Volumes.Select(HelperSpec.MountOf)], HasKeptCopies = node == plan.To };

    /// <exception cref="CommandException">The source has an old copy, or the target other data or too little space.</exception>
    public async Task CheckAsync(bool replaces, CancellationToken cancellation)
    {
        var disks = await Task.WhenAll(Source.AskAsync(new Inspect(), cancellation), Target.AskAsync(new Inspect(), cancellation));
        (_sourceDisk, _targetDisk) = (disks[0], disks[1]);
        await new Stamping(context).RefuseOldCopyAsync(Source, _sourceDisk, _ => 0, cancellation);
        if (!_targetDisk.Volumes.All(volume => volume.IsEmpty))
            writers.Watch(plan.To, plan.Names);
        await writers.RefuseAsync();
        var records = await MoveRecords.ReadAsync(context.Api, cancellation);
        await MarkUnmarkedAsync(records, cancellation);
        _lineages = plan.Names.ToDictionary(name => name, name =>
            Lineage.NameOf(records.GetValueOrDefault(name), _sourceDisk.Of(name)) ?? context.Deploy.NewId());
        _steps = TargetPlan.Of(plan.To, _sourceDisk, _targetDisk, _lineages, replaces);
    }

    /// <summary>Copies while the services run, until little is left.</summary>
    public async Task CopyAsync(CancellationToken cancellation)
    {
        _oldCopies = [.. _steps!.Seeds.Where(seed => !seed.Moves).Select(seed => _targetDisk.Of(seed.Volume))];
        if (_steps.Kept.Count > 0 && !_targetDisk.Volumes.Any(volume => volume.HasOtherData))
            context.Report($"note: the old copy on {Node} is kept, since the data was replaced or has shrunk by more than half");
        await KeepAsync(_steps.Kept, cancellation);
        foreach (var seed in _steps.Seeds)
            await Target.AskAsync(seed, cancellation, $"reusing the copy of {seed.Volume}");

        await Source.AskAsync(new Send(Target.Address), cancellation);
        for (var pass = 1; pass <= MaxPasses; pass++)
        {
            var began = context.Clock.GetTimestamp();
            var result = await ReceiveAsync(isLast: false, pass == 1 ? "copying" : "copying changes", cancellation);
            if (pass == 1)
            {
                context.Report($"{Quantities.Size(result.Size)} in {Amounts.Say((result.Files, "file"))} copied, "
                    + $"{Quantities.Size(result.Sent)} sent");
            }
            if (context.Clock.GetElapsedTime(began) < ShortPass)
                return;
        }
    }

    /// <summary>Completes the copy while the services are stopped.</summary>
    public async Task<PassResult> CopyLastChangesAsync(CancellationToken cancellation)
    {
        var inspecting = Source.AskAsync(new Inspect(), cancellation);
        var receiving = ReceiveAsync(isLast: true, "copying the last changes", cancellation);
        await Task.WhenAll(inspecting, receiving);
        _sourceDisk = await inspecting;
        await writers.RefuseAsync();
        _targetDisk = await Target.AskAsync(new Inspect(), cancellation);
        if (_oldCopies.Find(old => old.Fingerprint != _targetDisk.Of(old.Volume).Fingerprint) is { } changed)
        {
            throw new CommandException($"another program has written to {changed.Volume} on {Node} during the move. "
                + "Stop that program, and try again");
        }
        bool IsSuperseded(VolumeReport copy) => Lineage.Supersedes(_lineages[copy.Volume], _sourceDisk.Of(copy.Volume), copy);
        if (_targetDisk.Volumes.Any(copy => !copy.IsEmpty && !IsSuperseded(copy)))
            await KeepAsync([.. plan.Names], cancellation);
        return await receiving;
    }

    /// <summary>Puts the copy in place on the target, and tells the backups that it is theirs.</summary>
    public async Task SwapAsync(CancellationToken cancellation)
    {
        await Target.AskAsync(Swap.Of(plan.Names, volume => _lineages[volume]), CancellationToken.None);
        await new MoveRecords(context).UpdateAsync(plan.Names, record =>
        {
            var (from, to) = (_sourceDisk.Of(record.Volume).DirectoryId, _targetDisk.Of(record.Volume).DirectoryId);
            return record with
            {
                Lineage = $"{new Lineage(_lineages[record.Volume], from, to, plan.From.ID, context.Now)}",
                MovedFingerprint = _sourceDisk.Of(record.Volume).Fingerprint,
            };
        });
        foreach (var backup in (await BackupRecord.ListAsync(context.Api, cancellation))
            .Values.Where(record => plan.Names.Contains(record.Volume)))
        {
            if (backup.Sources.Contains(_sourceDisk.Of(backup.Volume).DirectoryId))
                await backup.AddSourceAsync(context.Api, _targetDisk.Of(backup.Volume).DirectoryId, hasDiverged: false, cancellation);
        }
    }

    /// <summary>From now on the source has the old copy.</summary>
    public async Task MarkCopiesAsync(CancellationToken cancellation)
    {
        foreach (var volume in plan.Names)
        {
            await Target.TryAsync(new Mark(volume, null),
                $"{volume} is still marked as an old or incomplete copy on {plan.To.Description.Hostname}");
            await Source.TryAsync(new Mark(volume, new(_lineages[volume], _sourceDisk.Of(volume).Fingerprint)),
                $"moving {volume} back to {plan.From.Description.Hostname} will need --replace");
        }
        await new Stamping(context).RunAsync([(Target, _targetDisk), (Source, _sourceDisk)], advances: false, cancellation);
    }

    /// <summary>Deletes the partial copy, unless the target's old copy has become part of it.</summary>
    public Task DiscardAsync() => _steps!.Kept.Count > 0 || !_steps.Seeds.Any(seed => seed.Moves)
        ? Target.TryAsync(new Discard(), $"a partial copy stays on {Node}")
        : Task.CompletedTask;

    /// <summary>Marks the target's copies that a killed move has left, and that have not changed since.</summary>
    private async Task MarkUnmarkedAsync(IReadOnlyDictionary<string, VolumeRecord> records, CancellationToken cancellation)
    {
        foreach (var copy in _targetDisk.Volumes.Where(copy => copy.HasOtherData))
        {
            if (records.GetValueOrDefault(copy.Volume) is not { } record || Lineage.Of(record) is not { } lineage
                || (lineage.Source, record.MovedFingerprint) != (copy.DirectoryId, copy.Fingerprint))
                continue;
            await Target.AskAsync(new Mark(copy.Volume, new(lineage.Name, copy.Fingerprint)), cancellation);
            _targetDisk = await Target.AskAsync(new Inspect(), cancellation);
        }
    }

    private Task<PassResult> ReceiveAsync(bool isLast, string activity, CancellationToken cancellation) =>
        NodeWatch.DuringAsync(context, [plan.From], stop => Target.AskAsync(new Receive(isLast), stop, activity), cancellation);

    private async Task KeepAsync(IReadOnlyList<string> volumes, CancellationToken cancellation)
    {
        if (await Target.AskAsync(new Keep(volumes, KeptCopy.NameAt(context.Now)), cancellation) is { Length: > 0 } name)
            context.Report(KeptCopy.Describe(volumes, name, Node));
    }
}
