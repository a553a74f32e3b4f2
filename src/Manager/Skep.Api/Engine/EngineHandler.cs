using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Skep.Api.Engine;

/// <summary>Connects HTTP clients to the engine's unix socket. Nothing is added, decoded or redirected on the way.</summary>
internal static class EngineHandler
{
    /// <summary>The host name has no meaning, because all connections go to the socket.</summary>
    public static readonly Uri BaseAddress = new("http://docker");

    /// <param name="connected">Called with the stream of each new connection.</param>
    public static SocketsHttpHandler Create(EngineAddress address, Action<NetworkStream>? connected = null) => new()
    {
        ConnectCallback = async (_, cancellationToken) =>
        {
            var stream = await address.ConnectAsync(cancellationToken);
            connected?.Invoke(stream);
            return stream;
        },
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        UseCookies = false,
        UseProxy = false,
        ActivityHeadersPropagator = DistributedContextPropagator.CreateNoOutputPropagator(),
        ConnectTimeout = TimeSpan.FromSeconds(10),
        PooledConnectionLifetime = Timeout.InfiniteTimeSpan,
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
    };

    /// <summary>Makes a URI that keeps the path and the query exactly as given, because escapes in names must not be normalised.</summary>
    /// <exception cref="ApiException">400: the text is not a path.</exception>
    public static Uri UriOf(string pathAndQuery)
    {
        var exact = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        if (pathAndQuery.StartsWith('/') && Uri.TryCreate("http://docker" + pathAndQuery, in exact, out var uri)) return uri;
        throw new ApiException(400, "the request path is malformed");
    }

    /// <summary>Whether no connection could be made, so that the request has not reached the engine.</summary>
    public static bool IsUnreachable(HttpRequestException e) =>
        e.HttpRequestError == HttpRequestError.ConnectionError || e.InnerException is SocketException { SocketErrorCode: not SocketError.ConnectionReset };
}
