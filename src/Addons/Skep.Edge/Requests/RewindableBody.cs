using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Skep.Edge.Requests;

/// <summary>A request body that keeps a copy while it is small, for a request that has not arrived and is sent again.</summary>
/// <param name="length">Null if it is not known.</param>
internal sealed class RewindableBody(Stream body, long? length) : SequentialStream(FileAccess.Read)
{
    private const int MaxLength = 64 << 10;

    private ArrayBufferWriter<byte>? _copy = length > MaxLength ? null : length > 0 ? new((int)length) : new();
    private long _read;
    private long _position;

    public override long Position { get => _position; set => throw new NotSupportedException(); }

    /// <summary>Replaces the body of a request.</summary>
    /// <returns>Null if the request has none.</returns>
    public static RewindableBody? Install(HttpContext http) =>
        http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true
            ? (RewindableBody)(http.Request.Body = new RewindableBody(http.Request.Body, http.Request.ContentLength))
            : null;

    /// <returns>False if more has been read than was kept.</returns>
    public bool TryRewind()
    {
        if (_read > 0 && _copy is null)
            return false;
        _position = 0;
        return true;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = (int)Math.Min(buffer.Length, _read - _position);
        if (_position < _read)
        {
            _copy!.WrittenMemory.Slice((int)_position, count).CopyTo(buffer);
        }
        else
        {
            count = await body.ReadAsync(buffer, cancellationToken);
            if ((_read += count) > MaxLength)
                _copy = null;
            if (count > 0)
                _copy?.Write(buffer.Span[..count]);
        }
        _position += count;
        return count;
    }
}
