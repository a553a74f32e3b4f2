using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Xunit;

namespace Skep.UnitTests.Edge;

/// <summary>What the edge makes of requests, also of those that no honest client sends: the application gets just what the edge has understood.</summary>
public sealed partial class MalformedRequestsTests(RunningEdge edge) : IClassFixture<RunningEdge>
{
    private const string Host = $"Host: {RunningEdge.Name}\r\n";
    private const string Hidden = $"GET /hidden HTTP/1.1\r\n{Host}\r\n";

    [Theory]
    [InlineData("usual", $"GET /a?b=c HTTP/1.1\r\n{Host}\r\n", "200", "GET /a?b=c")]
    [InlineData("two in a row", $"GET /a HTTP/1.1\r\n{Host}\r\nGET /b HTTP/1.1\r\n{Host}\r\n", "200 200", "GET /a, GET /b")]
    [InlineData("a body in pieces", $"POST / HTTP/1.1\r\n{Host}Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n", "200", "POST / 3")]
    [InlineData("two lengths", $"POST / HTTP/1.1\r\n{Host}Content-Length: 5\r\nContent-Length: 0\r\n\r\nabcde{Hidden}", "400", "")]
    [InlineData("a length with a sign", $"POST / HTTP/1.1\r\n{Host}Content-Length: +5\r\n\r\nabcde{Hidden}", "400", "")]
    [InlineData("a length below zero", $"POST / HTTP/1.1\r\n{Host}Content-Length: -1\r\n\r\n{Hidden}", "400", "")]
    [InlineData("length and pieces", $"POST / HTTP/1.1\r\n{Host}Content-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n{Hidden}", "200", "POST /")]
    [InlineData("an unknown encoding", $"POST / HTTP/1.1\r\n{Host}Content-Length: 4\r\nTransfer-Encoding: xchunked\r\n\r\n0\r\n\r\n{Hidden}", "400", "")]
    [InlineData("pieces that are not last", $"POST / HTTP/1.1\r\n{Host}Transfer-Encoding: chunked, identity\r\n\r\n0\r\n\r\n{Hidden}", "400", "")]
    [InlineData("a piece with a sign", $"POST / HTTP/1.1\r\n{Host}Transfer-Encoding: chunked\r\n\r\n+3\r\nabc\r\n0\r\n\r\n", "400", "")]
    [InlineData("a piece with a line feed alone", $"POST / HTTP/1.1\r\n{Host}Transfer-Encoding: chunked\r\n\r\n3;\nxx\r\nabc\r\n0\r\n\r\n{Hidden}", "400", "")]
    [InlineData("a piece without end", $"POST / HTTP/1.1\r\n{Host}Transfer-Encoding: chunked\r\n\r\nfffffffffffffffff\r\nabc", "400", "")]
    [InlineData("a space before the colon", $"POST / HTTP/1.1\r\n{Host}Content-Length : 5\r\n\r\nabcde", "400", "")]
    [InlineData("a header in two lines", $"GET / HTTP/1.1\r\n{Host}X: a\r\n b\r\n\r\n", "400", "")]
    [InlineData("two hosts", $"GET / HTTP/1.1\r\n{Host}Host: other.test\r\n\r\n", "400", "")]
    [InlineData("no host", "GET / HTTP/1.1\r\n\r\n", "400", "")]
    [InlineData("another host in the address", $"GET http://other.test/ HTTP/1.1\r\n{Host}\r\n", "400", "")]
    [InlineData("an unknown host", "GET / HTTP/1.1\r\nHost: other.test\r\n\r\n", "404", "")]
    [InlineData("a change to HTTP/2", $"GET / HTTP/1.1\r\n{Host}Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABkAAQAAP__\r\n\r\n", "200", "GET /")]
    [InlineData("a way out of the folder", $"GET /a/../b HTTP/1.1\r\n{Host}\r\n", "200", "GET /b")]
    [InlineData("a hidden way out of the folder", $"GET /a/%2e%2e/b HTTP/1.1\r\n{Host}\r\n", "200", "GET /b")]
    [InlineData("a hidden slash", $"GET /a%2fb HTTP/1.1\r\n{Host}\r\n", "200", "GET /a%2fb")]
    [InlineData("a zero", $"GET /a%00b HTTP/1.1\r\n{Host}\r\n", "400", "")]
    [InlineData("no HTTP", "\u0016\u0003\u0001\r\n\r\n", "400", "")]
    public async Task The_application_gets_what_the_edge_has_understood(string what, string request, string statuses, string got)
    {
        var answers = await SendAsync(Encoding.Latin1.GetBytes(request));
        Assert.Equal($"{what}: {statuses} | {got}", $"{what}: {string.Join(' ', StatusLine().Matches(answers).Select(match => match.Groups[1].Value))} | {string.Join(", ", edge.TakeRequests())}");
    }

    [Theory]
    [InlineData(414, 1_050_000, 0, 0)]
    [InlineData(431, 1, 5_001, 10)]
    [InlineData(431, 1, 1, 1_050_000)]
    public async Task What_is_too_long_is_refused(int status, int path, int headers, int length)
    {
        var request = $"GET /{new string('a', path)} HTTP/1.1\r\n{Host}{string.Concat(Enumerable.Range(0, headers).Select(i => $"X{i}: {new string('a', length)}\r\n"))}\r\n";
        Assert.StartsWith($"HTTP/1.1 {status} ", await SendAsync(Encoding.ASCII.GetBytes(request)), StringComparison.Ordinal);
        Assert.Empty(edge.TakeRequests());
    }

    [Theory]
    [InlineData("X-Forwarded-For: 1.2.3.4")]
    [InlineData("x_forwarded_for: 1.2.3.4")]
    [InlineData("X_Forwarded-For: 1.2.3.4")]
    [InlineData("X-Forwarded-For: 1.2.3.4\r\nX-Forwarded-For: 5.6.7.8")]
    [InlineData("Forwarded: for=1.2.3.4\r\nX-Real-IP: 1.2.3.4\r\nX_Real_IP: 1.2.3.4")]
    [InlineData("Connection: close, X-Forwarded-For, X-Real-IP")]
    public async Task Nobody_says_who_he_is(string header)
    {
        var seen = await SendAsync(Encoding.ASCII.GetBytes($"GET / HTTP/1.1\r\n{Host}{header}\r\n\r\n"));
        Assert.Contains("X-Forwarded-For: 127.0.0.1", seen, StringComparison.Ordinal);
        Assert.Contains("X-Real-IP: 127.0.0.1", seen, StringComparison.Ordinal);
        Assert.DoesNotContain("1.2.3.4", seen, StringComparison.Ordinal);
        edge.TakeRequests();
    }

    [Fact]
    public async Task Grpc_is_passed_on_with_its_status()
    {
        using var client = Client();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"https://grpc.{RunningEdge.Name}:{edge.HttpsPort}/shop.Cart/Add") { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact, Content = new ByteArrayContent(new byte[5]) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        using var answer = await client.SendAsync(request);
        await answer.Content.ReadAsStringAsync();
        Assert.Equal("0", Assert.Single(answer.TrailingHeaders.GetValues("grpc-status")));
        Assert.Equal(["POST /shop.Cart/Add 5"], edge.TakeRequests());
    }

    private HttpClient Client() => new(new SocketsHttpHandler
    {
        ConnectCallback = async (context, cancellation) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, context.DnsEndPoint.Port, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        },
        SslOptions = new SslClientAuthenticationOptions { CertificateChainPolicy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, CustomTrustStore = { edge.Certificate }, RevocationMode = X509RevocationMode.NoCheck } },
    });

    /// <summary>Sends the bytes, and reads until the edge hangs up or says nothing more.</summary>
    private async Task<string> SendAsync(byte[] request)
    {
        using var client = await edge.ConnectAsync();
        var stream = client.GetStream();
        var answers = new StringBuilder();
        try
        {
            await stream.WriteAsync(request);
            var buffer = new byte[4096];
            for (int count; ;)
            {
                using var patience = new CancellationTokenSource(answers.Length == 0 ? TimeSpan.FromSeconds(30) : TimeSpan.FromMilliseconds(200));
                if ((count = await stream.ReadAsync(buffer, patience.Token)) == 0)
                    break;
                answers.Append(Encoding.Latin1.GetString(buffer, 0, count));
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // It has hung up, or waits for another request.
        }
        return answers.ToString();
    }

    [GeneratedRegex(@"^HTTP/1\.1 (\d+) ", RegexOptions.Multiline)]
    private static partial Regex StatusLine();
}
