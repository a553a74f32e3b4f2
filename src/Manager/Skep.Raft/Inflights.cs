namespace Skep.Raft;

/// <summary>
/// The appends that were sent to one follower and not answered yet. The window limits what must be sent again after a failure, and what piles up at a slow follower.
/// An answer confirms everything up to its index, so only the last index of each append is kept.
/// </summary>
internal sealed class Inflights(int maxMessages, ulong maxBytes)
{
    private readonly Queue<(ulong LastIndex, ulong Bytes)> _sent = new();
    private ulong _bytes;

    /// <summary>The last message may exceed the byte limit.</summary>
    public bool Full => _sent.Count >= maxMessages || _bytes >= maxBytes;

    public void Add(ulong lastIndex, ulong bytes)
    {
        _sent.Enqueue((lastIndex, bytes));
        _bytes += bytes;
    }

    public void FreeUpTo(ulong index)
    {
        while (_sent.TryPeek(out var oldest) && oldest.LastIndex <= index)
            _bytes -= _sent.Dequeue().Bytes;
    }

    public void Clear()
    {
        _sent.Clear();
        _bytes = 0;
    }
}
