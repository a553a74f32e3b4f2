using Microsoft.Win32.SafeHandles;

namespace Skep.Images;

/// <summary>Reads a part of a file. Several parts of one file are read side by side.</summary>
internal sealed class FilePart(SafeFileHandle file, long from, long size) : SequentialStream(FileAccess.Read)
{
    private long _position;

    public override long Length => size;

    public override long Position
    {
        get => _position;
        set => throw new NotSupportedException();
    }

    public override int Read(Span<byte> buffer)
    {
        var read = RandomAccess.Read(file, buffer[..(int)Math.Min(buffer.Length, size - _position)], from + _position);
        _position += read;
        return read;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));
}
