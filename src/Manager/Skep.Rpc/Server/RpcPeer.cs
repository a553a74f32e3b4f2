using System.Net;
using System.Net.Sockets;
using Skep.Rpc.Polling;

namespace Skep.Rpc.Server;

/// <summary>The caller at the other end of a connection, as <see cref="AdmitPeer"/> has identified it.</summary>
/// <param name="transport">Carries the data, through TLS or unencrypted. The connection disposes it.</param>
/// <param name="nodeId">The node whose connections are counted together; null: those of the same address are.</param>
public class RpcPeer(IPEndPoint address, PolledStream bytes, Stream transport, CallerLimits limits, string? nodeId)
{
    private string? _name;

    public IPEndPoint Address { get; } = address;

    /// <summary>The address as gRPC writes it: ipv4:10.0.0.1:50000 or ipv6:[fd00::1]:50000.</summary>
    public string Name => _name ??= $"{(Address.AddressFamily == AddressFamily.InterNetwork ? "ipv4" : "ipv6")}:{Address}";

    /// <summary>The address at which a caller on this very host has reached it; null for callers on other hosts.</summary>
    public IPEndPoint? ReachedFromWithin { get; } = bytes.Socket.LocalEndPoint is IPEndPoint here && Plain(here.Address).Equals(Plain(address.Address)) ? new IPEndPoint(Plain(here.Address), here.Port) : null;

    /// <summary>See <see cref="PolledStream.HasUnread"/>.</summary>
    public bool HasUnread => bytes.HasUnread;

    /// <inheritdoc cref="TcpInfo.MinRoundTrip"/>
    public TimeSpan RoundTrip => TcpInfo.MinRoundTrip(bytes.Socket);

    internal PolledStream Bytes => bytes;

    internal Stream Transport { get; } = transport;

    /// <summary>How much the caller may use.</summary>
    public CallerLimits Limits => limits;

    /// <summary>Returns an IPv4 address in its own form, because a socket for both kinds shows it as one of IPv6.</summary>
    public static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    /// <summary>The node that the caller's certificate names; null if it has no valid one.</summary>
    public string? NodeId => nodeId;

    internal object Origin => nodeId ?? Crowd.OriginOf(Address.Address);
}
