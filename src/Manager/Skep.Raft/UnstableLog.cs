namespace Skep.Raft;

/// <summary>
/// The end of the log that is not yet known to be on this member's disk: entries, and perhaps a snapshot, that wait for a <see cref="Ready"/> or are being written.
/// They take precedence over the stored log, which may still have other entries at the same indexes until the next write replaces them.
/// </summary>
internal sealed class UnstableLog(ulong offset)
{
    private readonly List<Entry> _entries = [];

    // The first index that is not being written. Offset <= _handedOut <= Offset + count.
    private ulong _handedOut = offset;
    private bool _snapshotHandedOut;

    /// <summary>The index of the first entry here. Everything before it is persisted, unless <see cref="Snapshot"/> covers it.</summary>
    public ulong Offset { get; private set; } = offset;

    public ulong LastIndex => Offset + (ulong)_entries.Count - 1;

    /// <summary>A snapshot that is not persisted yet. It ends just before the <see cref="Offset"/> set when it was received.</summary>
    public SnapshotMetadata? Snapshot { get; private set; }

    public SnapshotMetadata? NextSnapshot => _snapshotHandedOut ? null : Snapshot;

    public bool HasNextEntries => _handedOut <= LastIndex;

    public ulong? Term(ulong index)
    {
        if (index >= Offset)
            return index <= LastIndex ? _entries[Position(index)].Term : null;
        return Snapshot?.Index == index ? Snapshot.Term : null;
    }

    public Entry[] Slice(ulong lo, ulong hi, ulong maxBytes) => EntryRange.Cut(_entries, Position(lo), (int)(hi - lo), maxBytes);

    public Entry[] NextEntries() => Slice(_handedOut, LastIndex + 1, ulong.MaxValue);

    /// <summary>Marks everything present as handed out for writing. Later entries go into the next Ready.</summary>
    public void HandOut()
    {
        _handedOut = LastIndex + 1;
        _snapshotHandedOut = Snapshot is not null;
    }

    /// <summary>
    /// A write that ended with this entry is done. If the entry was replaced meanwhile, its term no longer matches, and nothing changes: the later write of the
    /// replacement covers this one too.
    /// </summary>
    public void Persisted(ulong index, ulong term)
    {
        if (index < Offset || Term(index) != term)
            return;
        _entries.RemoveRange(0, Position(index + 1));
        Offset = index + 1;
        _handedOut = Math.Max(_handedOut, Offset);
    }

    public void SnapshotPersisted(ulong index)
    {
        if (Snapshot?.Index != index)
            return;
        Snapshot = null;
        _snapshotHandedOut = false;
    }

    public void Restore(SnapshotMetadata snapshot)
    {
        _entries.Clear();
        Offset = _handedOut = snapshot.Index + 1;
        Snapshot = snapshot;
        _snapshotHandedOut = false;
    }

    /// <summary>Stores the entries at their indexes. Everything that was there or after them is removed.</summary>
    public void Append(ReadOnlySpan<Entry> entries)
    {
        var first = entries[0].Index;
        if (first <= Offset)
        {
            _entries.Clear();
            Offset = first;
        }
        else
        {
            _entries.RemoveRange(Position(first), _entries.Count - Position(first));
        }
        _handedOut = Math.Min(_handedOut, first);
        _entries.AddRange(entries);
    }

    private int Position(ulong index) => (int)(index - Offset);
}
