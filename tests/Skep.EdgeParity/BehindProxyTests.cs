using System.Diagnostics;
using System.Net;
using Skep.Edge;
using Xunit;

namespace Skep.EdgeParity;

/// <summary>The edge behind a load balancer or CDN.</summary>
public sealed class BehindProxyTests
{
    private const string Client = "127.0.0.7";

    private static readonly Service s_secure = new("secure", "skep.ports=secure.test:PORT/https");

    [Fact]
    public async Task Headers_of_a_trusted_proxy_count_as_in_Traefik()
    {
        await using var cluster = new Cluster(
            Service.With("plain"), Service.With("scheme", "redirectscheme.scheme=https"),
            Service.With("depth", "ipallowlist.sourcerange=192.0.2.0/24", "ipallowlist.ipstrategy.depth=2"));
        await cluster.StartBothAsync();
        string[][] headers =
        [
            [],
            ["X-Forwarded-For: 192.0.2.1", "X-Real-IP: 192.0.2.1", "X-Forwarded-Proto: https"],
            ["X-Forwarded-For: 192.0.2.1, 2001:db8::1", "X-Real-IP: 2001:db8::1", "X-Forwarded-Host: outer.test", "X-Forwarded-Port: 8443"],
            ["X-Forwarded-For: 6.6.6.6", "X-Forwarded-For: 192.0.2.1", "X-Real-IP: 192.0.2.1", "Forwarded: for=192.0.2.1", "X-Forwarded-Prefix: /a"],
        ];
        await cluster.AssertSameAsync(
            from host in new[] { "plain.test", "scheme.test", "depth.test" } from some in headers select new Case("/", some) { Host = host },
            from: Cluster.Trusted);
    }

    [Theory]
    [InlineData("PROXY TCP4 192.0.2.1 192.0.2.2 1000 80\r\n", "192.0.2.1")]
    [InlineData("PROXY TCP6 2001:db8::1 2001:db8::2 1000 80\r\n", "2001:db8::1")]
    [InlineData("\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x10\xc0\0\x02\x01\xc0\0\x02\x02\x03\xe8\0\x50\x04\0\x01\0", "192.0.2.1")]
    [InlineData("\r\n\r\n\0\r\nQUIT\n\x20\0\0\0", Cluster.Trusted)]
    [InlineData("PROXY UNKNOWN\r\n", Cluster.Trusted)]
    [InlineData("PROXY TCP4 nonsense 192.0.2.2 1000 80\r\n", null)]
    [InlineData("\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x01\0", null)]
    public async Task The_PROXY_protocol_counts_only_from_a_trusted_address(string header, string? client)
    {
        await using var cluster = new Cluster(Service.With("plain"));
        await cluster.Edge.StartAsync();
        foreach (var protocol in new[] { Protocol.Http1, Protocol.Http1Tls })
            Assert.Equal(client, (await cluster.Edge.SendAsync(new(), protocol, Cluster.Trusted, header)).Served?["X-Real-IP"]);
        Assert.Null((await cluster.Edge.SendAsync(new(), Protocol.Http1, Client, header)).Served);
    }

    [Theory]
    [InlineData(Cluster.Trusted, "192.0.2.1", 200)]
    [InlineData(Cluster.Trusted, "192.0.2.1:5000", 200)]
    [InlineData(Cluster.Trusted, $"192.0.2.1, {Cluster.Trusted}", 200)]
    [InlineData(Cluster.Trusted, "192.0.2.1, 6.6.6.6", 403)]
    [InlineData(Cluster.Trusted, "192.0.2.1, unknown", 403)]
    [InlineData(Client, "192.0.2.1", 403)]
    public async Task An_allow_list_sees_the_last_untrusted_address(string peer, string forwardedFor, int status)
    {
        await using var cluster = new Cluster(Service.With("plain", "ipallowlist.sourcerange=192.0.2.0/24"));
        await cluster.Edge.StartAsync();
        Assert.Equal(status, (await cluster.Edge.SendAsync(new("/", $"X-Forwarded-For: {forwardedFor}"), from: peer)).Response.Status);
    }

    [Theory]
    [InlineData("127.0.0.0/8", 403)]
    [InlineData(Client, 200)]
    [InlineData("0.0.0.0/0", 200)]
    public async Task Clients_that_Docker_relays_are_in_no_private_range(string range, int status)
    {
        using var backend = new Backend();
        backend.Listen(IPAddress.Parse("127.0.0.2"));
        Service[] services = [Service.With("ready"), Service.With("plain", $"ipallowlist.sourcerange={range}")];
        await using var edge = new SkepEdge(backend, services) { Gateways = [IPAddress.Parse(Client)] };
        await edge.StartAsync();
        Assert.Equal(status, (await edge.SendAsync(new(), from: Client)).Response.Status);
    }

    [Theory]
    [InlineData("mode tcp", "", "HTTPS", Cluster.Trusted)]
    [InlineData("mode tcp", "", "HTTPS send-proxy-v2", Client)]
    [InlineData("mode http", "ssl crt PEM", "HTTP", Client)]
    [InlineData("mode http", "ssl crt PEM", "HTTPS ssl verify none", Client)]
    [InlineData("mode http", "ssl crt PEM", "HTTPS ssl verify none sni req.hdr(host)", Client)]
    [InlineData("mode http\noption httpchk", "ssl crt PEM", "HTTP check inter 10s fall 1", Client)]
    [InlineData($"mode http\noption httpchk GET {EdgeServer.HealthPath}", "ssl crt PEM", "HTTPS ssl verify none check inter 10s fall 1", Client)]
    public async Task HAProxy_works_in_its_usual_setups(string defaults, string bind, string server, string client)
    {
        var programs = await TestPrograms.FetchDebianAsync("haproxy", "liblua5.3-0", "libopentracing-c-wrapper0", "libopentracing1");
        await using var cluster = new Cluster(s_secure);
        await cluster.Edge.StartAsync();
        var (folder, port) = (Directory.CreateTempSubdirectory("skep-haproxy-"), TestPort.Take());
        await File.WriteAllTextAsync($"{folder}/pem", TestCertificate.Pem("secure.test"), TestContext.Current.CancellationToken);
        var headers = defaults == "mode tcp" ? "" : "option forwardfor\nhttp-request set-header X-Forwarded-Proto https";
        await File.WriteAllTextAsync($"{folder}/cfg", $"""
            listen edge
            {defaults}
            timeout connect 10s
            timeout client 30s
            timeout server 30s
            bind 127.0.0.1:{port} {bind.Replace("PEM", $"{folder}/pem", StringComparison.Ordinal)}
            {headers}
            server edge 127.0.0.1:{(server.Split(' ')[0] == "HTTP" ? cluster.Edge.HttpPort : cluster.Edge.HttpsPort)} {string.Join(' ', server.Split(' ')[1..])} source {Cluster.Trusted}

            """, TestContext.Current.CancellationToken);
        var libraries = programs.SelectMany(root => Directory.GetFiles(root, "*.so*", SearchOption.AllDirectories)).Select(Path.GetDirectoryName);
        using var haproxy = Process.Start(new ProcessStartInfo($"{programs[0]}/usr/sbin/haproxy", ["-q", "-db", "-f", $"{folder}/cfg"])
        {
            Environment = { ["LD_LIBRARY_PATH"] = string.Join(':', libraries.Distinct()) },
        })!;
        try
        {
            await Eventually.TrueAsync(() => File.ReadAllText("/proc/net/tcp").Contains($"0100007F:{port:X4} 00000000:0000 0A", StringComparison.Ordinal));
            // Time for a health check to mark the server down.
            await Task.Delay(500, TestContext.Current.CancellationToken);
            var script = cluster.Backend.Expect(new Case().RespondAsync);
            using var connection = await RawConnection.ConnectAsync(port, "secure.test", Client);
            await connection.WriteAsync($"GET / HTTP/1.1\r\nHost: secure.test\r\n{Backend.IdHeader}: {script.Id}\r\n\r\n");

            Assert.Equal(200, (await connection.ReadHeadAsync())?.Status);
            var request = Assert.Single(script.Seen).Request;
            Assert.Equal((client, "https"), (request["X-Real-IP"], request["X-Forwarded-Proto"]));
        }
        finally
        {
            haproxy.Kill();
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_challenge_is_answered_behind_a_redirect_to_HTTPS()
    {
        await using var cluster = new Cluster(s_secure);
        cluster.Edge.Answers["/proof/token"] = "token.key";
        await cluster.Edge.StartAsync();
        foreach (var protocol in Enum.GetValues<Protocol>())
            Assert.Equal("token.key", (await cluster.Edge.SendAsync(new("/.well-known/acme-challenge/token") { Host = "secure.test" }, protocol)).Response.Body);
    }

    [Theory]
    [InlineData("xn--mller-kva.test", null, "CN=xn--mller-kva.test")]
    [InlineData("unknown.test", null, "CN=Skep default certificate")]
    [InlineData("", "xn--mller-kva.test", "CN=xn--mller-kva.test")]
    public async Task Every_handshake_gets_a_certificate(string serverName, string? chosen, string subject)
    {
        await using var cluster = new Cluster(new Service("web", "skep.ports=Müller.test:PORT"));
        var edge = cluster.Edge;
        edge.News = edge.News with { Certificates = [TestCertificate.Sealed("xn--mller-kva.test", edge.Key)], Settings = new() { DefaultCertificate = chosen } };
        await edge.StartAsync();

        using var connection = await RawConnection.ConnectAsync(edge.HttpsPort, serverName);
        await connection.WriteAsync("GET / HTTP/1.1\r\nHost: xn--mller-kva.test\r\n\r\n");

        Assert.Equal((subject, 204), (connection.Certificate?.Subject, (await connection.ReadHeadAsync())?.Status));
    }
}
