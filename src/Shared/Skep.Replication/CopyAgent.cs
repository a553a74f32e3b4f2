using Skep.Wire;
using Disk = Skep.Wire.ReplicaStatus.Types.Disk;
using Phase = Skep.Wire.ReplicatedVolume.Types.Phase;
using Request = Skep.Wire.ReplicaReport.Types.Request;
using Task = System.Threading.Tasks.Task;

namespace Skep.Replication;

/// <summary>Looks after one host's copy of one volume. Each step reports to the leader, stores its answer, and acts on it.</summary>
public sealed class CopyAgent(string node, string volumeId, ICopyHost host, TimeProvider time)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private const int MaxActionsPerStep = 5;

    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_diskRetryDelay = TimeSpan.FromMinutes(1);

    /// <summary>A disk image that is older than this is recognised.</summary>
    private static readonly TimeSpan s_serialInterval = TimeSpan.FromMinutes(1);

    /// <summary>After an outage of the managers, the owner gets this long to ask first.</summary>
    private static readonly TimeSpan s_ownersLead = TimeSpan.FromSeconds(3);

    private readonly long _began = time.GetTimestamp();
    private StoredReplica? _stored = host.Load();
    private bool _isSaved = true;
    private bool _isChecked;
    private string _error = "";
    private long _grown;
    private (CopyAction Action, StoredReplica Replica, Task Work)? _job;
    private TimeSpan _connectedAt, _ownedAt, _serialAt, _retryAt;
    private TimeSpan? _answeredSince;

    /// <summary>Whether the host has no part in the volume any more.</summary>
    public bool HasEnded { get; private set; }

    private TimeSpan Now => time.GetElapsedTime(_began);

    /// <returns>Whether something has happened, so that the next step should follow at once.</returns>
    public async Task<bool> StepAsync(CancellationToken cancellation)
    {
        try
        {
            if (_job is { Work.IsCompleted: true })
                await FinishJobAsync();
            var answer = await ReportAsync(cancellation);
            var hasActed = false;
            for (var count = 0; count < MaxActionsPerStep && await ActAsync(answer, cancellation); count++)
                hasActed = true;
            return hasActed || answer?.IsGranted == true;
        }
        catch (ReplicaException e)
        {
            if (_error != e.Message)
                host.Log($"error: {e.Message}");
            (_error, _retryAt) = (e.Message, Now + s_retryDelay);
            return false;
        }
    }

    private CopyFacts? Look(ReplicaAnswer? answer, out IReadOnlyList<string> calls)
    {
        calls = [];
        if (_stored is not { Volume: var volume })
            return null;
        // In this order, a call is over if the state shows a connection.
        calls = host.FenceCalls(volume);
        var drbd = host.ReadDrbd(volume);
        if (drbd is null or { PeerDisk: not null })
            _connectedAt = Now;
        if (drbd?.IsPrimary != true || (volume.Owner.NodeId == node && volume.Phase != Phase.Removed))
            _ownedAt = Now;
        if (drbd is not { IsPrimary: true, PeerDisk: null })
        {
            foreach (var call in calls)
                host.AnswerFence(call, isGranted: false);
            calls = [];
        }
        return new(node, _stored, drbd)
        {
            IsFencing = calls.Count > 0,
            IsPublished = host.IsPublished(volume),
            Disconnected = Now - _answeredSince >= s_ownersLead ? Now - _connectedAt : TimeSpan.Zero,
            Deposed = Now - _ownedAt,
            IsChecked = _isChecked,
            Answer = answer,
            Grown = _grown,
        };
    }

    /// <returns>Null if the managers have not answered.</returns>
    private async Task<ReplicaAnswer?> ReportAsync(CancellationToken cancellation)
    {
        var facts = Look(null, out var calls);
        var request = _isSaved && _isChecked ? facts?.NextRequest() ?? Request.None : Request.None;
        if (request == Request.Grant && !facts!.IsPrimary)
        {
            // No reconnection can void this grant, because only this agent connects.
            var mayTry = _answeredSince is not null && Now >= _retryAt;
            if (mayTry && !facts.Drbd!.IsStandAlone)
                await host.RunAsync(CopyAction.Disconnect, _stored!, cancellation);
            facts = Look(null, out calls)!;
            request = mayTry && facts.Drbd?.IsStandAlone == true && facts.Copy.MayRequestGrant ? Request.Grant : Request.None;
        }

        ReplicaAnswer answer;
        try
        {
            answer = await host.ReportAsync(ReportOf(facts, request), cancellation);
            _answeredSince ??= Now;
        }
        catch (ReplicaException e)
        {
            if (_answeredSince is not null)
                host.Log($"the managers do not answer: {e.Message}");
            _answeredSince = null;
            return null;
        }
        Learn(answer, facts);
        if (answer.IsGranted && request == Request.Grant && _isSaved)
            await UseGrantAsync(calls, facts!.IsPrimary, cancellation);
        return answer;
    }

    /// <param name="calls">Those from before the request. Only they get the grant.</param>
    private async Task UseGrantAsync(IReadOnlyList<string> calls, bool wasPrimary, CancellationToken cancellation)
    {
        if (!Look(null, out _)!.Copy.MayUseGrant(isRequestOpen: true))
            return;
        host.Log($"continuing alone in epoch {_stored!.Volume.Epoch}");
        foreach (var call in calls)
            host.AnswerFence(call, isGranted: true);
        if (!wasPrimary)
            await host.RunAsync(CopyAction.PromoteAlone, _stored, cancellation);
    }

    private ReplicaReport ReportOf(CopyFacts? facts, Request request)
    {
        static Disk DiskOf(DiskState? disk) => disk switch
        {
            DiskState.UpToDate => Disk.UpToDate,
            DiskState.Consistent => Disk.Consistent,
            DiskState.Inconsistent => Disk.Inconsistent,
            DiskState.Diskless => Disk.Failed,
            _ => Disk.None,
        };
        var answersRestore = facts?.AwaitsRestore == true && _isSaved;
        return new()
        {
            VolumeId = volumeId,
            Epoch = _stored?.Volume.Epoch ?? 0,
            Request = request,
            RestoredAt = answersRestore ? _stored!.RestoredAt : 0,
            Known = answersRestore ? _stored!.Volume : null,
            Status = new()
            {
                Disk = DiskOf(facts?.Drbd?.Disk),
                PeerDisk = DiskOf(facts?.Drbd?.PeerDisk),
                IsServing = facts is { IsPrimary: true, IsPublished: true, MayHold: true },
                Percent = (facts?.Drbd?.Percent ?? 0) / 5 * 5,
                Size = _stored?.Size ?? 0,
                Serial = _isSaved ? _stored?.Serial ?? 0 : 0,
                Error = _error.Length > 0 ? _error : facts?.Obstacle ?? "",
            },
        };
    }

    private void Learn(ReplicaAnswer answer, CopyFacts? facts)
    {
        if (answer.Volume is not { } volume)
        {
            // Its manager may lag, or the cluster may have been restored from before the volume. So nothing is taken down.
            HasEnded = facts?.Drbd is null;
            if (HasEnded && _stored is { Copy: 0 })
                host.Store(null);
            return;
        }
        var (old, next) = (_stored, _stored?.Clone() ?? new() { Volume = new(volume) { RestoredAt = 0 } });
        next.RestoredAt = Math.Max(next.RestoredAt, volume.RestoredAt);
        if (volume.RestoredAt == 0 && volume.Epoch >= Math.Max(next.Volume.Epoch, next.RestoredAt))
        {
            if (volume.Formed != next.Volume.Formed)
                _connectedAt = Now;
            next.Volume = volume;
            var serial = volume.ReplicaOn(node)?.Status.Serial ?? 0;
            next.IsOld |= next.Copy != 0 && serial > next.Serial;
            if (serial > next.Serial || Now - _serialAt >= s_serialInterval)
                (next.Serial, _serialAt) = (Math.Max(serial, next.Serial) + 1, Now);
            _isChecked = true;
            HasEnded = volume.ReplicaOn(node) is null && facts?.Drbd is null;
        }
        // The statuses in it change often, and need not survive.
        if (_isSaved && old is not null
            && (old.Volume.Epoch, old.RestoredAt, old.Serial) == (next.Volume.Epoch, next.RestoredAt, next.Serial))
        {
            _stored = next;
            return;
        }
        try
        {
            Store(next);
        }
        catch (ReplicaException e)
        {
            // An owner whose disk has failed must still step down.
            (_stored, _isSaved, _error) = (next, false, e.Message);
        }
    }

    private async Task<bool> ActAsync(ReplicaAnswer? answer, CancellationToken cancellation)
    {
        var facts = Look(answer, out _);
        if (facts?.NextAction() is not { } action)
        {
            if (_isSaved && _job is null && Now >= _retryAt && (answer is not null || facts?.Drbd is not null))
                _error = "";
            return false;
        }
        var stepsDown = action is CopyAction.Demote or CopyAction.Evict or CopyAction.Release or CopyAction.Down;
        var isJob = action >= CopyAction.Format;
        if ((!stepsDown && (!_isSaved || Now < _retryAt)) || (isJob && _job is not null))
            return false;
        var next = After(action, facts.Stored);
        if (action != CopyAction.Demote)
            host.Log($"{action}");
        if (isJob)
        {
            _job = (action, next, host.RunAsync(action, next, cancellation));
            return false;
        }
        if (action != CopyAction.TurnToPeer)
            await host.RunAsync(action, action == CopyAction.Delete ? facts.Stored : next, cancellation);
        if (!next.Equals(facts.Stored))
            Store(next);
        if (facts.Drbd?.Disk == DiskState.Diskless && action is CopyAction.Down or CopyAction.Release)
            (_error, _retryAt) = (_error.Length > 0 ? _error : "its disk has failed", Now + s_diskRetryDelay);
        // These may change nothing.
        return action is not (CopyAction.Demote or CopyAction.Connect or CopyAction.ConnectAndDiscard);
    }

    /// <summary>What is stored once the action has succeeded.</summary>
    private StoredReplica After(CopyAction action, StoredReplica stored)
    {
        var (next, volume) = (stored.Clone(), stored.Volume);
        if (action is CopyAction.Create or CopyAction.TurnToPeer or CopyAction.Force)
        {
            var peer = volume.Owner.NodeId == node ? volume.Standby : volume.Owner;
            (next.Address, next.PeerAddress) = (volume.ReplicaOn(node)!.Address, peer.Address);
            (next.Formed, next.Secret, next.IsOld) = (volume.Formed, volume.Secret, false);
        }
        if (action is CopyAction.Create or CopyAction.Resize)
            next.Size = volume.Size;
        next.Copy = action switch { CopyAction.Create => stored.Copy + 1, CopyAction.Delete => 0, _ => stored.Copy };
        if (action == CopyAction.SetAside)
            next.Done = Phase.InUse;
        return next;
    }

    private async Task FinishJobAsync()
    {
        var (action, replica, work) = _job!.Value;
        _job = null;
        await work;
        if (action == CopyAction.Grow)
            _grown = replica.Volume.Size;
        else
            Store(new(_stored!) { Done = replica.Volume.Phase, DoneEpoch = replica.Volume.Epoch });
    }

    private void Store(StoredReplica next)
    {
        host.Store(next);
        (_stored, _isSaved) = (next, true);
    }
}
