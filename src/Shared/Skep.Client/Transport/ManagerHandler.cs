using System.Net;
using System.Net.Sockets;
using Skep.Docker;

namespace Skep.Client.Transport;

/// <summary>The connections to one manager.</summary>
/// <remarks>
/// While skepd is down, its engine answers on the same socket. To most requests it says that it is no manager. But it has a
/// version and networks of its own, and no /skep routes, so it would pass for a stock manager of an empty cluster.
/// </remarks>
internal sealed class ManagerHandler(Uri address, HttpMessageHandler connections) : DelegatingHandler(connections)
{
    /// <summary>Stands in requests whose way is not known by a name.</summary>
    public static readonly Uri Local = new("http://docker");

    private bool _isStock;

    public Uri Address => address;

    /// <summary>Whether it has ever answered as a manager. Until then a failure more likely means a wrong address than an outage.</summary>
    public bool HasBeenManager { get; private set; }

    /// <exception cref="CommandException">The address has an unknown form.</exception>
    public static ManagerHandler To(DockerEndpoint endpoint, Ssh? ssh)
    {
        var (address, tls) = endpoint;
        var parts = address.Split("://", 2);
        switch (parts[0])
        {
            case "unix" when parts.Length == 2:
                return Over(cancellation => SocketStream.OpenAsync(new UnixDomainSocketEndPoint(parts[1]), cancellation));
            case "tcp" when Uri.TryCreate($"{(tls is null ? "http" : "https")}://{parts[1]}", UriKind.Absolute, out var uri):
                var tcp = tls is null ? new SocketsHttpHandler() : DockerTls.Handler(tls, endpoint.TrustsAnybody);
                tcp.ConnectCallback = (context, cancellation) => SocketStream.OpenWithKeepAliveAsync(context.DnsEndPoint, cancellation);
                return new(uri, tcp);
            case "ssh" when parts.Length == 2:
                var path = parts[1].IndexOf('/', StringComparison.Ordinal);
                var target = SshTarget.Parse(path < 0 ? parts[1] : parts[1][..path]);
                return Over(_ => ValueTask.FromResult(path < 0 ? ssh!.OpenDocker(target) : ssh!.OpenSocket(target, parts[1][path..])));
            default:
                throw new CommandException(
                    $"invalid Docker host '{address}': use unix://PATH, tcp://HOST:PORT or ssh://USER@HOST with -H or "
                    + "DOCKER_HOST");
        }
    }

    public static ManagerHandler Over(Func<CancellationToken, ValueTask<Stream>> connect, int maxConnections = int.MaxValue) => new(Local,
        new SocketsHttpHandler { ConnectCallback = (_, cancellation) => connect(cancellation), MaxConnectionsPerServer = maxConnections });

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        request.RequestUri = new Uri(address, request.RequestUri!.PathAndQuery);
        var route = request.RequestUri.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries)
            .FirstOrDefault(part => !part.StartsWith("v1.", StringComparison.Ordinal));
        var answer = await base.SendAsync(request, cancellationToken);
        Learn(route, answer);
        if (route == "skep" && await IsForStockManagerAsync(answer, cancellationToken))
        {
            answer.Content.Dispose();
            (answer.StatusCode, answer.Content) = (HttpStatusCode.NotFound, new StringContent("""{"message":"page not found"}"""));
        }
        if (!HasBeenManager || _isStock || IsFromSkepd(answer) || route is not ("version" or "info" or "networks" or "skep"))
            return answer;

        using var question = new HttpRequestMessage(HttpMethod.Get, new Uri(address, "/swarm"));
        var swarm = await base.SendAsync(question, cancellationToken);
        Learn("swarm", swarm);
        var isDown = swarm.StatusCode == HttpStatusCode.ServiceUnavailable && !IsFromSkepd(swarm);
        (isDown ? answer : swarm).Dispose();
        return isDown ? swarm : answer;
    }

    private static bool IsFromSkepd(HttpResponseMessage answer) => answer.Headers.Server.Any(server => server.Product?.Name == "Skep");

    /// <summary>A skepd in front of a stock manager says that it is no manager, which is no outage.</summary>
    private async Task<bool> IsForStockManagerAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        if (answer.StatusCode != HttpStatusCode.ServiceUnavailable || !IsFromSkepd(answer)
            || new DockerException(503, await answer.Content.ReadAsStringAsync(cancellation)).Error != DockerError.NotManager)
            return false;
        using var question = new HttpRequestMessage(HttpMethod.Get, new Uri(address, "/version"));
        using var version = await base.SendAsync(question, cancellation);
        return ApiConnection.Parse<Types.SystemVersion>(await version.Content.ReadAsStringAsync(cancellation))
            ?.Skepd()?.IsManagedByEngine() == true;
    }

    private void Learn(string? route, HttpResponseMessage answer)
    {
        if (answer.IsSuccessStatusCode && route is "swarm" or "nodes" or "services" or "tasks" or "configs" or "secrets")
            (HasBeenManager, _isStock) = (true, !IsFromSkepd(answer));
        else if (answer.Headers.TryGetValues(PingHeaders.Swarm, out var role) && role.Contains(PingHeaders.Manager))
            HasBeenManager = true;
    }
}
