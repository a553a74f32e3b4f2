using System.Text.RegularExpressions;

namespace Skep.Routes;

/// <summary>Reads the labels of caddy-docker-proxy. Services that name the same site make it together, as there.</summary>
internal static partial class CaddyLabels
{
    private const int DeepestImport = 10;

    /// <summary>Nested imports multiply, and every manager and proxy expands them.</summary>
    private const int MaxImported = 1000;

    /// <param name="fault">Takes the name of a service, and what is wrong with it.</param>
    public static IEnumerable<Route> Read(
        IReadOnlyList<RoutedService> services, ServiceNames names, Action<string, string> fault, Action<string, string> note)
    {
        var blocks = services.SelectMany(CaddyBlock.Read).ToList();
        var snippets = blocks.Where(block => IsSnippet(block)).ToLookup(block => block.Arguments[0].Trim('(', ')'), StringComparer.Ordinal);
        var routes = new List<Route>();
        foreach (var option in blocks.Where(block => block.Arguments.Count == 0).SelectMany(block => block.Inner))
            note(option.Owner, $"Caddy's global option {option.Name} has no effect");
        foreach (var site in blocks.Where(block => block.Arguments.Count > 0 && !IsSnippet(block)).GroupBy(block => string.Join(' ', AddressesOf(block)), StringComparer.OrdinalIgnoreCase))
        {
            var (owner, addresses) = (site.First().Owner, AddressesOf(site.First()).ToList());
            var directives = site.SelectMany(block => block.Inner).ToList();
            var accepted = 0;
            try
            {
                directives = [.. directives.SelectMany(block => Use(block, snippets, names))];
                for (; accepted < addresses.Count; accepted++)
                    routes.AddRange(ReadSite(addresses[accepted], (rule, _) => new CaddyDirectives(names, note).Read(directives, rule, [])));
            }
            catch (FormatException e)
            {
                fault((e as CaddyFault)?.Owner ?? owner, $"Caddy site {site.Key} is disabled: {e.Message}");
                routes.AddRange(addresses.Skip(accepted).SelectMany(address => CloseSite(owner, address, directives)));
            }
        }
        return routes;
    }

    private static bool IsSnippet(CaddyBlock block) => block.Arguments is [['(', .., ')']];

    private static IEnumerable<string> AddressesOf(CaddyBlock site) => site.Arguments.SelectMany(LabelValue.List);

    /// <summary>Expands an import, and notes what comes from other services.</summary>
    private static List<CaddyBlock> Use(CaddyBlock block, ILookup<string, CaddyBlock> snippets, ServiceNames names)
    {
        static string TextOf(IEnumerable<CaddyBlock> blocks) => string.Concat(blocks.Select(one =>
            $"{one.Name} {string.Concat(one.Arguments.Select(argument => $"{argument.Length}:{argument}"))}{{{TextOf(one.Inner)}}}"));

        var imported = Import(block, snippets, 0).Take(MaxImported + 1).ToList();
        if (imported.Count > MaxImported)
            throw new CaddyFault(block, $"an import expands to more than {MaxImported} directives");
        imported.RemoveAll(one => one.Name == "import");
        foreach (var owner in imported.Select(one => one.Owner).Except([block.Owner]))
            names.Links.Add(new(block.Owner, owner, $"the Caddy snippet {block.Arguments[0]}", TextOf(imported)));
        return imported;
    }

    /// <returns>The imports themselves too, so that those of empty snippets count.</returns>
    private static IEnumerable<CaddyBlock> Import(CaddyBlock block, ILookup<string, CaddyBlock> snippets, int depth) =>
        block.Name != "import" ? [block]
        : depth < DeepestImport && block.Arguments is [var name] && snippets.Contains(name)
            ? Nearest(block, snippets[name]).SelectMany(snippet => snippet.Inner)
                .SelectMany(inner => Import(inner, snippets, depth + 1)).Prepend(block)
        : throw new CaddyFault(block, "import names a snippet that no label defines");

    /// <summary>Snippets of one name are merged only within a project, and the importer's own come first.</summary>
    private static IEnumerable<CaddyBlock> Nearest(CaddyBlock import, IEnumerable<CaddyBlock> namesakes)
    {
        static string ProjectOf(CaddyBlock block) => block.Owner.LastIndexOf('_') is > 0 and var end ? block.Owner[..end] : block.Owner;
        var projects = namesakes.ToLookup(ProjectOf);
        return projects.Contains(ProjectOf(import)) ? projects[ProjectOf(import)]
            : projects.Count == 1 ? projects.First()
            : throw new CaddyFault(import, $"import {import.Arguments[0]} is ambiguous: several other projects define that snippet");
    }

    private static IReadOnlyList<Route> CloseSite(string service, string address, IReadOnlyList<CaddyBlock> directives)
    {
        var parts = AddressWithPath().Match(address);
        var path = parts.Groups["path"].Value.Split('*')[0];
        try
        {
            return ReadSite(parts.Groups["site"].Value, (rule, hasExactHost) =>
                ClosedCaddySite.Routes(service, directives, path.Length > 1 ? rule.And($"{path}*") : rule, hasExactHost));
        }
        catch (FormatException)
        {
            // Its requests never arrive here: it is on another port, or has no hostname for a certificate.
            return [];
        }
    }

    /// <param name="read">Gives the routes for the site's rule, and is told whether its hostname is no wildcard.</param>
    private static IReadOnlyList<Route> ReadSite(string address, Func<CaddyRule, bool, IEnumerable<Route>> read)
    {
        var match = SiteAddress().Match(address);
        if (!match.Success)
            throw new FormatException($"'{address}' is not a hostname on port 80 or 443");
        var (host, isHttps) = (match.Groups["host"].Value, match.Groups["scheme"].Value != "http" && match.Groups["port"].Value != "80");
        var isAny = host is "" or "*";
        if (isAny && isHttps)
            throw new FormatException("https needs a hostname: write http:// to match all hostnames");
        var rule = isAny ? new CaddyRule("PathPrefix(`/`)", []) : new CaddyRule($"Host(`{host}`)", [RuleMatchers.Host([host])]);
        var hasExactHost = !isAny && !host.StartsWith('*');
        var routes = read(rule, hasExactHost);
        // The more a site's name says, the earlier it counts.
        return [.. routes.Select(route => route with { IsHttps = isHttps, Priority = route.Priority + (hasExactHost ? 10_000 : 0) })];
    }

    [GeneratedRegex(@"^((?<scheme>https?)://)?(?<host>[\p{L}\p{M}0-9.*-]*)(:(?<port>80|443))?/?$", RegexOptions.CultureInvariant)]
    private static partial Regex SiteAddress();

    [GeneratedRegex("^(?<site>([a-z]+://)?[^/]*)(?<path>.*)$", RegexOptions.CultureInvariant)]
    private static partial Regex AddressWithPath();
}

/// <summary>A directive is not understood.</summary>
internal sealed class CaddyFault(CaddyBlock block, string message) : FormatException(message)
{
    public string Owner { get; } = block.Owner;
}

/// <summary>Which requests a part of a site is for.</summary>
internal sealed record CaddyRule(string Text, IReadOnlyList<RulePart> Parts)
{
    /// <summary>The paths that a name such as @api stands for.</summary>
    private Dictionary<string, IReadOnlyList<string>> Names { get; init; } = [];

    /// <exception cref="CaddyFault">A name stands for something else than paths.</exception>
    public CaddyRule Name(IEnumerable<CaddyBlock> matchers) => this with
    {
        Names = Names.Concat(matchers.Select(matcher => KeyValuePair.Create(matcher.Name, matcher switch
        {
            { Arguments: ["path", ..], Inner: [] } => [.. matcher.Arguments.Skip(1)],
            { Arguments: [], Inner: [{ Name: "path" } path] } => path.Arguments,
            _ => throw new CaddyFault(matcher, $"the matcher {matcher.Name} is not supported: only path matchers are"),
        }))).DistinctBy(matcher => matcher.Key).ToDictionary(),
    };

    /// <param name="matcher">As Caddy has paths: /api/* is all below it, and /api that path alone. Upper and lower case are the same.</param>
    public CaddyRule And(string matcher)
    {
        if (matcher == "*")
            return this;
        var patterns = Names.GetValueOrDefault(matcher, [matcher]);
        return this with { Text = $"{Text} && Path({string.Join(", ", patterns.Select(pattern => $"`{pattern}`"))})", Parts = [.. Parts, RulePart.Any([.. patterns.Select(PathOf)])] };
    }

    public RequestRule ToRule() => new(Text, RulePart.Each(Parts.Count > 0 ? Parts : [RulePart.Of((in RequestHead _) => true)]));

    private static RulePart PathOf(string pattern)
    {
        var (path, isPrefix) = pattern.EndsWith('*') ? (pattern[..^1], true) : (pattern, false);
        return path.StartsWith('/') && !path.Contains('*', StringComparison.Ordinal)
            ? RulePart.Of((in RequestHead head) => isPrefix ? head.Path.StartsWith(path, StringComparison.OrdinalIgnoreCase) : head.Path.Equals(path, StringComparison.OrdinalIgnoreCase))
            : throw new FormatException($"the matcher {pattern} is not supported: use a path such as /api or /api/*");
    }
}
