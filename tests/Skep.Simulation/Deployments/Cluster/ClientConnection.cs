using System.Net;
using System.Text;
using Skep.Docker;

namespace Skep.Simulation.Deployments.Cluster;

/// <summary>Carries a client's HTTP requests to the API, with a delay in each direction.</summary>
/// <param name="send">Throws <see cref="HttpRequestException"/> for a broken connection.</param>
internal sealed class ClientConnection(SimulatedCluster cluster, Func<ApiRequest,
    Task<ApiResponse>> send) : HttpMessageHandler
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var target = request.RequestUri!.PathAndQuery;
        if (target.StartsWith("/v1.", StringComparison.Ordinal))
            target = target[target.IndexOf('/', 1)..];
        using var body = new StreamReader(request.Content?.ReadAsStream(CancellationToken.None) ?? Stream.Null);
        var call = new ApiRequest(request.Method.Method, target, body.ReadToEnd());
        var response = cluster.Inline.CallLoopAsync(() => ExchangeAsync(call, cancellationToken));
        // The handler above this one awaits the response, and HttpClient awaits that handler with ConfigureAwait(false).
        // So that handler must continue inline too. .NET restores the previous context when it returns.
        SynchronizationContext.SetSynchronizationContext(cluster.Inline);
        return response;
    }

    private async Task<HttpResponseMessage> ExchangeAsync(ApiRequest request, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        await cluster.Loop.Delay(cluster.Between(0.001, 0.03));
        var response = await send(request);
        await cluster.Loop.Delay(cluster.Between(0.001, 0.03));
        cancellation.ThrowIfCancellationRequested();
        return new((HttpStatusCode)response.Status)
        {
            Content = new StringContent(response.Body, Encoding.UTF8, "application/json"),
            Headers = { { "Api-Version", ApiVersionRange.OfSwarm.Max.ToString() } },
        };
    }
}
