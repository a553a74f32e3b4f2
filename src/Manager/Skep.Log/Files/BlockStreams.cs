namespace Skep.Log.Files;

/// <summary>Cuts what is written into blocks of one size. Only the last one may be shorter.</summary>
public abstract class BlockWriteStream(int blockBytes) : Stream
{
    private readonly byte[] _block = new byte[blockBytes];
    private int _filled;
    private long _written;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => _written + _filled;

    public override long Position { get => Length; set => throw new NotSupportedException(); }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            var take = Math.Min(buffer.Length, _block.Length - _filled);
            buffer[..take].CopyTo(_block.AsSpan(_filled));
            _filled += take;
            buffer = buffer[take..];
            if (_filled == _block.Length)
                WriteRest();
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush()
    {
        // Only whole blocks are written before the end.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected abstract void WriteBlock(ReadOnlySpan<byte> content);

    /// <summary>Writes what does not fill a block.</summary>
    protected void WriteRest()
    {
        if (_filled == 0)
            return;
        WriteBlock(_block.AsSpan(0, _filled));
        _written += _filled;
        _filled = 0;
    }
}

/// <summary>Reads content that lies in blocks, each of which is checked before any byte of it is returned.</summary>
public abstract class BlockReadStream : Stream
{
    private ReadOnlyMemory<byte> _block;
    private long _position;
    private bool _ended;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => _position; set => throw new NotSupportedException(); }

    public override int Read(Span<byte> buffer)
    {
        if (buffer.IsEmpty)
            return 0;
        if (_block.IsEmpty && !_ended)
        {
            var next = ReadBlock();
            (_block, _ended) = (next ?? default, next is null);
        }
        var take = Math.Min(buffer.Length, _block.Length);
        _block.Span[..take].CopyTo(buffer);
        _block = _block[take..];
        _position += take;
        return take;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Flush()
    {
        // Nothing is written.
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <returns>The content of the next block; null at the end.</returns>
    protected abstract ReadOnlyMemory<byte>? ReadBlock();
}
