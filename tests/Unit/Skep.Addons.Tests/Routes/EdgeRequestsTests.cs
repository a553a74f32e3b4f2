using System.IO.Compression;
using System.Net;
using System.Text;
using Xunit;

namespace Skep.UnitTests.Routes;

/// <summary>What an edge does with requests on the way to an application, and with the answers.</summary>
public sealed class EdgeRequestsTests : IAsyncDisposable
{
    private readonly List<SampleEdge> _edges = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (var edge in _edges)
            await edge.DisposeAsync();
    }

    [Fact]
    public async Task An_application_learns_who_asks_and_no_lies()
    {
        var edge = await StartAsync("skep.ports", "a.example:PORT/http");
        var seen = await AskAsync(edge, "/x?y=%2F", request => request.Headers.Add("X-Forwarded-For", "6.6.6.6"));
        Assert.Equal(("/x?y=%2F", "127.0.0.1", "http", "a.example"), (seen.Target, seen.Header("X-Forwarded-For"), seen.Header("X-Forwarded-Proto"), seen.Header("Host")));
    }

    [Fact]
    public async Task Paths_stay_as_they_are()
    {
        var edge = await StartAsync("skep.ports", "a.example:PORT/http", "skep.edge.redirect", "www.a.example");
        foreach (var path in (string[])["/x%20y/%C3%A4", "/a%2Fb", "/a%252Fb", "/5%25ad?%2F", "/@scope%2fname%25"])
        {
            Assert.Equal(path, (await AskAsync(edge, path)).Target, ignoreCase: true);
            using var answer = await edge.SendAsync(path, request => request.Headers.Host = "www.a.example");
            Assert.Equal($"http://a.example{path}", answer.Headers.Location?.OriginalString, ignoreCase: true);
        }
    }

    [Theory]
    [InlineData("$2y$05$")]
    [InlineData("$apr1$")]
    [InlineData("{SHA}")]
    public async Task Only_who_has_the_password_passes(string kind)
    {
        // As htpasswd -nb ann 'open sesame' prints them.
        var hash = Hashes.Single(hash => hash.StartsWith(kind, StringComparison.Ordinal));
        var edge = await StartAsync("skep.ports", "a.example:PORT/http", "skep.edge.login", $"ann:{hash}");
        using var stranger = await edge.SendAsync("/");
        Assert.Equal((HttpStatusCode.Unauthorized, "Basic"), (stranger.StatusCode, Assert.Single(stranger.Headers.WwwAuthenticate).Scheme));
        Assert.Equal((int[])[200, 401, 401, 200], await Task.WhenAll(((string[])["ann:open sesame", "ann:open", "bob:open sesame", "ann:open sesame"]).Select(async login =>
        {
            using var answer = await edge.SendAsync("/", request => request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login))));
            return (int)answer.StatusCode;
        })));
    }

    [Fact]
    public async Task Headers_are_set_and_removed_both_ways()
    {
        var edge = await StartAsync(
            "skep.ports", "a.example/api:PORT/http", "skep.edge.strip-path", "true",
            "skep.edge.request-header.X-Forwarded-Proto", "https", "skep.edge.request-header.Cookie", "", "skep.edge.request-header.Content-Type", "text/x",
            "skep.edge.response-header.X-Frame-Options", "DENY", "skep.edge.response-header.X-Powered-By", "");
        using var answer = await edge.SendAsync("/api/x", request =>
        {
            (request.Method, request.Content) = (HttpMethod.Post, new StringContent("body"));
            request.Headers.Add("Cookie", "a=b");
        });
        var seen = (await answer.Content.ReadFromJsonAsync<SeenRequest>(Cancellation))!;
        Assert.Equal(("/x", "/api", "https", "", "text/x"), (seen.Target, seen.Header("X-Forwarded-Prefix"), seen.Header("X-Forwarded-Proto"), seen.Header("Cookie"), seen.Header("Content-Type")));
        Assert.Equal("DENY", Assert.Single(answer.Headers.GetValues("X-Frame-Options")));
        Assert.False(answer.Headers.Contains("X-Powered-By"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Large_bodies_are_refused(bool isChunked)
    {
        var edge = await StartAsync("skep.ports", "a.example:PORT/http", "skep.edge.max-body", "1k");
        // The largest one exceeds the sockets' buffers, so the client still sends when it is refused.
        Assert.Equal((int[])[200, 413, 413], await Task.WhenAll(((int[])[1000, 200_000, 20_000_000]).Select(async size =>
        {
            using var answer = await edge.SendAsync("/", request =>
            {
                (request.Method, request.Content) = (HttpMethod.Post, new ByteArrayContent(new byte[size]));
                request.Headers.TransferEncodingChunked = isChunked;
            });
            return (int)answer.StatusCode;
        })));
    }

    [Fact]
    public async Task An_application_that_says_nothing_is_not_waited_for()
    {
        var edge = await StartAsync("skep.ports", "a.example:PORT/http", "skep.edge.timeout", "300ms");
        using var answer = await edge.SendAsync("/slow");
        Assert.Equal(HttpStatusCode.GatewayTimeout, answer.StatusCode);
    }

    [Fact]
    public async Task A_session_stays_with_its_task_until_that_ends()
    {
        var edge = await StartAsync("skep.ports", "a.example:PORT/http", "skep.edge.sticky", "true");
        using var first = await edge.SendAsync("/");
        var (cookie, task) = (Assert.Single(first.Headers.GetValues("Set-Cookie")).Split(';')[0], (await first.Content.ReadFromJsonAsync<SeenRequest>(Cancellation))!.Task);
        for (var i = 0; i < 5; i++)
            Assert.Equal(task, (await AskAsync(edge, "/", request => request.Headers.Add("Cookie", cookie))).Task);
        edge.Tasks = [.. edge.Tasks.Where(other => other.ToString() != task)];
        await Eventually.SeeAsync("another task", 10, async () => (await AskAsync(edge, "/", request => request.Headers.Add("Cookie", cookie))).Task, other => other != task);
    }

    [Fact]
    public async Task Another_service_says_who_passes_and_as_whom()
    {
        var edge = await StartTraefikAsync("forwardauth.address", "http://web:PORT/login?a=b", "forwardauth.authresponseheaders", "Remote-User,Remote-Groups");
        using var stranger = await edge.SendAsync("/x?y=z", request => request.Headers.Add("Remote-User", "ann"));
        Assert.Equal((302, "https://login.example/?to=http://a.example/x?y=z"), ((int)stranger.StatusCode, stranger.Headers.Location?.OriginalString));
        var seen = await AskAsync(edge, "/x", request =>
        {
            request.Headers.Add("Cookie", "user=bob");
            request.Headers.Add("Remote-Groups", "admins");
            request.Headers.Add("Remote_Groups", "admins");
            request.Headers.Add("remote_user", "ann");
        });
        Assert.Equal(("bob", ""), (seen.Header("Remote-User"), seen.Header("Remote-Groups")));
        Assert.DoesNotContain(seen.Headers.Keys, name => name.StartsWith("remote_", StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task Answers_are_packed_for_those_who_can_unpack_them()
    {
        var edge = await StartTraefikAsync("compress", "true");
        using var answer = await edge.SendAsync("/", request => request.Headers.AcceptEncoding.ParseAdd("gzip"));
        Assert.Equal(["gzip"], answer.Content.Headers.ContentEncoding);
        await using var unpacked = new GZipStream(await answer.Content.ReadAsStreamAsync(Cancellation), CompressionMode.Decompress);
        Assert.Equal("/", (await System.Text.Json.JsonSerializer.DeserializeAsync<SeenRequest>(unpacked, System.Text.Json.JsonSerializerOptions.Web, Cancellation))!.Target);
        using var plain = await edge.SendAsync("/");
        Assert.Empty(plain.Content.Headers.ContentEncoding);
    }

    [Fact]
    public async Task A_client_gets_so_many_requests_at_once()
    {
        var edge = await StartTraefikAsync("ratelimit.average", "1", "ratelimit.period", "1h", "ratelimit.burst", "3");
        var answers = new List<int>();
        for (var i = 0; i < 5; i++)
        {
            using var answer = await edge.SendAsync("/");
            answers.Add((int)answer.StatusCode);
        }
        Assert.Equal([200, 200, 200, 429, 429], answers);
    }

    [Fact]
    public async Task Browsers_learn_which_pages_may_ask()
    {
        var edge = await StartTraefikAsync("headers.accesscontrolalloworiginlist", "https://b.example", "headers.accesscontrolallowmethods", "GET,PUT", "headers.accesscontrolmaxage", "100");
        using var question = await edge.SendAsync("/", request =>
        {
            request.Method = HttpMethod.Options;
            request.Headers.Add("Origin", "https://b.example");
            request.Headers.Add("Access-Control-Request-Method", "PUT");
        });
        Assert.Equal(["https://b.example", "GET,PUT", "100"], ((string[])["Access-Control-Allow-Origin", "Access-Control-Allow-Methods", "Access-Control-Max-Age"]).Select(name => Assert.Single(question.Headers.GetValues(name))));
        using var answer = await edge.SendAsync("/", request => request.Headers.Add("Origin", "https://c.example"));
        Assert.False(answer.Headers.Contains("Access-Control-Allow-Origin"));
    }

    [Theory]
    [InlineData("ipallowlist.sourcerange", "10.0.0.0/8", 403)]
    [InlineData("ipwhitelist.sourcerange", "10.0.0.0/8, 127.0.0.1", 200)]
    public async Task Only_some_addresses_pass(string setting, string value, int status)
    {
        using var answer = await (await StartTraefikAsync(setting, value)).SendAsync("/");
        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Theory]
    [InlineData("GET", "http://a.example/old", 301)]
    [InlineData("POST", "http://a.example/old", 308)]
    public async Task Other_names_lead_to_the_right_one(string method, string to, int status)
    {
        var edge = await StartAsync("skep.ports", "a.example:PORT/http", "skep.edge.redirect", "www.a.example");
        using var answer = await edge.SendAsync("/old", request => (request.Method, request.Headers.Host) = (new HttpMethod(method), "www.a.example"));
        Assert.Equal((status, to), ((int)answer.StatusCode, answer.Headers.Location?.OriginalString));
    }

    [Fact]
    public async Task A_rewritten_path_cannot_leave_its_folder()
    {
        var edge = await StartTraefikAsync("replacepathregex.regex", "^/public(.*)", "replacepathregex.replacement", "/files/$1");
        using var answer = await edge.SendAsync("/public../secret");
        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
    }

    [Theory]
    [InlineData("/metrics/x", 403, "no way")]
    [InlineData("/a/..%2Fmetrics/x", 403, "no way")]
    [InlineData("/other", 200, "Target")]
    public async Task Caddy_responds_by_itself(string path, int status, string text)
    {
        var edge = await StartAsync("caddy", "http://a.example", "caddy.respond", "/metrics/* \"no way\" 403",
            "caddy.reverse_proxy", "{{upstreams PORT}}", "caddy.reverse_proxy.lb_policy", "cookie", "caddy.reverse_proxy.health_uri", "/up");
        using var answer = await edge.SendAsync(path);
        Assert.Equal((status, status == 200), ((int)answer.StatusCode, answer.Headers.Contains("Set-Cookie")));
        Assert.Contains(text, await answer.Content.ReadAsStringAsync(Cancellation), StringComparison.OrdinalIgnoreCase);
    }

    private static string[] Hashes => ["$2y$05$NrR4hl3V7uCFT8nOdc5ZC.KNVyrfz6dkolqD/A0.XSwdErdVt0fNC", "$apr1$H6uskkkW$nqEu2b4C8VmgHw.ewdtsY/", "{SHA}W8r/fyL/UzygmbNAjq2HbA67qac="];

    private static async Task<SeenRequest> AskAsync(SampleEdge edge, string path, Action<HttpRequestMessage>? change = null)
    {
        using var answer = await edge.SendAsync(path, change);
        return (await answer.Content.ReadFromJsonAsync<SeenRequest>(Cancellation))!;
    }

    private Task<SampleEdge> StartTraefikAsync(params string[] settings) => StartAsync([
        "traefik.http.routers.a.rule", "Host(`a.example`)", "traefik.http.services.a.loadbalancer.server.port", "PORT", "traefik.http.routers.a.middlewares", "m",
        .. settings.Select((text, i) => i % 2 == 0 ? $"traefik.http.middlewares.m.{text}" : text)]);

    private async Task<SampleEdge> StartAsync(params string[] labels)
    {
        var edge = new SampleEdge(labels);
        _edges.Add(edge);
        await edge.StartAsync(Cancellation);
        return edge;
    }
}
