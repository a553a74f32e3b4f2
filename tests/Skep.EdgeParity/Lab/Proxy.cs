using System.Net;
using System.Net.Sockets;

namespace Skep.EdgeParity.Lab;

public enum Protocol
{
    Http1,
    Http1Tls,
    Http2Tls,
}

/// <summary>A running reverse proxy, and its clients.</summary>
public abstract class Proxy(Backend backend) : IAsyncDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    private readonly Dictionary<string, HttpMessageInvoker> _clients = [];

    public int HttpPort { get; } = TestPort.Take();

    public int HttpsPort { get; } = TestPort.Take();

    public Backend Backend => backend;

    /// <returns>A response with status 0 if the connection broke.</returns>
    public async Task<Outcome> SendAsync(Case sent, Protocol protocol = Protocol.Http1, string from = "127.0.0.1", string preamble = "")
    {
        var script = backend.Expect(sent.RespondAsync);
        // Go would add an Accept-Encoding.
        string[] encoding = sent.Headers.Any(header => header.StartsWith("Accept-Encoding", StringComparison.Ordinal)) ? [] : ["Accept-Encoding: identity"];
        sent = sent with { Headers = [$"{Backend.IdHeader}: {script.Id}", .. encoding, .. sent.Headers] };
        Message response;
        try
        {
            var sending = protocol == Protocol.Http2Tls ? SendHttp2Async(sent, from) : SendHttp1Async(sent, protocol, from, preamble);
            response = await sending.WaitAsync(s_timeout);
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            response = new($"broken 0 {e.Message}", []);
        }
        return new(response, [.. script.Seen.Select(seen => seen.Request)]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients.Values)
            client.Dispose();
        await StopAsync();
        GC.SuppressFinalize(this);
    }

    protected abstract Task StopAsync();

    /// <summary>Waits until the service "ready" is routed.</summary>
    protected Task AwaitRoutesAsync() => Eventually.SeeAsync("the routes", 30, async () =>
    {
        try
        {
            return (await SendAsync(new() { Host = "ready.test" })).Response.Status;
        }
        catch (SocketException)
        {
            return 0;
        }
    }, status => status is not (0 or 404));

    private async Task<Message> SendHttp1Async(Case sent, Protocol protocol, string from, string preamble)
    {
        using var wire = protocol == Protocol.Http1
            ? await RawConnection.ConnectAsync(HttpPort, null, from, preamble)
            : await RawConnection.ConnectAsync(HttpsPort, sent.Host.Split(':')[0].TrimEnd('.'), from, preamble);
        string[] host = sent.Host.Length > 0 ? [$"Host: {sent.Host}"] : [];
        string[] framing = sent.Body is null ? [] : [sent.IsChunked ? "Transfer-Encoding: chunked" : $"Content-Length: {sent.Body.Length}"];
        var body = sent.IsChunked ? $"{sent.Body!.Length:x}\r\n{sent.Body}\r\n0\r\n\r\n" : sent.Body;
        string[] lines = [$"{sent.Method} {sent.Target} {sent.Version}", .. host, .. sent.Headers, .. framing];
        var writing = wire.WriteAsync($"{string.Join("\r\n", lines)}\r\n\r\n{body}");
        Message head;
        do
            head = await wire.ReadHeadAsync() ?? throw new EndOfStreamException();
        while (head.Status is 100 or 103);
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (head.Status != 101)
            return sent.Method == "HEAD" || head.Status is 204 or 304 ? head : await wire.ReadBodyAsync(head, endsWithConnection: true);
        await wire.WriteAsync("there and\n");
        return head with { Body = await wire.ReadLineAsync() };
    }

    private async Task<Message> SendHttp2Async(Case sent, string from)
    {
        var raw = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        using var request = new HttpRequestMessage(new(sent.Method), new Uri($"https://any.test{sent.Target}", raw))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = sent.Body is null ? null : new ByteArrayContent(Encoding.Latin1.GetBytes(sent.Body)),
        };
        request.Headers.TryAddWithoutValidation("Host", sent.Host);
        if (sent.IsChunked)
            request.Content!.Headers.ContentLength = null;
        foreach (var (name, value) in sent.Headers.Select(Message.ParseHeader))
        {
            if (!request.Headers.TryAddWithoutValidation(name, value))
                request.Content?.Headers.TryAddWithoutValidation(name, value);
        }
        using var response = await ClientFrom(from).SendAsync(request, CancellationToken.None);
        var headers = Flatten(response.Headers).Concat(Flatten(response.Content.Headers)).ToList();
        var body = Encoding.Latin1.GetString(await response.Content.ReadAsByteArrayAsync());
        return new($"HTTP/2 {(int)response.StatusCode}", headers) { Body = body, Trailers = [.. Flatten(response.TrailingHeaders)] };

        static IEnumerable<(string, string)> Flatten(System.Net.Http.Headers.HttpHeaders headers) =>
            headers.NonValidated.SelectMany(header => header.Value, (header, value) => (header.Key, value));
    }

    /// <summary>A client that takes every hostname for this proxy.</summary>
    public HttpMessageInvoker ClientFrom(string address)
    {
        var handler = new SocketsHttpHandler
        {
            UseCookies = false,
            UseProxy = false,
            AllowAutoRedirect = false,
#pragma warning disable CA2262 // 2 MiB is meant.
            MaxResponseHeadersLength = 2048,
#pragma warning restore CA2262
            RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1,
            ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1,
            SslOptions = { RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null },
            ConnectCallback = async (_, cancellation) =>
            {
                var client = new TcpClient(new IPEndPoint(IPAddress.Parse(address), 0)) { NoDelay = true };
                await client.ConnectAsync(IPAddress.Loopback, HttpsPort, cancellation);
                return client.GetStream();
            },
        };
        lock (_clients)
            return _clients.TryGetValue(address, out var known) ? known : _clients[address] = new(handler);
    }
}
