using Google.Protobuf;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Leader.Recovery;

namespace Skep.Errands.Recovery;

/// <summary>Undoes what killed commands have left. A failure to run is an <see cref="ErrandException"/>.</summary>
public interface IRecovery
{
    /// <summary>Whether the user of a <see cref="LeaseStamp.Credential"/> still has access.</summary>
    bool HasAccess(string credential);

    /// <param name="digest">See <see cref="LeaseLabels.Release"/>.</param>
    Task<RecoveryOutcome> RollBackAsync(Permit permit, string project, string digest, CancellationToken cancellation);

    /// <summary>Starts the services of these volumes, as an admin.</summary>
    Task<RecoveryOutcome> StartServicesAsync(IReadOnlyList<string> volumes, CancellationToken cancellation);
}

/// <summary>
/// Resolves the work of commands whose leases have expired. It first ends those leases. That stops a command which is only
/// asleep, and leaves nothing from which this or a later leader would try again.
/// </summary>
public sealed class ResolveAbandoned(IRecovery recovery, TimeProvider time) : IErrand
{
    private const int MaxAttemptsAtOnce = 8;
    private const int MaxNoteLength = 1000;

    private readonly LeaseAges _ages = new();
    private readonly List<Task> _attempts = [];
    private long _lastRun = time.GetTimestamp();

    public string Name => RecoveryNote.Job;

    public bool IsWokenBy(Change change) => AbandonedWork.MayBeCausedBy(change);

    public async Task<TimeSpan> RunAsync(ErrandRun run)
    {
        foreach (var ended in _attempts.FindAll(attempt => attempt.IsCompleted))
        {
            _attempts.Remove(ended);
            await ended;
        }
        var leases = run.Store.Read(AbandonedWork.GuardingLeases);
        var expired = _ages.Advance(leases, time.GetElapsedTime(_lastRun));
        _lastRun = time.GetTimestamp();
        foreach (var work in run.Store.Read(state => AbandonedWork.In(state, expired)))
        {
            if (_attempts.Count < MaxAttemptsAtOnce && await TryEndAsync(run, work.Leases))
                _attempts.Add(ResolveAsync(run, work));
        }
        return leases.Count + _attempts.Count > 0 ? LeaseAges.Interval : Timeout.InfiniteTimeSpan;
    }

    /// <returns>False if the first lease was renewed or taken at the last moment.</returns>
    private static async Task<bool> TryEndAsync(ErrandRun run, IReadOnlyList<Wire.Config> leases)
    {
        foreach (var lease in leases)
        {
            // Only an update names the version.
            if (await TryLabelAsync(run, lease, new() { [LeaseLabels.Token] = "" }))
                await TrySubmitAsync(run, new Wire.RemoveConfigRequest { ConfigId = lease.Id });
            else if (lease.Id == leases[0].Id)
                return false;
        }
        return true;
    }

    private static Task<bool> TryLabelAsync(ErrandRun run, Wire.Config config, Dictionary<string, string> labels)
    {
        var spec = config.Spec.Clone();
        spec.Annotations.Labels.MergeFrom(labels);
        return TrySubmitAsync(run, new Wire.UpdateConfigRequest { ConfigId = config.Id, ConfigVersion = config.Meta.Version, Spec = spec });
    }

    private static async Task<bool> TrySubmitAsync(ErrandRun run, IMessage request)
    {
        try
        {
            await run.SubmitAsync(new ControlCall(request));
            return true;
        }
        catch (ControlException e) when (e.Error is ControlError.OutOfSequence or ControlError.NotFound)
        {
            return false;
        }
    }

    private static async Task<RecoveryOutcome> AttemptAsync(Func<Task<RecoveryOutcome>> attempt)
    {
        try
        {
            return await attempt();
        }
        catch (ErrandException e)
        {
            return new(false, $"the leader's attempt has failed: {e.Message}");
        }
    }

    private static async Task NoteAsync(ErrandRun run, RecoveryNote note)
    {
        if (!run.HasRecord)
            return;
        var why = note.Why.ReplaceLineEndings(" ");
        await run.RecordAsync(ByteString.CopyFromUtf8($"{note with { Why = why[..Math.Min(why.Length, MaxNoteLength)] }}"));
        await run.RecordAsync(ByteString.Empty);
    }

    private Task ResolveAsync(ErrandRun run, AbandonedWork work)
    {
        // The answer may need the state's lock.
        var hasAccess = run.Store.Read(work.StampIn) is { } stamp && recovery.HasAccess(stamp.Credential);
        var (doubt, permit) = run.Store.Read(state => work.Judge(state, hasAccess));
        return work is AbandonedRelease release
            ? RollBackAsync(run, release, doubt, permit)
            : StartServicesAsync(run, (AbandonedPause)work, doubt);
    }

    private async Task RollBackAsync(ErrandRun run, AbandonedRelease release, RecoveryDoubt doubt, Permit? permit)
    {
        var labels = release.Labels;
        var outcome = permit is null
            ? RecoveryOutcome.Of(doubt)
            : await AttemptAsync(() => recovery.RollBackAsync(permit, labels.Project, release.Digest, run.Ending));
        // This does nothing if the attempt has recorded its own result.
        if (!outcome.IsDone)
            await TryLabelAsync(run, release.Record, labels.InDoubt(permit is null ? doubt : RecoveryDoubt.Failed));
        await NoteAsync(run, new("project", Wire.FullName.Of(labels.Project, release.Namespace),
            outcome.IsDone ? RecoveryNote.RolledBack : RecoveryNote.NotRolledBack,
            $"{HolderOf(release)} was interrupted during release {labels.Number}, and {outcome.Text}"));
    }

    private async Task StartServicesAsync(ErrandRun run, AbandonedPause pause, RecoveryDoubt doubt)
    {
        List<string> Stopped() => run.Store.Read(state => pause.StoppedIn(state).Select(service => service.Spec.Annotations.Name).ToList());
        var services = Stopped();
        var outcome = doubt == RecoveryDoubt.None
            ? await AttemptAsync(() => recovery.StartServicesAsync(pause.Volumes, run.Ending))
            : RecoveryOutcome.Of(doubt);
        var (left, why) = (Stopped(), $"{HolderOf(pause)} was interrupted, and {outcome.Text}");
        foreach (var service in services)
            await NoteAsync(run, new("service", service, left.Contains(service) ? RecoveryNote.NotStarted : RecoveryNote.Started, why));
        if (services.Count == 0)
            await NoteAsync(run, new("volume", pause.Volumes[0], outcome.IsDone ? "was released" : "stays locked", why));
    }

    private static string HolderOf(AbandonedWork work) =>
        work.Leases[0].Spec.Annotations.Labels.GetValueOrDefault(LeaseLabels.Holder, "a command");
}
