using System.Buffers;
using System.Diagnostics;

namespace Skep.Log.Wal;

/// <summary>
/// The segments of one log, oldest to newest. Only the newest is written. <see cref="Append"/> returns when the batch is durable. After a failed write or sync
/// nothing more is written, because it is unknown how much of it is on disk.
/// </summary>
internal sealed class WriteAheadLog : IDisposable
{
    private const int KeepBufferBytes = 4 << 20;

    private readonly IFileSystem _files;
    private readonly string _directory;
    private readonly CipherRing _ciphers;
    private readonly long _segmentBytes;
    private readonly ILogger _logger;
    private readonly List<Segment> _segments;
    private readonly IFile _markFile;
    private readonly byte[] _markBytes = new byte[SyncMark.Size];
    private ArrayBufferWriter<byte> _plain = new();
    private ArrayBufferWriter<byte> _frame = new();
    private long _length; // bytes in the newest segment
    private ulong _previous; // checksum of the last frame
    private ulong _lastFrameSequence; // the segment of the last frame, which holds the hard state; 0 if there is none
    private bool _markDirty;
    private Exception? _failure;

    /// <summary>Takes over the files that <see cref="WriteAheadLogOpener"/> has opened or created.</summary>
    internal WriteAheadLog(
        IFileSystem files, string directory, CipherRing ciphers, long segmentBytes, ILogger logger,
        List<Segment> segments, IFile markFile, long length, ulong previous, ulong lastFrameSequence)
    {
        _files = files;
        _directory = directory;
        _ciphers = ciphers;
        _segmentBytes = segmentBytes;
        _logger = logger;
        _segments = segments;
        _markFile = markFile;
        _length = length;
        _previous = previous;
        _lastFrameSequence = lastFrameSequence;
        TotalBytes = segments.Sum(s => s.File.Length);
        LogMetrics.WalBytes.Record(TotalBytes);
        WriteMark();
        MakeMarkDurable();
    }

    /// <summary>The size of all segments on disk, in bytes.</summary>
    public long TotalBytes { get; private set; }

    public int SegmentCount => _segments.Count;

    private Segment Newest => _segments[^1];

    /// <summary>True if every segment is sealed with this cipher.</summary>
    public bool IsSealedWith(IRecordCipher cipher) => _segments.TrueForAll(s => s.Cipher == cipher);

    /// <summary>Writes a batch as one frame and syncs it.</summary>
    /// <exception cref="IOException">It is unknown whether the batch is durable. This and every later call fail.</exception>
    public FrameLocation Append(LogBatch batch)
    {
        ThrowIfFailed();
        try
        {
            if (_length >= _segmentBytes || Newest.Cipher != _ciphers.Write)
                Roll();
            return AppendFrame(batch);
        }
        catch (Exception e)
        {
            _failure = e;
            throw;
        }
    }

    /// <summary>Reads an appended batch from disk.</summary>
    /// <exception cref="LogCorruptException">The batch is damaged.</exception>
    public LogBatch Read(FrameLocation location)
    {
        var segment = _segments.Find(s => s.Header.Sequence == location.Sequence)
            ?? throw new InvalidOperationException($"segment {location.Sequence} is deleted");
        if (!segment.TryRead(location.Offset, null, out _, out var payload, out var reason))
            throw new LogCorruptException(segment.File.Path, location.Offset, reason);
        return segment.Decode(payload, location.Offset);
    }

    /// <summary>
    /// Deletes the segments before <paramref name="sequence"/>, except the one that holds the hard state. The oldest goes first, so that a killed process leaves no gap.
    /// </summary>
    public void DeleteBefore(ulong sequence)
    {
        ThrowIfFailed();
        var end = Math.Min(sequence, _lastFrameSequence);
        var deleted = 0;
        while (_segments.Count > 1 && _segments[0].Header.Sequence < end)
        {
            var segment = _segments[0];
            TotalBytes -= segment.File.Length;
            segment.Dispose();
            _files.Delete(segment.File.Path);
            _segments.RemoveAt(0);
            deleted++;
        }
        if (deleted == 0)
            return;
        LogMetrics.WalBytes.Record(TotalBytes);
        _logger.SegmentsDeleted(deleted, _segments[0].Header.Sequence);
    }

    /// <summary>Makes deletions durable, so that no deleted segment returns after a power failure.</summary>
    public void MakeDeletionsDurable() => _files.SyncDirectory(_directory);

    /// <summary>Syncs the mark itself. Call this when the log is idle, and before it is closed.</summary>
    public void MakeMarkDurable()
    {
        ThrowIfFailed();
        if (!_markDirty)
            return;
        try
        {
            _markFile.Sync();
            _markDirty = false;
        }
        catch (Exception e)
        {
            _failure = e;
            throw;
        }
    }

    public void Dispose()
    {
        foreach (var segment in _segments)
            segment.Dispose();
        _markFile.Dispose();
    }

    private FrameLocation AppendFrame(LogBatch batch)
    {
        var place = Newest.PlaceAt(_length);
        Span<byte> context = stackalloc byte[FramePlace.ContextSize];
        place.WriteContext(context);
        _plain.ResetWrittenCount();
        batch.Encode(_plain);

        _frame.ResetWrittenCount();
        _frame.Write(stackalloc byte[FrameHeader.Size]);
        Newest.Cipher.Seal(_plain.WrittenSpan, context, _frame);
        var payloadLength = _frame.WrittenCount - FrameHeader.Size;
        if (payloadLength > FrameHeader.MaxPayloadBytes)
            throw new IOException($"a batch of {payloadLength} bytes is more than one write of the log takes ({FrameHeader.MaxPayloadBytes})");
        while (_frame.WrittenCount % FrameHeader.Alignment != 0)
            _frame.Write([(byte)0]);

        // ArrayBufferWriter returns written bytes as read-only, but the header can be filled in only now.
        var bytes = System.Runtime.InteropServices.MemoryMarshal.AsMemory(_frame.WrittenMemory).Span;
        var header = FrameHeader.Write(bytes, payloadLength, _previous, place);
        Newest.File.Write(_length, bytes);
        var started = Stopwatch.GetTimestamp();
        Newest.File.Sync();
        LogMetrics.FsyncSeconds.Record(Stopwatch.GetElapsedTime(started).TotalSeconds);

        var location = new FrameLocation(Newest.Header.Sequence, _length);
        _length += bytes.Length;
        _previous = header.Checksum;
        _lastFrameSequence = location.Sequence;
        TotalBytes += bytes.Length;
        WriteMark();
        LogMetrics.AppendedBytes.Add(bytes.Length);
        LogMetrics.WalBytes.Record(TotalBytes);
        if (_frame.Capacity > KeepBufferBytes)
            _frame = new ArrayBufferWriter<byte>();
        if (_plain.Capacity > KeepBufferBytes)
            _plain = new ArrayBufferWriter<byte>();
        return location;
    }

    // The header is durable before the first frame is written. So a file that is longer than a header once had an intact one.
    private void Roll()
    {
        var header = Newest.Header with
        {
            CipherScheme = _ciphers.Write.Scheme,
            CipherKeyId = _ciphers.Write.KeyId,
            Sequence = Newest.Header.Sequence + 1,
            Previous = _previous,
        };
        var file = WriteHeader(_files, _directory, header);
        _segments.Add(new Segment(file, header, _ciphers.Write));
        _length = SegmentHeader.Size;
        TotalBytes += SegmentHeader.Size;
    }

    internal static IFile WriteHeader(IFileSystem files, string directory, SegmentHeader header)
    {
        var file = files.Create(Path.Combine(directory, Segment.NameOf(header.Sequence)));
        try
        {
            file.Write(0, header.Encode());
            file.Sync();
            files.SyncDirectory(directory);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private void WriteMark()
    {
        new SyncMark(Newest.Header.LogId, Newest.Header.Sequence, _length, _previous).Encode(_markBytes);
        _markFile.Write(0, _markBytes);
        _markDirty = true;
    }

    private void ThrowIfFailed()
    {
        if (_failure is not null)
            throw new IOException($"the log stopped after a failure: {_failure.Message}", _failure);
    }
}
