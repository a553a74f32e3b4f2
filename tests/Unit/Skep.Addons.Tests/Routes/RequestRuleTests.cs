using System.Diagnostics;
using System.Net;
using CsCheck;
using Skep.Routes;
using Xunit;

namespace Skep.UnitTests.Routes;

/// <summary>Rules in Traefik's words.</summary>
public sealed class RequestRuleTests
{
    [Theory]
    [InlineData("Host(`a.example`)", "a.example/ A.Example/x", "b.example/ x.a.example/")]
    [InlineData("Host(`a.example`, `b.example`) && PathPrefix(`/api`)", "a.example/api b.example/api/x", "a.example/ a.example/ap c.example/api")]
    [InlineData("Host(`a.example`) || Host(`b.example`) && Path(`/x`)", "a.example/y b.example/x", "b.example/y")]
    [InlineData("(Host(`a.example`) || Host(`b.example`)) && !Path(`/x`)", "a.example/y b.example/", "a.example/x")]
    [InlineData("Host(\"a.example\")&&Method('GET')", "a.example/", "b.example/")]
    [InlineData("Host(`*.example`)", "a.example/ B.example./", "example/ a.b.example/")]
    [InlineData("HOST(`a.example`) && !(Path(`/x`) || Path(`/y`))", "a.example/", "a.example/x a.example/y")]
    [InlineData("HostRegexp(`^[a-z]{2}\\.example$`)", "ab.example/ AB.example/", "a.example/ abc.example/ ab.example.org/")]
    [InlineData("HostRegexp(\"^a\\\\.example$\")", "a.example/", "abexample/")]
    [InlineData("HostRegexp(`{name:[a-z]{2}}.example`, `{any}.test`)", "ab.example/ x.test/", "abc.example/ abxexample/ x.y.test/")]
    [InlineData("PathRegexp(`^/v[0-9]+/`)", "a/v12/x", "a/v/x a/x/v1/")]
    [InlineData("Path(`/users/{id:[0-9]+}`)", "a/users/7", "a/users/x a/users/7/x")]
    [InlineData("PathPrefix(`/{language:(en|de)}/`, `/plain`)", "a/en/x a/plainly", "a/fr/x")]
    [InlineData("PathPrefix(`/admin`)", "a//admin a/x/..%2Fadmin/ a/x//../admin a/%2fadmin", "a/x a//x/admin")]
    public void A_rule_fits_what_it_says(string rule, string fits, string others)
    {
        var read = RequestRule.Parse(rule);
        var guard = new FixedResponse(403, "") { Only = read };
        Assert.All(fits.Split(' '), request => Assert.True(guard.AppliesTo(Head(request)), request));
        Assert.All(others.Split(' '), request => Assert.False(guard.AppliesTo(Head(request)), request));
    }

    [Theory]
    [InlineData("", "the rule ends too early")]
    [InlineData("Host(`a`", "the rule ends too early")]
    [InlineData("Host(`a", "unterminated string")]
    [InlineData("Host(`a`) && ", "the rule ends too early")]
    [InlineData("Host(`a`) Host(`b`)", "unexpected 'H' at character 11")]
    [InlineData("Gopher(`a`)", "Gopher(…) is not supported")]
    [InlineData("Host(``)", "Host(…) needs a non-empty argument")]
    [InlineData("Header(`a`)", "Header(…) needs a name and a value")]
    [InlineData("ClientIP(`10.82`)", "invalid IP address or range '10.82'")]
    [InlineData("ClientIP(`10.0.0.0/99`)", "invalid IP address or range '10.0.0.0/99'")]
    [InlineData("PathRegexp(`(`)", "invalid or unsupported regular expression '('")]
    [InlineData("PathRegexp(`^(?!/api)`)", "invalid or unsupported regular expression")]
    [InlineData("PathRegexp(`[[:alpha:]]`)", "write [a-zA-Z]")]
    public void What_is_no_rule_is_refused_with_its_place(string rule, string reason) => Assert.Contains(reason, Assert.Throws<FormatException>(() => RequestRule.Parse(rule)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("ClientIP(`10.0.0.0/8`)", true)]
    [InlineData("ClientIP(`10.1.2.3/8`)", true)]
    [InlineData("ClientIP(`10.1.2.4`, `::1`)", false)]
    [InlineData("Header(`X-Team`, `a`)", true)]
    [InlineData("Headers(`x-team`, `b`)", false)]
    [InlineData("HeadersRegexp(`X-Team`, `^[ab]$`)", true)]
    [InlineData("Query(`mobile`, `true`)", true)]
    [InlineData("Query(`mobile=true`, `page=2`)", false)]
    [InlineData("Query(`empty`)", true)]
    [InlineData("Query(`mobile`)", false)]
    [InlineData("QueryRegexp(`mobile`, `^t`)", true)]
    public void A_rule_may_ask_for_more(string rule, bool fits) =>
        Assert.Equal(fits, RequestRule.Parse(rule).Matches(Head("a/") with { Details = new Details() }));

    [Fact]
    public void Any_rule_means_what_its_parts_mean()
    {
        var part = Gen.OneOf(
            Gen.OneOf("a.example", "b.example").Select(host => ($"Host(`{host}`)", (Func<RequestHead, bool>)(head => head.Host == host))),
            Gen.OneOf("/", "/x", "/x/y").Select(path => ($"PathPrefix(`{path}`)", (Func<RequestHead, bool>)(head => head.Path.StartsWith(path, StringComparison.Ordinal)))),
            Gen.OneOf("GET", "PUT").Select(method => ($"Method(`{method}`)", (Func<RequestHead, bool>)(head => head.Method == method))));
        var rule = Gen.Recursive<(string Text, Func<RequestHead, bool> Fits)>((depth, inner) => depth > 4 ? part : Gen.OneOf(
            part,
            inner.Select(one => ($"!({one.Text})", (Func<RequestHead, bool>)(head => !one.Fits(head)))),
            Gen.Select(inner, inner).Select((one, other) => ($"({one.Text}) && ({other.Text})", (Func<RequestHead, bool>)(head => one.Fits(head) && other.Fits(head)))),
            Gen.Select(inner, part, part).Select((one, two, three) => ($"({one.Text}) || {two.Item1}&&{three.Item1}", (Func<RequestHead, bool>)(head => one.Fits(head) || (two.Item2(head) && three.Item2(head)))))));
        var request = Gen.Select(Gen.OneOf("a.example", "b.example", "c.example"), Gen.OneOf("/", "/x", "/x/y/z"), Gen.OneOf("GET", "PUT"), (host, path, method) => new RequestHead(host, path, method));
        Gen.Select(rule.Array[1, 4], request).Sample((rules, head) =>
        {
            var table = new RouteTable(rules.Select((rule, number) => new RoutedService($"{number}", new()
            {
                ["traefik.http.routers.a.rule"] = rule.Text,
                ["traefik.http.routers.a.priority"] = $"{10 - number}",
                ["traefik.http.services.a.loadbalancer.server.port"] = "80",
            })));
            Assert.Empty(table.Faults);
            Assert.Equal(Array.FindIndex(rules, rule => rule.Fits(head)) is var first and >= 0 ? $"{first}" : null, table.Find(head)?.Service);
        }, iter: 2000);
    }

    [Theory]
    [InlineData("(a{1000}){1000}")]
    [InlineData("^(([a-z])+.)+[A-Z]([a-z])+$")]
    [InlineData("(x+x+)+y")]
    [Trait("Category", SpeedLimit.Category)]
    public async Task No_expression_keeps_the_edge_busy(string expression)
    {
        var clock = Stopwatch.StartNew();
        // An engine that backtracks would never finish.
        await Task.Run(Match).WaitAsync(TimeSpan.FromMinutes(1));
        SpeedLimit.Record($"ten long paths against {expression}", clock.Elapsed.TotalSeconds, limit: 5);

        void Match()
        {
            try
            {
                var rule = RequestRule.Parse($"PathRegexp(`{expression}`)");
                for (var i = 0; i < 10; i++)
                    Assert.False(rule.Matches(new RequestHead("a", $"/{new string('x', 8000)}{i}", "GET")));
            }
            catch (FormatException)
            {
                // It is refused.
            }
        }
    }

    [Fact]
    public void The_longest_rule_is_read_and_matched_at_once()
    {
        var text = string.Join("||", Enumerable.Repeat("Path(`/x`)", 340));
        Assert.False(RequestRule.Parse(text).Matches(Head("a/")));
        Assert.Contains("at most 4096 characters", Assert.Throws<FormatException>(() => RequestRule.Parse(text + text)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_rule_cannot_be_nested_without_end() => Assert.Throws<FormatException>(() => RequestRule.Parse(new string('(', 4000)));

    [Fact]
    public void A_path_means_all_below_it()
    {
        var rule = RequestRule.Of("a.example", "/shop/");
        Assert.True(rule.Matches(Head("a.example/shop")));
        Assert.True(rule.Matches(Head("a.example/shop/cart")));
        Assert.False(rule.Matches(Head("a.example/shopping")));
    }

    private static RequestHead Head(string address) => new(address[..address.IndexOf('/', StringComparison.Ordinal)], address[address.IndexOf('/', StringComparison.Ordinal)..], "GET");

    private sealed class Details : IRequestDetails
    {
        public IPAddress? Client => IPAddress.Parse("::ffff:10.1.2.3");

        public IReadOnlyList<string?> Header(string name) => name.Equals("x-team", StringComparison.OrdinalIgnoreCase) ? ["c", "a"] : [];

        public IReadOnlyList<string?> Query(string name) => name switch { "mobile" => ["true"], "empty" => [""], _ => [] };
    }
}
