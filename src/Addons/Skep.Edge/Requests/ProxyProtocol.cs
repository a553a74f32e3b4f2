using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Skep.Edge.Requests;

/// <summary>Reads the optional header of HAProxy's PROXY protocol, version 1 or 2, from connections of trusted proxies.</summary>
internal static class ProxyProtocol
{
    private const int MaxTextBytes = 107;
    private const int BinaryHeadBytes = 16;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private static ReadOnlySpan<byte> TextStart => "PROXY "u8;

    private static ReadOnlySpan<byte> BinaryStart => "\r\n\r\n\0\r\nQUIT\n"u8;

    public static ConnectionDelegate Accept(ConnectionDelegate next, Func<TrustedProxies> proxies) => async connection =>
    {
        // Once for all its requests: an address remembers its text.
        if (connection.RemoteEndPoint is IPEndPoint peer)
            connection.RemoteEndPoint = new IPEndPoint(TrustedProxies.Unmapped(peer.Address), peer.Port);
        if (!proxies().Trusts((connection.RemoteEndPoint as IPEndPoint)?.Address) || await ReadAsync(connection))
            await next(connection);
    };

    /// <param name="client">Null if the header names none, as for a health check.</param>
    /// <returns>The header's length; 0 if there is no header; null if more bytes are needed.</returns>
    /// <exception cref="FormatException">The header is invalid.</exception>
    internal static int? Parse(ReadOnlySpan<byte> bytes, out IPEndPoint? client)
    {
        client = null;
        return bytes.StartsWith(TextStart) ? ParseText(bytes, out client)
            : bytes.StartsWith(BinaryStart) ? ParseBinary(bytes, out client)
            : TextStart.StartsWith(bytes) || BinaryStart.StartsWith(bytes) ? null
            : 0;
    }

    private static async Task<bool> ReadAsync(ConnectionContext connection)
    {
        using var limit = new CancellationTokenSource(s_timeout);
        var input = connection.Transport.Input;
        try
        {
            while (true)
            {
                var read = await input.ReadAsync(limit.Token);
                if (Parse(read.Buffer.ToArray(), out var client) is { } length)
                {
                    input.AdvanceTo(read.Buffer.GetPosition(length));
                    connection.RemoteEndPoint = client ?? connection.RemoteEndPoint;
                    return true;
                }
                if (read.IsCompleted)
                    return false;
                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            }
        }
        catch (Exception e) when (e is FormatException or IOException or OperationCanceledException)
        {
            return false;
        }
    }

    private static int? ParseText(ReadOnlySpan<byte> bytes, out IPEndPoint? client)
    {
        client = null;
        var end = bytes[..Math.Min(bytes.Length, MaxTextBytes)].IndexOf("\r\n"u8);
        if (end < 0)
            return bytes.Length < MaxTextBytes ? null : throw new FormatException("the header is too long");
        client = Encoding.ASCII.GetString(bytes[..end]).Split(' ') switch
        {
            [_, "UNKNOWN", ..] => null,
            [_, "TCP4" or "TCP6", var source, _, var port, _] when ushort.TryParse(port, CultureInfo.InvariantCulture, out var number) =>
                new(IPAddress.Parse(source), number),
            _ => throw new FormatException("the header has no addresses"),
        };
        return end + 2;
    }

    private static int? ParseBinary(ReadOnlySpan<byte> bytes, out IPEndPoint? client)
    {
        const byte Local = 0x20, Proxy = 0x21;
        client = null;
        if (bytes.Length < BinaryHeadBytes || BinaryPrimitives.ReadUInt16BigEndian(bytes[14..]) is var length && bytes.Length < BinaryHeadBytes + length)
            return null;
        var addresses = bytes.Slice(BinaryHeadBytes, length);
        var size = (bytes[13] >> 4) switch { 1 => 4, 2 => 16, _ => 0 };
        if (bytes[12] is not (Local or Proxy) || (size > 0 && addresses.Length < (2 * size) + 4))
            throw new FormatException("the header has an unknown version or no addresses");
        if (bytes[12] == Proxy && size > 0)
            client = new(new IPAddress(addresses[..size]), BinaryPrimitives.ReadUInt16BigEndian(addresses[(2 * size)..]));
        return BinaryHeadBytes + length;
    }
}
