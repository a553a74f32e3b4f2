using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace Skep.EdgeParity.Lab;

/// <summary>One end of an HTTP/1 connection. Unlike a real client or server, it corrects nothing.</summary>
public sealed class RawConnection(Stream stream, Socket? socket = null) : IDisposable
{
    private readonly StreamReader _reader = new(stream, Encoding.Latin1, detectEncodingFromByteOrderMarks: false, 1 << 16);

    public System.Security.Cryptography.X509Certificates.X509Certificate? Certificate => (stream as SslStream)?.RemoteCertificate;

    /// <param name="serverName">Null for no TLS; empty for TLS without SNI.</param>
    /// <param name="preamble">Sent before the TLS handshake.</param>
    public static async Task<RawConnection> ConnectAsync(int port, string? serverName = null, string from = "127.0.0.1", string preamble = "")
    {
        var client = new TcpClient(new IPEndPoint(IPAddress.Parse(from), 0)) { NoDelay = true };
        await client.ConnectAsync(IPAddress.Loopback, port);
        var plain = client.GetStream();
        await plain.WriteAsync(Encoding.Latin1.GetBytes(preamble));
        if (serverName is null)
            return new(plain, client.Client);
        var tls = new SslStream(plain, leaveInnerStreamOpen: false, static (_, certificate, _, _) => certificate is not null);
        await tls.AuthenticateAsClientAsync(serverName);
        return new(tls, client.Client);
    }

    public async Task WriteAsync(string text) => await stream.WriteAsync(Encoding.Latin1.GetBytes(text));

    /// <summary>Sends no more, and can still read.</summary>
    public async Task EndWritesAsync()
    {
        await ((stream as SslStream)?.ShutdownAsync() ?? Task.CompletedTask);
        socket!.Shutdown(SocketShutdown.Send);
    }

    /// <returns>Null at the end of the connection.</returns>
    public async Task<Message?> ReadHeadAsync() =>
        await _reader.ReadLineAsync() is { } line ? new(line, await ReadHeadersAsync()) : null;

    /// <param name="endsWithConnection">Whether a body without a length lasts until the connection ends.</param>
    public async Task<Message> ReadBodyAsync(Message head, bool endsWithConnection)
    {
        if (head["Transfer-Encoding"] == "chunked")
        {
            var body = new StringBuilder();
            while (int.Parse(await ReadLineAsync(), NumberStyles.HexNumber, CultureInfo.InvariantCulture) is > 0 and var size)
                body.Append((await ReadAsync(size + 2))[..^2]);
            return head with { Body = body.ToString(), Trailers = await ReadHeadersAsync() };
        }
        if (head["Content-Length"] is { } length)
            return head with { Body = await ReadAsync(int.Parse(length, CultureInfo.InvariantCulture)) };
        return endsWithConnection ? head with { Body = await _reader.ReadToEndAsync() } : head;
    }

    public async Task<string> ReadLineAsync() => await _reader.ReadLineAsync() ?? throw new EndOfStreamException();

    public void Dispose() => _reader.Dispose();

    private async Task<string> ReadAsync(int count)
    {
        var buffer = new char[count];
        return count == 0 || await _reader.ReadBlockAsync(buffer) == count ? new(buffer) : throw new EndOfStreamException();
    }

    private async Task<List<(string, string)>> ReadHeadersAsync()
    {
        var headers = new List<(string, string)>();
        while (await ReadLineAsync() is { Length: > 0 } line)
            headers.Add(Message.ParseHeader(line));
        return headers;
    }
}
