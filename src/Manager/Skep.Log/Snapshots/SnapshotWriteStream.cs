using System.Buffers;

namespace Skep.Log.Snapshots;

/// <summary>Writes content as sealed blocks with checksums. <see cref="Complete"/> ends and syncs the file; without it the file is invalid.</summary>
internal sealed class SnapshotWriteStream : BlockWriteStream
{
    /// <summary>The file is synced after this many bytes, so that the log's next sync need not wait for a whole snapshot.</summary>
    private const long SyncBytes = 2 << 20;

    private readonly IFile _file;
    private readonly SnapshotHeader _header;
    private readonly IRecordCipher _cipher;
    private readonly CancellationToken _cancellation;
    private readonly ArrayBufferWriter<byte> _block = new();
    private long _offset;
    private long _synced;
    private long _number;
    private ulong _checksum;

    public SnapshotWriteStream(IFile file, SnapshotHeader header, IRecordCipher cipher, CancellationToken cancellation)
        : base(SnapshotBlock.ContentBytes)
    {
        _file = file;
        _header = header;
        _cipher = cipher;
        _cancellation = cancellation;
        _checksum = header.FileId;
        var bytes = header.Encode();
        file.Write(0, bytes);
        _offset = bytes.Length;
    }

    /// <summary>Bytes in the file.</summary>
    public long FileLength => _offset;

    public void Complete()
    {
        WriteRest();
        Span<byte> end = stackalloc byte[SnapshotBlock.HeaderSize];
        new SnapshotBlock(0, SnapshotBlock.EndChecksum(Length, _number, _checksum)).Write(end);
        _file.Write(_offset, end);
        _offset += end.Length;
        _file.Sync();
    }

    protected override void WriteBlock(ReadOnlySpan<byte> content)
    {
        _cancellation.ThrowIfCancellationRequested();
        Span<byte> context = stackalloc byte[FramePlace.ContextSize];
        SnapshotBlock.WriteContext(context, _header.FileId, _number);
        _block.ResetWrittenCount();
        _block.Write(stackalloc byte[SnapshotBlock.HeaderSize]);
        _cipher.Seal(content, context, _block);
        var bytes = System.Runtime.InteropServices.MemoryMarshal.AsMemory(_block.WrittenMemory).Span;
        _checksum = SnapshotBlock.ChecksumOf(bytes[SnapshotBlock.HeaderSize..], _number, _checksum);
        new SnapshotBlock(bytes.Length - SnapshotBlock.HeaderSize, _checksum).Write(bytes);
        _file.Write(_offset, bytes);
        _offset += bytes.Length;
        _number++;
        if (_offset - _synced < SyncBytes)
            return;
        _file.Sync();
        _synced = _offset;
    }
}
