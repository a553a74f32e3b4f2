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
        return new TunnelStream(connection.AsStream(leaveOpen: true), response.Body);
    }
}
