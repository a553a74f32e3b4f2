using Microsoft.AspNetCore.Http;

namespace Skep.Edge.Requests;

/// <summary>
/// A request body of unknown length that fails with 413 beyond a limit. Kestrel's own limit closes the connection while the
/// client still sends, so the client may see a reset instead of the answer. After this failure, Kestrel drains the rest.
/// </summary>
internal sealed class LimitedBody(Stream body, long limit) : SequentialStream(FileAccess.Read)
{
    private long _length;

    public override long Position { get => _length; set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await body.ReadAsync(buffer, cancellationToken);
        return (_length += read) <= limit
            ? read
            : throw new BadHttpRequestException($"The request body exceeds {limit} bytes.", StatusCodes.Status413PayloadTooLarge);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
