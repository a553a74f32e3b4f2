using System.Net;
using System.Net.Sockets;
using System.Text;
using Skep.Edge;
using Skep.Edge.Certificates;
using Xunit;

namespace Skep.UnitTests.Edge;

public sealed class EdgeGuardTests(RunningEdge edge) : IClassFixture<RunningEdge>
{
    private const string Host = $"Host: {RunningEdge.Name}\r\n";

    [Fact]
    public async Task Only_the_controller_may_probe_a_route()
    {
        Task<string?> ProbeAsync(string token) => edge.Server.Checks.ProbeAsync(token, "web", edge.ApplicationPort, CancellationToken.None);

        Assert.Equal("", await ProbeAsync(edge.ProbeToken));
        Assert.Null(await ProbeAsync(""));
        Assert.Null(await ProbeAsync(ProbeToken.Of(SealedCertificate.NewKey())));
    }

    [Fact]
    public async Task When_memory_is_short_an_unfinished_head_is_dropped_and_an_upload_goes_on()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        edge.Server.MaxHeapBytes = long.MaxValue;
        using var upload = await edge.ConnectAsync();
        using var reader = new StreamReader(upload.GetStream());
        await SendAsync(upload, $"POST / HTTP/1.1\r\n{Host}Expect: 100-continue\r\nContent-Length: 1\r\n\r\n");
        Assert.Equal("HTTP/1.1 100 Continue", await reader.ReadLineAsync(limit.Token));
        await reader.ReadLineAsync(limit.Token);
        using var unfinished = await edge.ConnectAsync();
        await SendAsync(unfinished, $"GET / HTTP/1.1\r\n{Host}Cookie: {new string('a', 500_000)}");

        edge.Server.MaxHeapBytes = 0;

        await Assert.ThrowsAsync<IOException>(async () => await unfinished.GetStream().ReadExactlyAsync(new byte[1], limit.Token));
        await SendAsync(upload, "a");
        Assert.Equal("HTTP/1.1 200 OK", await reader.ReadLineAsync(limit.Token));
    }

    [Fact]
    public async Task When_memory_is_very_short_an_open_request_does_not_protect_an_HTTP2_connection()
    {
        edge.Server.MaxHeapBytes = long.MaxValue;
        using var client = new HttpClient(new SocketsHttpHandler
        {
            SslOptions = { RemoteCertificateValidationCallback = (_, certificate, _, _) => edge.Certificate.Equals(certificate) },
        });
        using var body = new EndlessContent();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"https://127.0.0.1:{edge.HttpsPort}/")
        {
            Version = HttpVersion.Version20,
            Headers = { Host = $"secure.{RunningEdge.Name}", ExpectContinue = true },
            Content = body,
        };
        var response = client.SendAsync(request);
        await body.Started.WaitAsync(TimeSpan.FromSeconds(30));

        edge.Server.MaxHeapBytes = 0;

        // The client sees the closed connection, or first the cancellation of its body that follows from that.
        var failure = await Record.ExceptionAsync(() => response.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.True(failure is HttpRequestException or TaskCanceledException, $"{failure}");
    }

    private static async Task SendAsync(TcpClient client, string text) => await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(text));

    private sealed class EndlessContent : HttpContent
    {
        private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Started => _started.Task;

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            _started.SetResult();
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 1;
            return true;
        }
    }
}
