using System.Net.Sockets;

namespace Skep.Api.Engine;

/// <summary>Where the local Docker Engine listens: on a unix socket, or nowhere if this host runs only skepd.</summary>
public sealed record EngineAddress
{
    /// <summary>Where the docker command looks for the engine. /var/run leads to /run.</summary>
    private static readonly string[] Usual = ["/var/run/docker.sock", "/run/docker.sock"];

    /// <summary>Where the engine's socket is when skepd answers at the usual path (packaging/skepd/docker-socket).</summary>
    private const string Aside = "/run/docker-engine.sock";

    /// <summary>No engine on this host.</summary>
    public static readonly EngineAddress None = new((string?)null);

    /// <summary>The engine of this host.</summary>
    public static readonly EngineAddress Default = new(Usual[0]);

    /// <summary>Absolute path of the engine's socket; null when there is no engine.</summary>
    public string? SocketPath { get; }

    private EngineAddress(string? socketPath) => SocketPath = socketPath;

    /// <summary>Reads "unix:///var/run/docker.sock" or "none".</summary>
    /// <exception cref="FormatException">The text is something else. The message says what is expected.</exception>
    public static EngineAddress Parse(string text)
    {
        if (text == "none") return None;
        const string scheme = "unix://";
        if (text.StartsWith(scheme, StringComparison.Ordinal) && text.Length > scheme.Length && text[scheme.Length] == '/')
            return new EngineAddress(text[scheme.Length..]);
        throw new FormatException($"invalid engine address '{text}': use unix:///path/to/docker.sock or none");
    }

    public override string ToString() => SocketPath is null ? "none" : "unix://" + SocketPath;

    /// <summary>Opens a new connection to the engine. The caller must dispose it.</summary>
    public async ValueTask<NetworkStream> ConnectAsync(CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            var path = SocketPath ?? throw new EngineUnavailableException(this);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(Usual.Contains(path) && File.Exists(Aside) ? Aside : path), cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
