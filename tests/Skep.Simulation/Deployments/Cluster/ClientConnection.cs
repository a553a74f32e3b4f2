using System.Net;
using System.Text;
using Skep.Docker;
using Skep.Work;

namespace Skep.Simulation.Deployments.Cluster;

/// <summary>Carries a client's HTTP requests to the API, with a delay in each direction.</summary>
/// <param name="send">Throws <see cref="HttpRequestException"/> for a broken connection.</param>
internal sealed class ClientConnection(SimulatedCluster cluster, Func<ApiRequest,
    Task<ApiResponse>> send) : HttpMessageHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var target = request.RequestUri!.PathAndQuery;
        if (target.StartsWith("/v1.", StringComparison.Ordinal))
            target = target[target.IndexOf('/', 1)..];
        var call = new ApiRequest(request.Method.Method, target,
            request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken))
        {
            Leases = request.Headers.TryGetValues(LeaseToken.Header, out var leases) ? leases.Single() : "",
        };
        cancellationToken.ThrowIfCancellationRequested();
        var response = await ExchangeAsync(call).OrCancelledAsync(cancellationToken);
        var answer = new HttpResponseMessage((HttpStatusCode)response.Status)
        {
            Content = new StringContent(response.Body, Encoding.UTF8, "application/json"),
            Headers = { { "Api-Version", ApiVersionRange.OfSwarm.Max.ToString() } },
        };
        foreach (var (name, value) in response.Headers)
            answer.Headers.Add(name, value);
        return answer;
    }

    /// <summary>A request that is on its way arrives, even if the client has given up.</summary>
    private async Task<ApiResponse> ExchangeAsync(ApiRequest request)
    {
        await cluster.Loop.Delay(cluster.Between(0.001, 0.03));
        var response = await send(request);
        await cluster.Loop.Delay(cluster.Between(0.001, 0.03));
        return response;
    }
}
