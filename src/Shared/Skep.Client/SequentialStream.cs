namespace Skep.Client;

/// <summary>A stream that cannot seek, and has no buffer. A subclass overrides the reads and writes that it supports.</summary>
public abstract class SequentialStream(FileAccess access) : Stream
{
    public override bool CanRead => access != FileAccess.Write;

    public override bool CanWrite => access != FileAccess.Read;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Flush()
    {
    }
}
