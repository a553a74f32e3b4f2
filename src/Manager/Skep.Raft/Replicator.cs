namespace Skep.Raft;

/// <summary>
/// Sends the leader's log to the other members. Events only record what must be sent. <see cref="SendAll"/> sends it once before each <see cref="Ready"/>, so that
/// all proposals and answers between two Readys share the appends.
/// </summary>
internal sealed class Replicator(RaftCore core, ProgressTracker peers)
{
    private RaftLog Log => core.Log;

    /// <summary>Sends each member what it can take: entries, a snapshot, or a new commit index.</summary>
    public void SendAll()
    {
        foreach (var (id, progress) in peers.Peers)
        {
            var evenIfEmpty = progress.ProbeWanted || progress.CanBumpCommit(Log.Committed);
            progress.ProbeWanted = false;
            while (TrySend(id, progress, evenIfEmpty))
                evenIfEmpty = false;
        }
    }

    public void SendHeartbeats(ReadOnlyMemory<byte> mark)
    {
        foreach (var (id, progress) in peers.Peers)
        {
            // The commit index must not exceed what the follower is known to have, because the follower cannot check a heartbeat.
            var commit = Math.Min(progress.Match, Log.Committed);
            progress.SentCommit(commit);
            core.Send(To(id, MessageType.Heartbeat) with { Commit = commit, Context = mark });
        }
    }

    /// <summary>Returns true if the follower is known to have more than before, or replicates again.</summary>
    public bool TakeAppendResponse(Message message, Progress progress)
    {
        progress.RecentActive = true;
        if (message.Reject)
        {
            TakeRejection(message, progress);
            return false;
        }
        // An answer with nothing new still ends a probe: the logs agree at the probed index.
        var endsProbe = progress.State == ProgressState.Probe && message.Index == progress.Match;
        if (!progress.TryAdvance(message.Index) && !endsProbe)
            return false;
        switch (progress.State)
        {
            case ProgressState.Probe:
                progress.BecomeReplicate();
                break;
            // The follower may have installed an older or newer snapshot than the one sent. That is enough if this log continues after it.
            case ProgressState.Snapshot when progress.Match + 1 >= Log.FirstIndex:
                progress.BecomeReplicate();
                break;
            // The follower installed the snapshot, but this log was compacted further meanwhile. It needs another one.
            case ProgressState.Snapshot when progress.Match >= progress.PendingSnapshot:
                progress.BecomeProbe();
                break;
            case ProgressState.Replicate:
                progress.FreeWindow(message.Index);
                break;
        }
        return true;
    }

    public void TakeHeartbeatResponse(Progress progress)
    {
        progress.RecentActive = true;
        progress.FlowPaused = false;
        // The follower answers, but entries are missing or its position is unknown. An append or its answer may have been lost.
        if (progress.Match < Log.LastIndex || progress.State == ProgressState.Probe)
            progress.ProbeWanted = true;
    }

    public static void ReportUnreachable(Progress progress)
    {
        // Appends that were sent ahead are probably lost too.
        if (progress.State == ProgressState.Replicate)
            progress.BecomeProbe();
    }

    public static void ReportSnapshot(Progress progress, bool succeeded)
    {
        if (progress.State != ProgressState.Snapshot)
            return;
        if (!succeeded)
            progress.ForgetSnapshot();
        progress.BecomeProbe();
        // If the snapshot arrived, the follower's answer comes soon. If it failed, the next attempt waits for the answer to a heartbeat.
        progress.FlowPaused = true;
    }

    private void TakeRejection(Message message, Progress progress)
    {
        var hint = message.RejectHint;
        if (message.LogTerm > 0)
            hint = Log.LastPossibleMatch(hint, message.LogTerm).Index;
        if (progress.TryRetreat(message.Index, hint))
            progress.ProbeWanted = true;
    }

    private bool TrySend(ulong id, Progress progress, bool evenIfEmpty)
    {
        if (progress.Paused)
            return false;
        var previous = progress.Next - 1;
        if (Log.Term(previous) is not { } previousTerm)
            return TrySendSnapshot(id, progress);

        // If the window is full, an empty append is still sent on request. Its answer empties the window if everything in it was lost.
        IReadOnlyList<Entry> entries = progress.WindowFull ? [] : Log.Entries(progress.Next, Log.LastIndex + 1, core.Config.MaxMessageBytes);
        if (entries.Count == 0 && !evenIfEmpty)
            return false;
        core.Send(To(id, MessageType.Append) with
        {
            Index = previous,
            LogTerm = previousTerm,
            Entries = entries,
            Commit = Log.Committed,
        });
        var bytes = 0UL;
        foreach (var entry in entries)
            bytes += entry.Size;
        progress.SentAppend(entries.Count, bytes);
        progress.SentCommit(Log.Committed);
        return true;
    }

    private bool TrySendSnapshot(ulong id, Progress progress)
    {
        // A large snapshot is not worth sending to a member that does not answer.
        if (!progress.RecentActive)
            return false;
        var snapshot = Log.SendableSnapshot;
        if (snapshot.Index == 0)
            return false;
        if (snapshot.Index + 1 < Log.FirstIndex)
            throw new RaftException($"log begins at {Log.FirstIndex} but the snapshot ends at {snapshot.Index}: a follower could not go on from it");
        progress.BecomeSnapshot(snapshot.Index);
        core.Send(To(id, MessageType.Snapshot) with { Snapshot = snapshot });
        return true;
    }

    private Message To(ulong id, MessageType type) => new() { Type = type, From = core.Id, To = id, Term = core.Term };
}
