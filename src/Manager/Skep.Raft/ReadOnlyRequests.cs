using System.Buffers.Binary;

namespace Skep.Raft;

/// <summary>
/// Reads that wait for the leader's confirmation. A read's index is the commit index when the read arrived, and is valid only if a majority answers a heartbeat sent after
/// that. Reads are numbered; a heartbeat carries the newest number, and its answer confirms all reads up to it. So one round of heartbeats serves any number of reads.
/// </summary>
internal sealed class ReadOnlyRequests(int limit)
{
    private readonly List<(ulong From, ReadOnlyMemory<byte> Context)> _parked = [];
    private readonly Queue<(ulong From, ReadState Read)> _unconfirmed = new();
    private readonly Dictionary<ulong, ulong> _acked = [];
    private ulong _confirmed;

    public bool Full => _parked.Count + _unconfirmed.Count >= limit;

    private ulong Newest => _confirmed + (ulong)_unconfirmed.Count;

    /// <summary>The number that heartbeats carry while reads wait; otherwise empty.</summary>
    public ReadOnlyMemory<byte> Mark
    {
        get
        {
            if (_unconfirmed.Count == 0)
                return default;
            var mark = new byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64LittleEndian(mark, Newest);
            return mark;
        }
    }

    /// <summary>
    /// Keeps a read until the leader has committed an entry of its own term. Before that, the leader may not know all entries that an earlier leader committed (Raft
    /// thesis, 6.4).
    /// </summary>
    public void Park(ulong from, ReadOnlyMemory<byte> context) => _parked.Add((from, context));

    public void Add(ulong from, ReadOnlyMemory<byte> context, ulong index) =>
        _unconfirmed.Enqueue((from, new ReadState(index, context)));

    /// <summary>The leader has committed an entry of its own term. Returns true if reads were parked.</summary>
    public bool Unpark(ulong index)
    {
        if (_parked.Count == 0)
            return false;
        foreach (var (from, context) in _parked)
            Add(from, context, index);
        _parked.Clear();
        return true;
    }

    public void Acknowledge(ulong from, ReadOnlyMemory<byte> mark)
    {
        if (mark.Length != sizeof(ulong))
            return;
        var number = Math.Min(BinaryPrimitives.ReadUInt64LittleEndian(mark.Span), Newest);
        _acked[from] = Math.Max(_acked.GetValueOrDefault(from), number);
    }

    /// <summary>Removes and returns the reads that a majority, including the leader, has confirmed.</summary>
    public IEnumerable<(ulong From, ReadState Read)> TakeConfirmed(Membership membership, ulong self)
    {
        var reached = Quorum.Reached(membership.Voters, id => id == self ? Newest : _acked.GetValueOrDefault(id));
        var taken = new List<(ulong, ReadState)>();
        for (; _confirmed < reached; _confirmed++)
            taken.Add(_unconfirmed.Dequeue());
        return taken;
    }
}
