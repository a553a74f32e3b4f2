using System.Net;
using Xunit;

namespace Skep.EdgeParity;

/// <summary>Routers and middlewares do what they do in Traefik.</summary>
public sealed class LabelTests
{
    /// <summary>The password is "open sesame".</summary>
    internal const string User = "ann:{SHA}W8r/fyL/UzygmbNAjq2HbA67qac=";

    private const string Password = "Authorization: Basic YW5uOm9wZW4gc2VzYW1l";
    private const string LoginService = $"forwardauth.address=http://localhost:PORT{Backend.LoginPath}";

    private static readonly string[] s_paths = ["/", "/api", "/api/", "/api/x?y=%2F", "/apix", "/api/a%2Bb%2Fc%252F", "/%61pi/%C3%A4", "/api/%E4", "/v2/x"];

    [Fact]
    public Task Paths_are_rewritten() => CompareAsync(
    [
        Service.With("strip", "stripprefix.prefixes=/api,/v2/"),
        Service.With("stripregex", "stripprefixregex.regex=/v[0-9]+,/api"),
        Service.With("add", "addprefix.prefix=/base"),
        Service.With("replace", "replacepath.path=/one"),
        Service.With("replaceregex", "replacepathregex.regex=^/api/(.*)", "replacepathregex.replacement=/new/$1"),
        Service.With("chain", "chain.middlewares=strip,add"),
    ], s_paths.Select(path => new Case(path)));

    [Fact]
    public Task Requests_are_redirected() => CompareAsync(
    [
        Service.With("scheme", "redirectscheme.scheme=https"),
        Service.With("permanent", "redirectscheme.scheme=https", "redirectscheme.permanent=true", "redirectscheme.port=8443"),
        Service.With("regex", "redirectregex.regex=^https?://regex.test/api/(.*)", "redirectregex.replacement=https://new.test/${1}"),
    ], [new(), new("/api/a%2Bb%2Fc%252F?d=%7E%zz"), new("/api/%E4"), new("/api/x") { Method = "POST" }, new("/api/x") { Method = "HEAD" }]);

    [Fact]
    public Task Headers_are_changed() => CompareAsync(
    [
        Service.With("custom", "headers.customrequestheaders.X-A=1", "headers.customrequestheaders.Cookie=",
            "headers.customresponseheaders.X-B=2", "headers.customresponseheaders.Server="),
        Service.With("proto", "headers.customrequestheaders.X-Forwarded-Proto=https", "headers.customrequestheaders.Host=inner.test"),
        Service.With("secure", "headers.framedeny=true", "headers.contenttypenosniff=true", "headers.stsseconds=60",
            "headers.stsincludesubdomains=true", "headers.referrerpolicy=no-referrer", "headers.contentsecuritypolicy=default-src 'self'"),
        Service.With("cors", "headers.accesscontrolalloworiginlist=https://a.test", "headers.accesscontrolallowmethods=GET,PUT",
            "headers.accesscontrolallowheaders=X-A", "headers.accesscontrolmaxage=100", "headers.addvaryheader=true"),
    ],
    [
        new(), new("/", "X-A: 0", "Cookie: a=b"), new("/", "Origin: https://a.test"), new("/", "Origin: https://b.test"),
        new() { Response = "200 OK\nServer: a\nX-B: 1\nContent-Length: 0\n\n" },
        new("/", "Connection: X-A") { IsHttp1Only = true },
        new("/", "Origin: https://a.test", "Access-Control-Request-Method: PUT") { Method = "OPTIONS" },
    ]);

    [Fact]
    public Task Access_is_checked() => CompareAsync(
    [
        Service.With("basic", $"basicauth.users={User}"),
        Service.With("hidden", $"basicauth.users={User}", "basicauth.removeheader=true", "basicauth.headerfield=X-User"),
        Service.With("allowed", "ipallowlist.sourcerange=127.0.0.1"),
        Service.With("denied", "ipallowlist.sourcerange=10.0.0.0/8"),
        Service.With("depth", "ipallowlist.sourcerange=10.0.0.0/8", "ipallowlist.ipstrategy.depth=1"),
    ], [new(), new("/", Password), new("/", "Authorization: Basic YW5uOm5v"), new("/", "X-Forwarded-For: 10.0.0.1", "X-User: bob")]);

    [Fact]
    public Task An_authentication_service_decides() => CompareAsync(
    [
        Service.With("localhost", LoginService, "forwardauth.authresponseheaders=Remote-User,X-Missing") with { Tasks = [IPAddress.Loopback] },
        Service.With("trusting", LoginService, "forwardauth.trustforwardheader=true"),
        Service.With("regex", LoginService, "forwardauth.authresponseheadersregex=^(Remote|X-Auth)-"),
        Service.With("cookies", LoginService, "forwardauth.addauthcookiestoresponse=session"),
        Service.With("few", LoginService, $"forwardauth.authrequestheaders=Cookie,Accept-Encoding,{Backend.IdHeader}"),
    ],
    [
        new(), new("/a%2Bb?c=%7E", $"Cookie: user={Message.Utf8("Jörg")}"),
        new("/", "Cookie: user=ann", "Remote-User: bob", "Remote-Other: 1", "X-Missing: 1", "X-Real-IP: 6.6.6.6", "X-Forwarded-Uri: /public"),
        new("/", "Cookie: user=ann") { Response = "200 OK\nSet-Cookie: session=old\nSet-Cookie: b=1\nContent-Length: 0\n\n" },
        new("/", "Cookie: user=ann", "Content-Type: a/b") { Method = "POST", Body = "abc" },
    ]);

    [Fact]
    public Task Responses_are_compressed() => CompareAsync(
    [
        Service.With("all", "compress=true"),
        Service.With("excluded", "compress.excludedcontenttypes=text/csv,text/event-stream"),
        Service.With("included", "compress.includedcontenttypes=text/csv", "compress.minresponsebodybytes=10"),
    ],
    [
        .. from type in new[] { "text/html; charset=utf-8", "image/svg+xml", "text/csv", "font/ttf", "application/ld+json", "text/event-stream" }
           from size in new[] { 100, 5_000 }
           select new Case("/", "Accept-Encoding: gzip") { Response = $"200 OK\nContent-Type: {type}\nContent-Length: {size}\n\n{new string('a', size)}" },
        new("/", "Accept-Encoding: gzip") { Response = $"200 OK\nContent-Encoding: odd\nContent-Length: 5000\n\n{new string('a', 5_000)}" },
        new() { Response = $"200 OK\nContent-Type: text/csv\nContent-Length: 5000\n\n{new string('a', 5_000)}" },
    ]);

    [Fact]
    public async Task Rules_choose_the_router()
    {
        string[] rules =
        [
            "PathPrefix(`/api`)", "Path(`/api/x`)", "PathRegexp(`^/v[0-9]+/`)", "Method(`DELETE`)", "Header(`X-A`, `1`)", "Query(`a`, `b c`)",
            "Header(`X-A`, `ö`)", "HeaderRegexp(`X-B`, `^a+$`)", "QueryRegexp(`b`, `^[0-9]+$`)", "PathPrefix(`/ä`)", "Path(`/a b`)", "Path(`/a+b`)",
            "(Path(`/p`) || Path(`/q`)) && !Method(`GET`)", "Path(`/ip`) && ClientIP(`127.0.0.0/8`)", "Path(`/a%2Fb`)",
        ];
        await using var cluster = new Cluster(Service.With("plain").And(
        [
            .. rules.SelectMany((rule, number) => new[]
            {
                $".routers.r{number}.rule=Host(`plain.test`) && {rule}", $".routers.r{number}.middlewares=r{number}",
                $".middlewares.r{number}.headers.customrequestheaders.X-Router={number}",
            }),
        ]));
        await cluster.StartBothAsync();
        await cluster.AssertSameAsync(
        [
            .. s_paths.Concat(["/?a=b+c", "/?a=b%20c", "/?A=b+c", "/?b=1", "/?b=x", "/%C3%A4/x", "/a%20b", "/a+b", "/a%2Bb", "/ip", "/p", "/API", "//api",
                "/x/../api/x", "/a%2Fb", "/a/b", "/api%2Fx"]).Select(path => new Case(path)),
            new() { Method = "DELETE" }, new("/q") { Method = "POST" }, new("/", "X-A: 1"), new("/", "X-A: 2"), new("/", "X-B: aaa"),
            new("/", $"X-A: {Message.Utf8("ö")}"),
        ]);
    }

    [Fact]
    public async Task Services_with_the_same_router_and_service_share_the_requests()
    {
        var blue = Service.With("plain") with { Name = "blue" };
        var green = blue with { Name = "green", Tasks = [IPAddress.Parse("127.0.0.3")] };
        await using var cluster = new Cluster(blue, green);
        await cluster.StartBothAsync();
        foreach (var proxy in new Proxy[] { cluster.Traefik, cluster.Edge })
            Assert.Equal(["127.0.0.2 5", "127.0.0.3 5"], await BalancingTests.CountAsync(proxy, 10));
    }

    private static async Task CompareAsync(Service[] services, IEnumerable<Case> cases)
    {
        await using var cluster = new Cluster(services);
        await cluster.StartBothAsync();
        await cluster.AssertSameAsync(services.SelectMany(service => cases.Select(sent => sent with { Host = $"{service.Name}.test" })));
    }
}
