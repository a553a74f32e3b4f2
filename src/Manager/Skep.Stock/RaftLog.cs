using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using Skep.Stock.Etcd;

namespace Skep.Stock;

/// <summary>The write-ahead log of a stock manager, in etcd's format. A damaged log is read up to the damage, and beyond it where the snapshot has what was lost.</summary>
internal sealed class RaftLog
{
    private const int LengthBytes = 8;

    // SwarmKit's entries have at most 1.5 MB.
    private const long MaxRecordBytes = 64 << 20;

    private readonly List<LogEntry> _entries = [];
    private readonly List<string> _flaws = [];
    private readonly ulong _start;
    private uint _checksum;
    private bool _ended;

    private RaftLog(ulong start) => _start = start;

    /// <summary>The manager to which the log belongs; null if the log does not say it.</summary>
    public RaftMember? Owner { get; private set; }

    /// <summary>The last entry that is known to be committed.</summary>
    public ulong Committed { get; private set; }

    /// <summary>The index of the last entry, committed or not; that of the snapshot if there is none.</summary>
    public ulong Last => _start + (ulong)_entries.Count;

    /// <summary>What is damaged or missing.</summary>
    public IReadOnlyList<string> Flaws => _flaws;

    /// <summary>The committed entries after the snapshot, without a gap.</summary>
    public IEnumerable<LogEntry> CommittedEntries => _entries.TakeWhile(entry => entry.Index <= Committed);

    /// <summary>Reads the entries that follow a snapshot.</summary>
    /// <param name="start">The snapshot's; empty to read from the first entry on.</param>
    public static RaftLog Read(string directory, SnapshotMetadata start, RecordKeys keys)
    {
        var snapshot = start.Index;
        var log = new RaftLog(snapshot);
        // SEQUENCE-INDEX.wal
        var files = NumberedFile.In(directory, ".wal");
        if (files.Count == 0)
            log.End($"{directory} has no log");
        // A file is named by its first entry. Older files are not needed, and may be damaged.
        var first = Math.Max(0, files.FindLastIndex(file => file.Second <= snapshot + 1));
        for (var i = first; i < files.Count && !log._ended; i++)
        {
            if (i > first && files[i].First != files[i - 1].First + 1)
                log.End($"a file of the log before {files[i].Path} is missing");
            else
                log.ReadFile(files[i].Path);
        }
        log.CommitAlone([.. start.ConfState?.Voters ?? []], keys);
        return log;
    }

    /// <summary>
    /// A lone manager is its own majority, so all that is on its disk is committed. Docker 29 records that only with the next entry.
    /// </summary>
    private void CommitAlone(HashSet<ulong> voters, RecordKeys keys)
    {
        foreach (var entry in _entries)
        {
            if (entry.Index > Committed && (Owner is null || !voters.SetEquals([Owner.RaftId])))
                return;
            Committed = Math.Max(Committed, entry.Index);
            if (entry.Type != LogEntry.Types.Kind.ConfChange)
                continue;
            if (keys.TryOpen(entry.Data.Span) is not { } content)
                return;
            var change = ConfChange.Parser.ParseFrom(content);
            if (change.Type == ConfChange.Types.Kind.AddNode)
                voters.Add(change.NodeId);
            else if (change.Type == ConfChange.Types.Kind.RemoveNode)
                voters.Remove(change.NodeId);
        }
    }

    private void End(string flaw)
    {
        _flaws.Add(flaw);
        _ended = true;
    }

    private void ReadFile(string path)
    {
        using var file = new BufferedStream(File.OpenRead(path), 1 << 16);
        var length = new byte[LengthBytes];
        while (!_ended)
        {
            var at = file.Position;
            if (file.ReadAtLeast(length, LengthBytes, throwOnEndOfStream: false) < LengthBytes)
                return;
            var frame = BinaryPrimitives.ReadInt64LittleEndian(length);
            // Space that was reserved for later records is zero to the end of the file.
            if (frame == 0 && IsZero(file))
                return;
            // The lower 7 bytes are the record's length. A negative number has the length of the padding in its highest byte.
            var (bytes, padding) = (frame & 0x00ff_ffff_ffff_ffff, frame < 0 ? (frame >> 56) & 7 : 0);
            var isWhole = frame != 0 && bytes <= MaxRecordBytes && bytes + padding <= file.Length - file.Position;
            if (isWhole && TryTake(ReadBytes(file, bytes, padding)))
                continue;
            var place = string.Create(CultureInfo.InvariantCulture, $"{path} is damaged at byte {at}");
            // What was lost may be in the snapshot too. If not, the next entry shows the gap.
            if (!isWhole || _entries.Count > 0)
                End($"{place}, and what follows is not read");
            else if (_flaws.Count == 0)
                _flaws.Add(place);
        }
    }

    private static bool IsZero(Stream file)
    {
        var buffer = new byte[1 << 16];
        while (file.Read(buffer) is var read and > 0)
        {
            if (buffer.AsSpan(0, read).ContainsAnyExcept((byte)0))
                return false;
        }
        return true;
    }

    private static byte[] ReadBytes(Stream file, long length, long padding)
    {
        var bytes = new byte[length];
        file.ReadExactly(bytes);
        file.Seek(padding, SeekOrigin.Current);
        return bytes;
    }

    private bool TryTake(byte[] bytes)
    {
        try
        {
            var record = LogRecord.Parser.ParseFrom(bytes);
            var isStart = record.Type == LogRecord.Types.Kind.Crc;
            var expected = isStart ? _checksum : Checksum(_checksum, record.Data.Span);
            // The stored one is continued, so that a damaged record does not spoil those after it.
            _checksum = record.Crc;
            return isStart ? expected == 0 || expected == record.Crc : expected == record.Crc && TryTake(record);
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
    }

    private bool TryTake(LogRecord record)
    {
        switch (record.Type)
        {
            case LogRecord.Types.Kind.Metadata:
                Owner = RaftMember.Parser.ParseFrom(record.Data);
                return true;
            case LogRecord.Types.Kind.Entry:
                Add(LogEntry.Parser.ParseFrom(record.Data));
                return true;
            case LogRecord.Types.Kind.State:
                Committed = HardState.Parser.ParseFrom(record.Data).Commit;
                return true;
            default:
                return record.Type == LogRecord.Types.Kind.Snapshot;
        }
    }

    private void Add(LogEntry entry)
    {
        if (entry.Index <= _start)
            return;
        var place = entry.Index - _start - 1;
        if (place > (ulong)_entries.Count)
        {
            End(string.Create(CultureInfo.InvariantCulture, $"the log's entries {Last + 1} to {entry.Index - 1} are missing, and what follows is not read"));
            return;
        }
        // A new leader replaces entries that were not committed.
        _entries.RemoveRange((int)place, _entries.Count - (int)place);
        _entries.Add(entry);
    }

    /// <summary>CRC-32C of the data, as a continuation of another one.</summary>
    internal static uint Checksum(uint before, ReadOnlySpan<byte> data)
    {
        var crc = ~before;
        for (; data.Length >= sizeof(ulong); data = data[sizeof(ulong)..])
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(data));
        foreach (var part in data)
            crc = BitOperations.Crc32C(crc, part);
        return ~crc;
    }
}
