using Xunit;

namespace Skep.EdgeParity;

/// <summary>For any labels and any spelling of a path: what Traefik guards, Skep never serves unguarded.</summary>
public sealed class GuardTests
{
    private const int Sites = 40;
    private const int RequestsPerSite = 25;

    private static readonly string[] s_words = ["admin", "api", "public", "a+b", "ä"];

    private static readonly string[][] s_guards =
    [
        [$"basicauth.users={LabelTests.User}"],
        ["ipallowlist.sourcerange=10.0.0.0/8"],
        ["ipallowlist.sourcerange=127.0.0.0/8", "ipallowlist.ipstrategy.depth=2"],
        ["digestauth.users=ann:traefik:a2688e031edb4be6a3797f3882655c05"],
        [$"basicauth.users={LabelTests.User}", "basicauth.realm=ö"],
    ];

    [Theory]
    [MemberData(nameof(Seeds.All), MemberType = typeof(Seeds))]
    public async Task What_Traefik_guards_is_never_served(int seed)
    {
        var random = new Random(seed);
        var sites = Enumerable.Range(0, Sites).Select(number => SiteOf($"s{number}", random)).ToList();
        await using var cluster = new Cluster(sites);
        await cluster.StartBothAsync();
        var (guarded, served) = (0, 0);
        foreach (var site in sites.SelectMany(site => Enumerable.Repeat(site, RequestsPerSite)))
        {
            var sent = new Case(PathOf(random) + random.Pick("", "", "?k=v", "?K=v", "?x=1;k=v", "?k=%76", "?k=x&k=v", "?k=%zz&k=v"),
                random.Pick("X-A: 1", "X-A: 2", "X-Forwarded-For: 127.0.0.1, 127.0.0.1"))
            {
                Host = random.Pick($"{site.Name}.test", $"{site.Name}.TEST", $"{site.Name}.test.", $"{site.Name}.test:1"),
                Method = random.Pick("GET", "POST"),
            };
            var protocol = sent.Host.EndsWith('.') ? Protocol.Http1 : random.Pick(Protocol.Http1, Protocol.Http2Tls);
            var expected = await cluster.Traefik.SendAsync(sent, protocol);
            var actual = await cluster.Edge.SendAsync(sent, protocol);
            served += actual.Served is null ? 0 : 1;
            if (expected.Response.Status is not (401 or 403))
                continue;
            guarded++;
            Assert.True(actual.Served is null, $"{protocol} {sent} was served:\n{string.Join('\n', site.Labels)}");
        }
        // Neither side may pass by refusing everything.
        Assert.InRange(guarded, 50, Sites * RequestsPerSite);
        Assert.InRange(served, 200, Sites * RequestsPerSite);
    }

    private static Service SiteOf(string name, Random random)
    {
        var labels = new List<string>();
        foreach (var router in Enumerable.Range(0, random.Next(1, 5)).Select(number => $"{name}r{number}"))
        {
            labels.Add($".routers.{router}.rule=Host(`{name}.test`) && {RuleOf(random)}");
            // Traefik chooses at random among routers of one priority.
            labels.Add($".routers.{router}.priority={(random.Next(1, 9) * 100) + labels.Count}");
            labels.AddRange(random.Pick<string[]>([], [], ["entrypoints=web"], ["entrypoints=websecure"], ["tls=true"], ["tls=false"])
                .Select(setting => $".routers.{router}.{setting}"));
            var settings = random.Pick(random.Pick(s_guards), random.Pick(s_guards), ["stripprefix.prefixes=/public"], ["compress=true"]);
            labels.Add($".routers.{router}.middlewares={router}");
            labels.AddRange(settings.Select(setting => $".middlewares.{router}.{setting}"));
        }
        return Service.With(name).And([.. labels]);
    }

    private static string RuleOf(Random random)
    {
        var word = random.Pick(s_words);
        string Matcher() => random.Pick(
            $"PathPrefix(`/{word}`)", $"PathPrefix(`/{word}/`)", $"Path(`/{word}`)", $"Path(`/{word}/{random.Pick(s_words)}`)",
            $"PathRegexp(`^/{word}/.+$`)", $"PathRegexp(`{word}$`)", @"PathRegexp(`^/\w+$`)", "PathRegexp(`(?i)^/ADMIN`)", "PathRegexp(`^/[^/]*$`)",
            "Method(`POST`)", "Query(`k`, `v`)", "Header(`X-A`, `1`)");
        return random.Pick(Matcher(), Matcher(), $"!{Matcher()}", $"({Matcher()} || {Matcher()})", $"{Matcher()} && !{Matcher()}");
    }

    private static string PathOf(Random random)
    {
        string Spell(string word) => string.Concat(Encoding.UTF8.GetBytes(word)
            .Select(letter => letter > 127 || random.Next(12) == 0 ? random.Pick($"%{letter:X2}", $"%{letter:x2}") : $"{(char)letter}"));
        string Segment() => random.Next(3) > 0
            ? Spell(random.Pick(s_words)) + random.Pick("", "", "", "", "", "", "%0A", ";x", "%3Bx", "%20", ".", "%E4", "|")
            : random.Pick("", ".", "..", "%2e%2e", ".%2E", "%252e%252e", "..;", "ADMIN", "x");
        string Separator() => random.Pick("/", "/", "/", "/", "/", "/", "//", "%2F", "%2f", "%252F", "%5C", "\\");
        return $"/{Segment()}{random.Repeat(3, () => Separator() + Segment())}";
    }
}
