namespace Skep.Raft;

/// <summary>
/// What a leader knows about one follower's log. Match &lt; Next always holds. Entries up to Match are stored there; those between were sent and not answered.
/// </summary>
internal sealed class Progress(ulong next, Inflights inflights)
{
    private ulong _sentCommit;

    public ProgressState State { get; private set; } = ProgressState.Probe;

    public ulong Match { get; private set; }

    public ulong Next { get; private set; } = next;

    /// <summary>The index of the snapshot that is being sent; 0 if there is none.</summary>
    public ulong PendingSnapshot { get; private set; }

    /// <summary>True if the follower was heard from since the last quorum check. A new member counts as heard from, to give it time to answer.</summary>
    public bool RecentActive { get; set; }

    /// <summary>True if an append must be sent even without entries: its answer tells how far the follower's log goes.</summary>
    public bool ProbeWanted { get; set; }

    /// <summary>True if further appends must wait for an answer. The answer to a heartbeat ends the pause too, in case the append was lost.</summary>
    public bool FlowPaused { get; set; }

    public bool Paused => FlowPaused || State == ProgressState.Snapshot;

    /// <summary>True if the window is full. Appends may then be sent only without entries.</summary>
    public bool WindowFull => State == ProgressState.Replicate && inflights.Full;

    /// <summary>True if sending this commit index could advance the follower's: the follower has entries that it does not know to be committed.</summary>
    public bool CanBumpCommit(ulong commit) => commit > _sentCommit && _sentCommit < Next - 1;

    public void SentCommit(ulong commit) => _sentCommit = Math.Max(_sentCommit, commit);

    public void BecomeProbe() => Become(ProgressState.Probe, Math.Max(Match, PendingSnapshot) + 1);

    public void BecomeReplicate() => Become(ProgressState.Replicate, Match + 1);

    public void BecomeSnapshot(ulong index)
    {
        Become(ProgressState.Snapshot, index + 1);
        PendingSnapshot = index;
        SentCommit(index);
    }

    /// <summary>The snapshot never arrived. Sending continues after Match.</summary>
    public void ForgetSnapshot() => PendingSnapshot = 0;

    public void SentAppend(int entries, ulong bytes)
    {
        if (State == ProgressState.Probe)
        {
            FlowPaused = true;
            return;
        }
        if (entries > 0)
        {
            Next += (ulong)entries;
            inflights.Add(Next - 1, bytes);
        }
        FlowPaused = inflights.Full;
    }

    /// <summary>The follower has everything up to an index. Returns false if that was known.</summary>
    public bool TryAdvance(ulong index)
    {
        if (index <= Match)
            return false;
        Match = index;
        Next = Math.Max(Next, index + 1);
        FlowPaused = false;
        return true;
    }

    public void FreeWindow(ulong index) => inflights.FreeUpTo(index);

    /// <summary>The follower's log does not agree at one index, but may agree at the hint. Returns false if the answer is out of date.</summary>
    public bool TryRetreat(ulong rejected, ulong hint)
    {
        if (State == ProgressState.Replicate)
        {
            // Appends were reordered: entries that were acknowledged cannot be missing.
            if (rejected <= Match)
                return false;
            BecomeProbe();
            return true;
        }
        // Only one probe is under way at a time, so an answer to another one is late.
        if (State == ProgressState.Snapshot || rejected != Next - 1)
            return false;
        var next = Math.Max(Math.Min(rejected, hint + 1), Match + 1);
        // It lacks what it has acknowledged. The same append again would only get the same answer, so the next one waits for a heartbeat.
        if (next == Next)
            return false;
        Next = next;
        _sentCommit = Math.Min(_sentCommit, Next - 1);
        FlowPaused = false;
        return true;
    }

    private void Become(ProgressState state, ulong next)
    {
        State = state;
        Next = next;
        PendingSnapshot = 0;
        FlowPaused = false;
        _sentCommit = Math.Min(_sentCommit, next - 1);
        inflights.Clear();
    }
}
