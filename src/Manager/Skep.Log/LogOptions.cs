namespace Skep.Log;

/// <summary>Limits of the log on disk and in memory. Where SwarmKit has the same limit, the default is SwarmKit's.</summary>
public sealed record LogOptions
{
    /// <summary>A segment of this many bytes takes no further frames. Only whole segments are deleted, so this also limits how finely the log is compacted.</summary>
    public long SegmentBytes { get; init; } = 16 << 20;

    /// <summary>The most bytes of entry data in memory. Other data is read from disk. Entries that are not applied yet stay in memory, whatever their size.</summary>
    public long MaxEntryDataBytes { get; init; } = 16 << 20;

    /// <summary>The number of entries before the newest snapshot that are kept, so that a follower which is slightly behind needs no snapshot.</summary>
    public ulong LogEntriesForSlowFollowers { get; init; } = 500;

    /// <summary>The number of older snapshots that are kept, with the log since the oldest of them. One of them is used if the newest is damaged.</summary>
    public int KeepOldSnapshots { get; init; }

    /// <summary>The most bytes of entries for the rewrite of the log, in one frame, after a key change. A longer log waits until a snapshot has shortened it.</summary>
    public ulong MaxResealedBytes { get; init; } = 32 << 20;
}
