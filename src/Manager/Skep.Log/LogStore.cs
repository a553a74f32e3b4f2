using Skep.Log.Snapshots;

namespace Skep.Log;

/// <summary>The write-ahead log and the snapshots of one member, as the core sees them. All calls come from one thread, except where a method allows others.</summary>
internal sealed class LogStore : ILogView, IDisposable
{
    private readonly WriteAheadLog _log;
    private readonly EntryTable _table;
    private readonly SnapshotStore _snapshots;
    private readonly CipherRing _ciphers;
    private readonly ILogger _logger;
    private LogOptions _options;
    private HardState _written; // the hard state in the last frame
    private HardState _hardState;
    private volatile SnapshotMetadata _snapshot;

    internal LogStore(WriteAheadLog log, EntryTable table, SnapshotStore snapshots, CipherRing ciphers, LogOptions options, HardState hardState, SnapshotMetadata snapshot, ILogger logger)
    {
        _log = log;
        _table = table;
        _snapshots = snapshots;
        _ciphers = ciphers;
        _options = options;
        _written = hardState;
        _hardState = hardState;
        _snapshot = snapshot;
        _logger = logger;
    }

    public ulong FirstIndex => _table.FirstIndex;

    public ulong LastIndex => _table.LastIndex;

    public SnapshotMetadata Snapshot => _snapshot;

    public HardState HardState => _hardState;

    /// <summary>True if a file on disk may still be sealed with an older cipher.</summary>
    public bool IsResealing => _ciphers.HasOlder;

    /// <summary>Called with the present cipher when <see cref="IsResealing"/> has ended: all files are then sealed with it.</summary>
    public Action<IRecordCipher>? Resealed { get; set; }

    public int SegmentCount => _log.SegmentCount;

    /// <summary>Bytes of entry data held in memory.</summary>
    public long EntryDataBytes => _table.DataBytes;

    /// <summary>The limits. Those for snapshots and kept entries may be changed while the log is open.</summary>
    public LogOptions Options
    {
        get => _options;
        set => _options = value;
    }

    public (HardState HardState, SnapshotMetadata Snapshot) InitialState() => (_hardState, _snapshot);

    public ulong Term(ulong index) => _table.Term(index);

    public IReadOnlyList<Entry> Entries(ulong lo, ulong hi, ulong maxBytes) => _table.Read(lo, hi, maxBytes);

    /// <summary>
    /// Writes and syncs what a Ready asks for. A new commit index alone is not written at once, but with the next entries: it is learnt again after a restart, and a
    /// frame without a sync is not allowed, because each frame proves that the one before it was synced.
    /// </summary>
    public void Persist(Ready ready)
    {
        if (ready.HardState is { } hardState)
            _hardState = hardState;
        if (!ready.MustSync && ready.Entries.Count == 0 && ready.Snapshot is null)
            return;
        LogBase? start = null;
        if (ready.Snapshot is { } snapshot)
        {
            // The snapshot's file is already stored: it was received before the core got the message.
            start = new LogBase(snapshot.Index, snapshot.Term);
            _snapshot = snapshot;
        }
        Append(start, ready.Entries);
        if (start is not null)
            Compact();
    }

    /// <summary>Reports the applied index, so that the data of older entries may be removed from memory.</summary>
    public void Applied(ulong index) => _table.Release(index);

    /// <summary>Writes a snapshot of this member's own state. May run on another thread, one at a time. Call <see cref="SnapshotWritten"/> afterwards.</summary>
    public long WriteSnapshot(SnapshotMetadata metadata, Action<Stream> writeContent, CancellationToken cancellation)
    {
        var length = _snapshots.Write(metadata, received: false, writeContent, cancellation);
        if (IsResealing)
            _snapshots.Reseal(1 + _options.KeepOldSnapshots, cancellation);
        return length;
    }

    /// <summary>Stores a snapshot from another manager. Must not run at the same time as <see cref="WriteSnapshot"/>.</summary>
    public long ReceiveSnapshot(SnapshotMetadata metadata, Action<Stream> writeContent, CancellationToken cancellation) =>
        _snapshots.Write(metadata, received: true, writeContent, cancellation);

    /// <summary>Deletes a received snapshot that the core did not use. The snapshot in use is kept.</summary>
    public void DiscardReceived(SnapshotMetadata metadata)
    {
        if (metadata.Index != _snapshot.Index)
            _snapshots.Delete(new LogBase(metadata.Index, metadata.Term));
    }

    /// <summary>Starts to use a durable snapshot, and deletes the data that it makes superfluous.</summary>
    public void SnapshotWritten(SnapshotMetadata metadata)
    {
        if (metadata.Index < _snapshot.Index)
            return; // a snapshot that was installed meanwhile covers more
        _snapshot = metadata;
        Compact();
    }

    /// <summary>
    /// Uses another cipher for everything written from now on. Existing files are sealed again with the next snapshot. Until <see cref="Resealed"/> is called,
    /// opening the log also needs the older ciphers.
    /// </summary>
    public void ChangeCipher(IRecordCipher cipher)
    {
        _ciphers.Change(cipher);
        FinishResealing();
    }

    /// <summary>Forgets the older ciphers if no file on disk needs them.</summary>
    public void FinishResealing()
    {
        if (!IsResealing || !_log.IsSealedWith(_ciphers.Write) || !_snapshots.AllCurrent())
            return;

        // After a power failure a deleted file could return, and would need a key that no longer exists.
        _log.MakeDeletionsDurable();
        _snapshots.MakeDeletionsDurable();
        _ciphers.ForgetOlder();
        Resealed?.Invoke(_ciphers.Write);
    }

    /// <summary>The size of the newest snapshot on disk, in bytes; 0 if there is none.</summary>
    public long SnapshotBytes() => _snapshot.Index == 0 ? 0 : _snapshots.Length(new LogBase(_snapshot.Index, _snapshot.Term));

    /// <summary>Opens the content of a snapshot, usually that of <see cref="Snapshot"/>. May be called on any thread.</summary>
    public Stream OpenSnapshot(SnapshotMetadata metadata) => _snapshots.Open(new LogBase(metadata.Index, metadata.Term));

    /// <summary>Called when nothing was written for a while.</summary>
    public void Idle() => _log.MakeMarkDurable();

    /// <summary>Writes everything that was delayed.</summary>
    public void Close()
    {
        if (_hardState != _written)
            Append(null, []);
        _log.MakeMarkDurable();
    }

    public void Dispose() => _log.Dispose();

    private void Append(LogBase? start, IReadOnlyList<Entry> entries)
    {
        var previousTerm = 0UL;
        if (entries.Count > 0)
        {
            var before = entries[0].Index - 1;
            previousTerm = start is { } s && s.Index == before ? s.Term : _table.Term(before);
        }
        var batch = new LogBatch(_hardState, start, entries, previousTerm);
        var location = _log.Append(batch);
        _written = _hardState;
        _table.Add(batch, location);
    }

    private void Compact()
    {
        _snapshots.Prune(_options.KeepOldSnapshots);

        // At least one entry is kept, so that the log itself shows how far it reached.
        var keepFrom = _snapshot.Index - Math.Min(_snapshot.Index, Math.Max(1, _options.LogEntriesForSlowFollowers));
        if (_snapshots.List() is [.., var oldest])
            keepFrom = Math.Min(keepFrom, oldest.Index);
        keepFrom = Math.Max(keepFrom, _table.Base.Index);
        _table.DropThrough(keepFrom);
        if (IsResealing && !_log.IsSealedWith(_ciphers.Write))
            WriteAnew();
        _log.DeleteBefore(_table.FirstSegment ?? ulong.MaxValue);
        FinishResealing();
        _logger.SnapshotKept(_snapshot.Index, _table.FirstIndex, _log.TotalBytes);
    }

    /// <summary>
    /// Rewrites the kept part of the log in one frame. The old segments are valid until the frame is durable, and superfluous afterwards. If the frame would be too
    /// large, the entries for slow followers are dropped. If it is still too large, the rewrite waits for the next snapshot.
    /// </summary>
    private void WriteAnew()
    {
        ulong[] beginnings = [_table.Base.Index, Math.Max(_table.Base.Index, _snapshots.List()[^1].Index)];
        foreach (var begin in beginnings)
        {
            var entries = _table.Read(begin + 1, _table.LastIndex + 1, _options.MaxResealedBytes);
            if ((ulong)entries.Count < _table.LastIndex - begin)
                continue;
            Append(new LogBase(begin, _table.Term(begin)), entries);
            return;
        }
    }
}
