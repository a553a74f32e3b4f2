namespace Skep.Volumes.Importing;

/// <summary>Lets a thread of its own use a connection that is only asynchronous. It leaves the connection open.</summary>
internal sealed class BlockingStream(Stream connection) : SequentialStream(FileAccess.ReadWrite)
{
    public override int Read(byte[] buffer, int offset, int count) =>
        connection.ReadAsync(buffer, offset, count).GetAwaiter().GetResult();

    public override void Write(byte[] buffer, int offset, int count) =>
        connection.WriteAsync(buffer, offset, count).GetAwaiter().GetResult();

    public override void Flush() => connection.FlushAsync().GetAwaiter().GetResult();
}
