using System.Text.RegularExpressions;

namespace Skep.Routes;

/// <summary>
/// Makes the routes that take the place of rejected ones. Without them, requests would fall through to a broader route,
/// which may lack the login that the rejected one asked for.
/// </summary>
internal static partial class ClosedRoutes
{
    /// <summary>For a route whose rule and protocols are known.</summary>
    public static Route Of(string service, RequestRule rule, bool isHttp, bool isHttps) =>
        new(service, 0, rule) { IsClosed = true, IsHttp = isHttp, IsHttps = isHttps };

    /// <summary>For an address that cannot be read, such as app.example.com/admin:80000; null if it names no host.</summary>
    public static Route? OfAddress(string service, string address)
    {
        if (Address().Match(address) is not { Success: true } match)
            return null;
        var rule = RequestRule.Of(match.Groups["host"].Value, match.Groups["path"].Value);
        return Of(service, rule, isHttp: true, isHttps: true) with { IsGuessed = true };
    }

    /// <summary>A rule that matches every request that an unreadable one may have meant.</summary>
    public static RequestRule GuessRule(string text)
    {
        try
        {
            if (text.Length <= RequestRule.LongestText)
                return new(text, new RuleReader(text, isLenient: true).ReadAll());
        }
        catch (FormatException)
        {
            // The syntax is broken, so only the hostnames can be recovered.
        }
        List<string> hosts = [.. HostMatcher().Matches(text).SelectMany(match => HostText().Matches(match.Groups[1].Value)).Select(host => host.Value)];
        List<RulePart> alternatives = [RuleMatchers.Host(hosts)];
        if (hosts.Count == 0 || text.Contains("||", StringComparison.Ordinal))
            alternatives.Add(RulePart.Of((in RequestHead _) => true));
        return new(text, RulePart.Any(alternatives));
    }

    /// <summary>
    /// Limits guessed rules to the hostnames that they name and the requests that another route sends to their service.
    /// Otherwise one typo could close every site of the cluster.
    /// </summary>
    public static IReadOnlyList<Route> Confine(IReadOnlyList<Route> routes)
    {
        var open = routes.Where(route => !route.IsClosed).ToLookup(route => route.Service, route => route.Rule.Root);
        return [.. routes.Select(route => route is { HasGuessedRule: true, Rule.IsForHosts: false } ? Confine(route, open[route.Service]) : route)];
    }

    private static Route Confine(Route route, IEnumerable<RulePart> otherRoutes)
    {
        var scope = RulePart.Any([RuleMatchers.Host(route.Rule.Hosts), .. otherRoutes]);
        return route with { Rule = new(route.Rule.Text, RulePart.Each([route.Rule.Root, scope])) };
    }

    [GeneratedRegex(@"^(https?://)?(?<host>(\*\.)?[A-Za-z0-9.-]*[A-Za-z][A-Za-z0-9.-]*)(?<path>/[^:*]*)?", RegexOptions.CultureInvariant)]
    private static partial Regex Address();

    [GeneratedRegex(@"(?<!!\s?)\bHost(?:Header)?\s*\(([^()&|]*)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex HostMatcher();

    [GeneratedRegex(@"[A-Za-z0-9.*_-]+", RegexOptions.CultureInvariant)]
    private static partial Regex HostText();
}
