namespace Skep.Raft;

/// <summary>The kind of data in an <see cref="Entry"/>.</summary>
public enum EntryKind : byte
{
    /// <summary>Bytes of the application. The first entry of a new leader is empty.</summary>
    Normal = 0,

    /// <summary>An encoded <see cref="Raft.ConfChange"/>; see <see cref="Raft.ConfChange.Decode"/>.</summary>
    ConfChange = 1,
}

/// <summary>One entry of the replicated log. Entries with the same index and term are identical on all members.</summary>
/// <param name="Term">The term of the leader that made the entry; at least 1.</param>
/// <param name="Index">The position in the log. The first is 1, and there are no gaps.</param>
/// <param name="Kind">How to read <paramref name="Data"/>.</param>
/// <param name="Data">Must not change after the entry was made: the disk, the peers and the application may read the same memory at any time.</param>
public readonly record struct Entry(ulong Term, ulong Index, EntryKind Kind, ReadOnlyMemory<byte> Data)
{
    /// <summary>Bytes added to the data of each entry when messages, pages and windows are measured.</summary>
    public const ulong Overhead = 24;

    /// <summary>The entry's size for all byte limits of the core: its data plus <see cref="Overhead"/>.</summary>
    public ulong Size => (ulong)Data.Length + Overhead;

    /// <summary>Compares data by content, so that an entry read from disk equals the one that was written.</summary>
    public bool Equals(Entry other) =>
        Term == other.Term && Index == other.Index && Kind == other.Kind && Data.Span.SequenceEqual(other.Data.Span);

    public override int GetHashCode() => HashCode.Combine(Term, Index, Kind, Data.Length);

    public override string ToString() => $"{Term}/{Index} {Kind} {Data.Length} bytes";
}
