using System.Globalization;
using System.Net;

namespace Skep.Api.Hosting;

/// <summary>An address on which the API is served: one -H option.</summary>
public abstract record ListenAddress
{
    /// <summary>Docker's ports without and with TLS.</summary>
    private const int ClearPort = 2375, TlsPort = 2376;

    private ListenAddress()
    {
    }

    /// <param name="Path">Absolute path of the socket file, at most 107 bytes (the kernel's limit).</param>
    public sealed record Unix(string Path) : ListenAddress
    {
        /// <summary>What those may do who come by it.</summary>
        public Permit Permit { get; init; } = Permit.All;

        /// <summary>The Unix group that may use it; null for the usual one.</summary>
        public string? Group { get; init; }

        public override string ToString() => "unix://" + Path;
    }

    /// <param name="Address">The local address; 0.0.0.0 or :: means all.</param>
    /// <param name="Port">The port; 0 lets the kernel choose one.</param>
    public sealed record Tcp(IPAddress Address, int Port) : ListenAddress
    {
        /// <summary>Whether only processes on this host can reach the address.</summary>
        public bool IsLoopback => IPAddress.IsLoopback(Address);

        public override string ToString() => "tcp://" + new IPEndPoint(Address, Port);
    }

    /// <summary>
    /// Reads an address such as "unix:///run/skep.sock", "tcp://10.0.0.1:2376", "tcp://[::1]:2376" or "tcp://localhost". As with dockerd, the default host is
    /// 127.0.0.1, and the default port is 2376 with TLS and 2375 without.
    /// </summary>
    /// <exception cref="FormatException">The text is not an address. The message says what is wrong.</exception>
    public static ListenAddress Parse(string text, bool tls)
    {
        var scheme = text.IndexOf("://", StringComparison.Ordinal);
        var kind = scheme < 0 ? "" : text[..scheme];
        var rest = scheme < 0 ? text : text[(scheme + 3)..];
        return kind switch
        {
            "unix" => ParseUnix(text, rest),
            "tcp" => ParseTcp(text, rest, tls),
            _ => throw Bad(text, $"unsupported proto '{kind}', use unix:///path or tcp://address:port"),
        };
    }

    /// <param name="rest">A path, and perhaps ?namespace=team-a&amp;role=viewer&amp;group=staff.</param>
    private static Unix ParseUnix(string text, string rest)
    {
        var path = rest.Split('?')[0];
        var settings = new Dictionary<string, string>();
        foreach (var setting in rest == path ? [] : rest[(path.Length + 1)..].Split('&'))
        {
            if (setting.Split('=') is not [("namespace" or "role" or "group") and var name, var value] || !settings.TryAdd(name, value))
                throw Bad(text, "a socket may have namespace, role and group, as in unix:///run/team-a.sock?namespace=team-a&role=viewer&group=staff");
        }
        if (!path.StartsWith('/')) throw Bad(text, "the socket's path must be absolute, such as unix:///run/skep.sock");
        if (System.Text.Encoding.UTF8.GetByteCount(path) > 107) throw Bad(text, "the path of a socket may hold at most 107 bytes");
        return new Unix(path) { Permit = Permit.Of(settings.GetValueOrDefault("role"), settings.GetValueOrDefault("namespace")), Group = settings.GetValueOrDefault("group") };
    }

    private static Tcp ParseTcp(string text, string rest, bool tls)
    {
        if (rest.Contains('/')) throw Bad(text, "should not contain a path element");
        var host = rest;
        var port = tls ? TlsPort : ClearPort;
        var colon = rest.LastIndexOf(':');
        if (colon >= 0 && !rest.EndsWith(']'))
        {
            host = rest[..colon];
            if (!int.TryParse(rest[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out port) || port > 65535)
                throw Bad(text, $"invalid port ':{rest[(colon + 1)..]}'");
        }
        if (host is "" or "localhost") return new Tcp(IPAddress.Loopback, port);
        var bare = host.StartsWith('[') && host.EndsWith(']') ? host[1..^1] : host;
        if (!IPAddress.TryParse(bare, out var address) || (bare.Contains(':') != (bare.Length != host.Length)))
            throw Bad(text, "use an IP address of this host (IPv6 in brackets)");
        return new Tcp(address, port);
    }

    private static FormatException Bad(string text, string why) => new($"invalid bind address ({text}): {why}");
}
