namespace Skep.Raft;

/// <summary>Handles the leader's messages on a follower. The core has already checked the term and the leader.</summary>
internal sealed class Follower(RaftCore core)
{
    private RaftLog Log => core.Log;

    public void Take(Message message)
    {
        switch (message.Type)
        {
            case MessageType.Append:
                TakeAppend(message);
                break;
            case MessageType.Heartbeat:
                Log.CommitTo(message.Commit);
                core.Send(Answer(message, MessageType.HeartbeatResponse) with { Context = message.Context });
                break;
            case MessageType.Snapshot:
                TakeSnapshot(message, message.Snapshot!);
                break;
        }
    }

    private void TakeAppend(Message message)
    {
        var answer = Answer(message, MessageType.AppendResponse);
        if (message.Index < Log.Committed)
        {
            // This message is out of date. Committed entries agree with every leader's log, so the answer tells how far they go.
            core.Send(answer with { Index = Log.Committed });
            return;
        }
        if (Log.TryAppend(message.Index, message.LogTerm, message.Entries))
        {
            // The commit must not pass the entries of this message: later entries of this log may come from another leader.
            var last = message.Index + (ulong)message.Entries.Count;
            Log.CommitTo(Math.Min(message.Commit, last));
            core.Send(answer with { Index = last });
            return;
        }
        var (hint, term) = Log.LastPossibleMatch(Math.Min(message.Index, Log.LastIndex), message.LogTerm);
        core.Send(answer with { Index = message.Index, Reject = true, RejectHint = hint, LogTerm = term });
    }

    private void TakeSnapshot(Message message, SnapshotMetadata snapshot)
    {
        if (snapshot.Index > Log.Committed)
        {
            // If the log already has these entries, it is cheaper to keep them than to install the snapshot.
            if (Log.Matches(snapshot.Index, snapshot.Term))
                Log.CommitTo(snapshot.Index);
            else
                Log.Restore(snapshot);
        }
        core.Send(Answer(message, MessageType.AppendResponse) with { Index = Log.Committed });
    }

    private Message Answer(Message message, MessageType type) =>
        new() { Type = type, From = core.Id, To = message.From, Term = core.Term };
}
