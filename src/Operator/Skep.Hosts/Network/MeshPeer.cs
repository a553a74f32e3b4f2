using System.Net;

namespace Skep.Hosts.Network;

/// <summary>A host in the WireGuard mesh.</summary>
/// <param name="Host">Its ssh target.</param>
/// <param name="Key">Its public key.</param>
/// <param name="Address">Its address in the mesh.</param>
/// <param name="Endpoint">The address at which the others reach it outside the mesh.</param>
public sealed record MeshPeer(string Host, string Key, IPAddress Address, IPAddress Endpoint)
{
    /// <summary>Reads what <see cref="ToString"/> wrote. It comes from a host, and goes into the files of all others.</summary>
    /// <returns>Null if it is anything else.</returns>
    public static MeshPeer? Parse(string text) =>
        text.Trim().Split(' ') is [var host, var key, var address, var endpoint] && IsKey(key) && !host.Any(char.IsControl)
            && IPAddress.TryParse(address, out var inner) && IPAddress.TryParse(endpoint, out var outer)
            ? new(host, key, inner, outer)
            : null;

    public static bool IsKey(string text) => text is { Length: 44 } && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '+' or '/' or '=');

    public override string ToString() => $"{Host} {Key} {Address} {Endpoint}";
}
