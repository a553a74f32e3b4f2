namespace Skep.Log.Replication;

/// <summary>Accepted proposals by their place in the log. Each waits until that place is applied.</summary>
internal sealed class PendingProposals
{
    private readonly Queue<(ulong Index, ulong Term, TaskCompletionSource<ulong> Completion, object? Note)> _queue = new();

    /// <summary>Adds a proposal. Indexes increase within one term only. Proposals of an earlier term have lost their leader, and fail here.</summary>
    public void Add(ulong index, ulong term, TaskCompletionSource<ulong> completion, object? note)
    {
        if (_queue.TryPeek(out var first) && first.Term != term)
            FailAll(LeadershipLost);
        _queue.Enqueue((index, term, completion, note));
    }

    public static LogUnavailableException LeadershipLost() =>
        new("the raft leadership was lost before the outcome was known", outcomeUnknown: true);

    /// <summary>The note that was proposed with the entry that is applied next; null if the entry was not proposed here.</summary>
    public object? NoteOf(ulong index, ulong term)
    {
        foreach (var pending in _queue)
        {
            if (pending.Index >= index)
                return pending.Index == index && pending.Term == term ? pending.Note : null;
        }
        return null;
    }

    /// <summary>Completes the proposal whose entry was applied, and fails those whose place another entry took.</summary>
    public void Applied(ulong index, ulong term)
    {
        while (_queue.TryPeek(out var first) && first.Index <= index)
        {
            _queue.Dequeue();
            if (first.Index == index && first.Term == term)
                first.Completion.TrySetResult(index);
            else
                Fail(first.Completion, new LogUnavailableException($"the entry proposed at {first.Term}/{first.Index} was replaced by another leader's"));
        }
    }

    public void FailAll(Func<Exception> reason)
    {
        while (_queue.TryDequeue(out var pending))
            Fail(pending.Completion, reason());
    }

    /// <summary>Fails a proposal and counts it.</summary>
    public static void Fail(TaskCompletionSource<ulong> completion, Exception reason)
    {
        LogMetrics.ProposalsRefused.Add(1);
        completion.TrySetException(reason);
    }
}
