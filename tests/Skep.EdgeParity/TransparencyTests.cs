using Xunit;

namespace Skep.EdgeParity;

/// <summary>A route without middlewares: client and backend see the same as with Traefik.</summary>
public sealed class TransparencyTests : IAsyncLifetime
{
    private static readonly string[] s_targets =
    [
        "/", "/a", "/a/", "/a/b.txt", "/a%20b", "/a+b", "/a%2Bb", "/a%40b%3Ac%2Cd%3Be%3Df", "/a@b:c,d;e=f", "/%E4", "/%C3%A4", "/%c3%a4",
        "/%F0%9F%90%9D", "/%FF%FE", "/a%2Fb", "/a%2fb", "/a%252Fb", "/a%2Fb/c%252Fd", "/5%25", "/%2520", "/a%3Fb", "/a%23b", "/a%5Cb",
        "/a%0Ab", "/a%09b", "/%61", "/a%7Eb", "/~ann", "/!$&'()*", "/[a]", "/a%5Bb%5D", "/a|b", "/a^b", "/{a}", "/a\"b", "/a\\b", "/@scope%2fname",
        "//", "//a", "/a//b", "/a//", "/.a", "/a.", "/...", "/a..b", "/a/..b", "/a/..%2Fb", "/.well-known/x", "/;a", "/a;jsessionid=1",
        "/?", "/?a", "/?a=", "/?=", "/?a=b&a=c", "/?b=1&a=2", "/?sig=a%7Eb%2Dc", "/?a=%zz", "/?a=%", "/?a=%00", "/?a=b+c%20d", "/?a=%e4",
        "/?a=/../b", "/?a=b?c", "/?a[]=1", "/?a={\"b\":1}", "/?a=b|c", "/?a=1;b=2", "/?&&", "/a%2Fb?c=%2F", "/?a=\\",
        "/.well-known/acme-challenge/abc", $"/{new string('a', 9_000)}", $"/?q={new string('a', 60_000)}", $"/{new string('a', 200_000)}",
    ];

    private static readonly string[] s_requestHeaders =
    [
        "Accept: */*", "Accept: text/html;q=0.9 ,  a/b", "Accept-Encoding: gzip, br", "Accept-Language: de-DE,de;q=0.9", "User-Agent: a/1 (b; c)  d",
        "User-Agent: (", "Authorization: Bearer a.b.c", "Authorization: nonsense ,,", "Cookie: a=b; c=d", "Cookie: a=\"b c\";d", "Range: bytes=0-1,5-",
        "If-None-Match: W/\"a\", b", "If-Modified-Since: yesterday", "Referer: http://a.test/a b#c", "Origin: null", "Cache-Control: no-cache,no-store",
        "Upgrade-Insecure-Requests: 1", "Via: 1.1 other", "Depth: infinity", "Destination: http://plain.test/%C3%A4", "X-Empty:", "X-Tab: a\tb",
        "x_under_score: 1", "X-Odd!#$%&'*+.^`|~: 1", "Traceparent: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", "Request-Id: |a.",
        "Baggage: a=b", "Priority: u=1, i", "Alt-Used: a.test", "Proxy-Authorization: Basic YTpi", "TE: trailers", "Max-Forwards: 0",
        $"Cookie: city={Message.Utf8("Köln")}", "X-Latin: K\xf6ln", $"X-Name: {Message.Utf8("蜂 🐝")}", "X-Bytes: \x80\xff\xa0z",
        $"User-Agent: {Message.Utf8("Jörg")}", $"Referer: http://a.test/{Message.Utf8("ü")}", $"Cookie: a={new string('b', 100_000)}",
        $"X-Long: {new string('b', 500_000)}", $"Cookie: {string.Join("; ", Enumerable.Range(0, 180).Select(number => $"c{number}=v"))}",
        "X-Forwarded-For: 6.6.6.6", "X-Real-IP: 6.6.6.6", "X-Forwarded-Proto: https", "X-Forwarded-Host: evil.test", "X-Forwarded-Port: 1",
        "X-Forwarded-Server: evil", "X-Forwarded-Uri: /evil", "X-Forwarded-Method: PUT", "X-Forwarded-Prefix: /evil",
        "X-Forwarded-Tls-Client-Cert: evil", "X-Forwarded-Tls-Client-Cert-Info: evil", "X-Forwarded-Ssl: on",
    ];

    private static readonly string[] s_responseHeaders =
    [
        $"Location: /{Message.Utf8("über")}", "Location: /\xfc" + "ber", "Location: ../a b", "Location: HTTP://A.test:80/%7e",
        $"Content-Disposition: attachment; filename=\"{Message.Utf8("März")}.txt\"", "Set-Cookie: a=1\nSet-Cookie: b=2; Expires=Wed, 21 Oct 2037 07:28:00 GMT",
        $"Set-Cookie: city={Message.Utf8("Köln")}", "Server: nginx/1.2 (odd", "Alt-Svc: h3=\":443\"", "Vary: a\nVary: b", "ETag: unquoted", "Expires: 0",
        "Content-Type: odd", "Content-Encoding: odd", "WWW-Authenticate: Basic realm=\"a\"\nWWW-Authenticate: Negotiate", "X-Empty:", "Age: x",
        "Strict-Transport-Security: max-age=1", "Link: </a>; rel=preload", "Keep-Alive: timeout=5", "Proxy-Authenticate: Basic", "Upgrade: h2",
        "Connection: X-Private\nX-Private: 1", "Connection: close", "Content-Length: 2", $"X-Long: {new string('b', 200_000)}",
        string.Join('\n', Enumerable.Range(0, 300).Select(number => $"X-{number}: v")),
    ];

    private readonly Cluster _cluster = new(Service.With("plain"), Service.With("xn--mller-kva"));

    public async ValueTask InitializeAsync() => await _cluster.StartBothAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Targets_pass_as_they_were_sent()
    {
        await _cluster.AssertSameAsync(s_targets.Select(target => new Case(target)));
        foreach (var target in s_targets)
            await AssertUnchangedAsync(target);
    }

    [Fact]
    public Task Dot_segments_are_resolved() => _cluster.AssertSameAsync(
        new[] { "/a/../b", "/a/./b", "/../a", "/a/b/../", "/a/%2e%2e/b", "/a/%2E./b%2Bc?d=..", "/a//../b", "/a/..", "/a/b/.", "/a/b/.." }
            .Select(target => new Case(target)));

    [Fact]
    public Task Request_headers_pass() => _cluster.AssertSameAsync(
    [
        .. s_requestHeaders.Select(header => new Case("/", header)),
        new("/", [.. Enumerable.Range(0, 2_000).Select(number => $"X-{number}: v")]),
        new("/", "X-Twice: 1", "X-Twice: 2"),
        new("/", "Cookie: a=1", "Cookie: b=2"),
        new("/", "Connection: X-Private", "X-Private: 1") { IsHttp1Only = true },
        new("/", "Connection: X-Forwarded-For, X-Real-IP") { IsHttp1Only = true },
        new("/", "Connection: keep-alive", "Keep-Alive: timeout=1", "Proxy-Connection: close") { IsHttp1Only = true },
        new("/", "Content-Type: text/plain") { IsHttp1Only = true },
    ]);

    [Fact]
    public Task Hosts_and_methods_pass() => _cluster.AssertSameAsync(
    [
        .. new[] { "PLAIN.test", "plain.test:8080", "other.test", "127.0.0.1", "[::1]", "xn--mller-kva.test", "xn--.test" }
            .Select(host => new Case { Host = host }),
        .. new[] { "HEAD", "OPTIONS", "DELETE", "TRACE", "PROPFIND", "MKCOL", "PURGE", "M-SEARCH", "QUERY", "POST", "PUT" }
            .Select(method => new Case { Method = method }),
        new() { Host = "plain.test.", IsHttp1Only = true },
        new() { Version = "HTTP/1.0", IsHttp1Only = true },
        new("http://plain.test/a%2Bb?c") { IsHttp1Only = true },
        new("http://plain.test") { IsHttp1Only = true },
    ]);

    [Fact]
    public Task Bodies_pass() => _cluster.AssertSameAsync(
    [
        .. from method in new[] { "POST", "PUT", "PATCH", "DELETE", "GET", "REPORT" }
           from isChunked in new[] { false, true }
           select new Case("/", "Content-Type: a/b") { Method = method, Body = "a\0\xff\r\n", IsChunked = isChunked },
        new() { Method = "POST", Body = "" },
        new() { Method = "POST", Body = new('a', 5_000_000) },
        new("/", "Expect: 100-continue") { Method = "PUT", Body = "abc", IsHttp1Only = true },
        new("/", "Content-Encoding: gzip") { Method = "POST", Body = "not gzip" },
        new("/", "Content-Type: application/grpc-web+proto") { Method = "POST", Body = "abc" },
        new("/", "Content-Type: application/grpc-web-text") { Method = "POST", Body = "abc" },
    ]);

    [Fact]
    public Task Responses_pass() => _cluster.AssertSameAsync(
    [
        .. s_responseHeaders.Select(header => new Case { Response = $"200 OK\nContent-Length: 2\n{header}\n\nok" }),
        .. new[] { 201, 206, 299, 301, 307, 400, 401, 404, 418, 429, 500, 503, 599 }
            .Select(status => new Case { Response = $"{status} Odd\nContent-Length: 2\n\nok" }),
        .. new[]
        {
            "204 No Content\n\n", "204 No Content\nContent-Length: 0\n\n", "204 No Content\nContent-Length: 11\n\n",
            "205 Reset Content\nContent-Length: 0\n\n", "304 Not Modified\nETag: \"a\"\n\n", "200\nContent-Length: 0\n\n",
            $"200 {Message.Utf8("Schön")}\nContent-Length: 0\n\n", "200 OK\nConnection: close\n\nuntil the end",
            "200 OK\nTransfer-Encoding: chunked\n\n1\r\na\r\n2\r\nbc\r\n0\r\n\r\n", "200 OK\nTransfer-Encoding: chunked\n\n0\r\n\r\n",
            $"200 OK\nContent-Length: 3000000\n\n{new string('a', 3_000_000)}",
        }.Select(response => new Case { Response = response }),
        new() { Method = "HEAD", Response = "200 OK\nContent-Length: 1234\n\n" },
        new() { Method = "POST", Body = "a", Reply = (_, _) => Task.FromResult(false) },
    ]);

    [Fact]
    public Task Upgrades_pass() => _cluster.AssertSameAsync(
    [
        .. from protocol in new[] { "tcp", "DERP", "tailscale-control-protocol", "SPDY/3.1" }
           from method in protocol.StartsWith('S') ? ["GET"] : new[] { "GET", "POST" }
           select new Case("/", "Connection: Upgrade", $"Upgrade: {protocol}")
           {
               Method = method,
               Response = $"101 Switching Protocols\nConnection: Upgrade\nUpgrade: {protocol}\n\n",
               IsHttp1Only = true,
           },
        new("/", "Connection: keep-alive, Upgrade", "Upgrade: tcp") { IsHttp1Only = true },
        new("/", "Upgrade: tcp") { IsHttp1Only = true },
        new("/", "Connection: Upgrade", "Upgrade: tcp") { Method = "POST", Body = "{}", IsHttp1Only = true },
    ]);

    [Theory]
    [InlineData(null, "Content-Length: 2\r\n\r\n{}")]
    [InlineData("plain.test", "Content-Length: 2\r\n\r\n{}")]
    [InlineData("plain.test", "Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n")]
    public async Task A_request_with_a_body_is_upgraded_until_the_backend_closes(string? serverName, string body)
    {
        foreach (var proxy in new Proxy[] { _cluster.Traefik, _cluster.Edge })
        {
            var script = _cluster.Backend.Expect(async (backend, request) =>
            {
                await backend.WriteAsync("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
                await backend.WriteAsync($"{request.Body} {await backend.ReadLineAsync()}");
                return false;
            });
            using var client = await RawConnection.ConnectAsync(serverName is null ? proxy.HttpPort : proxy.HttpsPort, serverName);
            await client.WriteAsync("POST /exec HTTP/1.1\r\nHost: plain.test\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n"
                + $"{Backend.IdHeader}: {script.Id}\r\n{body}");
            var head = await client.ReadHeadAsync();
            Assert.Equal((101, "tcp"), (head!.Status, head["Upgrade"]));

            await client.WriteAsync("GET / HTTP/1.1\n");

            // Go gives the 101 for a POST a length of 0.
            var rest = client.ReadBodyAsync(head with { Headers = [] }, endsWithConnection: true);
            Assert.Equal("{} GET / HTTP/1.1", (await rest.WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken)).Body);
        }
    }

    [Theory]
    [InlineData(null, "Content-Length: 2\r\n\r\n{}")]
    [InlineData(null, "\r\n")]
    [InlineData("plain.test", "Content-Length: 2\r\n\r\n{}")]
    public async Task A_client_that_ends_its_input_after_an_upgrade_still_gets_the_output(string? serverName, string body)
    {
        foreach (var proxy in new Proxy[] { _cluster.Traefik, _cluster.Edge })
        {
            var script = _cluster.Backend.Expect(async (backend, _) =>
            {
                await backend.WriteAsync("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
                var input = await backend.ReadBodyAsync(new("", []), endsWithConnection: true);
                await Task.Delay(300);
                await backend.WriteAsync($"read {input.Body}");
                return false;
            });
            using var client = await RawConnection.ConnectAsync(serverName is null ? proxy.HttpPort : proxy.HttpsPort, serverName);
            await client.WriteAsync("POST /exec HTTP/1.1\r\nHost: plain.test\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n"
                + $"{Backend.IdHeader}: {script.Id}\r\n{body}");
            var head = await client.ReadHeadAsync();

            await client.WriteAsync("all");
            await client.EndWritesAsync();

            var rest = client.ReadBodyAsync(head! with { Headers = [] }, endsWithConnection: true);
            Assert.Equal((proxy, "read all"), (proxy, (await rest.WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken)).Body));
        }
    }

    [Theory]
    [InlineData("Content-Type: text/event-stream\r\nTransfer-Encoding: chunked", "2\r\nok\r\n0\r\n\r\n")]
    [InlineData("Content-Length: 2", "ok")]
    public async Task Response_headers_do_not_wait_for_the_body(string headers, string body)
    {
        foreach (var proxy in new Proxy[] { _cluster.Traefik, _cluster.Edge })
        {
            var received = new TaskCompletionSource();
            var script = _cluster.Backend.Expect(async (backend, _) =>
            {
                await backend.WriteAsync($"HTTP/1.1 200 OK\r\n{headers}\r\n\r\n");
                await received.Task;
                await backend.WriteAsync(body);
                return true;
            });
            using var client = await RawConnection.ConnectAsync(proxy.HttpPort);
            await client.WriteAsync($"GET / HTTP/1.1\r\nHost: plain.test\r\n{Backend.IdHeader}: {script.Id}\r\n\r\n");
            var head = await client.ReadHeadAsync().WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);
            received.SetResult();
            Assert.Equal("ok", (await client.ReadBodyAsync(head!, endsWithConnection: false)).Body);
        }
    }

    [Theory]
    [MemberData(nameof(Seeds.All), MemberType = typeof(Seeds))]
    public async Task Generated_requests_pass(int seed)
    {
        var random = new Random(seed);
        string Character() => random.Next(3) == 0 ? $"%{random.Next(1, 256):X2}" : $"{random.Pick([.. "abXY09-._~!$&'()*+,;=:@"])}";
        string Value() => $"a{random.Repeat(12, () => $"{(char)random.Pick(random.Next(0x20, 0x7f), random.Next(0x80, 0x100))}")}z";
        var cases = Enumerable.Range(0, 200).Select(_ => new Case(
            $"/a{random.Repeat(4, () => $"/x{random.Repeat(6, Character)}")}{random.Repeat(1, () => $"?{random.Repeat(12, Character)}")}",
            $"{random.Pick("Cookie", "Authorization", "Referer", "Accept", "If-Match", "User-Agent", "X-Any")}: {Value()}")
        {
            Method = random.Pick("GET", "POST", "PUT", "DELETE"),
            Body = random.Pick(null, Value()),
            Response = $"{random.Pick(200, 302, 404, 500)} X\n"
                + $"{random.Pick("Location", "Set-Cookie", "ETag", "Content-Type", "Server", "X-Any")}: {Value()}\nContent-Length: 2\n\nok",
        }).ToList();

        await _cluster.AssertSameAsync(cases);
        foreach (var sent in cases)
            await AssertUnchangedAsync(sent.Target);
    }

    private async Task AssertUnchangedAsync(string target)
    {
        foreach (var protocol in new[] { Protocol.Http1, Protocol.Http2Tls })
            Assert.Equal(target, (await _cluster.Edge.SendAsync(new(target), protocol)).Served?.Target);
    }
}
