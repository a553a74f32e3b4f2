using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Skep.Edge.Requests;

/// <summary>Upgrades a request that has a body, as that of docker exec does. Kestrel only upgrades those without one.</summary>
internal sealed class UpgradeAfterBody(HttpResponse response, PipeReader connection) : IHttpUpgradeFeature
{
    public bool IsUpgradableRequest => true;

    public static void Offer(HttpContext http)
    {
        var request = http.Request;
        if (request.Headers.Upgrade.Count > 0 && HttpProtocol.IsHttp11(request.Protocol)
            && ForwardedHeaders.ValuesOf(request.Headers.Connection).Contains("upgrade", StringComparer.OrdinalIgnoreCase)
            && http.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: false }
            && http.Features.Get<IConnectionTransportFeature>() is { Transport.Input: var input })
            http.Features.Set<IHttpUpgradeFeature>(new UpgradeAfterBody(http.Response, input));
    }

    /// <summary>After a 101, Kestrel sends the response body without framing, and reads no further request.</summary>
    public async Task<Stream> UpgradeAsync()
    {
        await response.Body.FlushAsync();
        return new Tunnel(connection.AsStream(leaveOpen: true), response.Body);
    }

    private sealed class Tunnel(Stream input, Stream output) : Stream
    {
        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            input.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            output.WriteAsync(buffer, cancellationToken);

        public override int Read(byte[] buffer, int offset, int count) => input.Read(buffer, offset, count);

        public override void Write(byte[] buffer, int offset, int count) => output.Write(buffer, offset, count);

        public override void Flush() => output.Flush();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
