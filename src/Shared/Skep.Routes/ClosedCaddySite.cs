namespace Skep.Routes;

/// <summary>The closed routes of a rejected Caddy site, with the rules and priorities that its routes would have had.</summary>
internal static class ClosedCaddySite
{
    /// <param name="hasExactHost">False for a wildcard, under which other sites may live.</param>
    public static IEnumerable<Route> Routes(string service, IReadOnlyList<CaddyBlock> directives, CaddyRule rule, bool hasExactHost)
    {
        yield return new Route(service, 0, rule.ToRule()) { IsClosed = true };
        foreach (var matcher in directives.Where(CaddyDirectives.IsMatcher))
            rule = Try(() => rule.Name([matcher])) ?? rule;
        foreach (var directive in directives.Where(directive => directive.Name is "handle" or "handle_path" or "route" or "reverse_proxy"))
        {
            var matcher = directive.Arguments is [['/' or '@', ..] first, ..] ? first : "*";
            var part = Try(() => rule.And(matcher));
            if (part is null && !hasExactHost)
                continue;
            // A matcher that is not understood may have meant any path.
            part ??= rule with { Text = $"{rule.Text} && Path(`{matcher}`)" };
            var bonus = directive.Name is "handle" or "handle_path" ? CaddyDirectives.HandlePriority : 0;
            foreach (var route in Routes(service, directive.Inner, part, hasExactHost))
                yield return route with { Priority = route.Priority + bonus };
        }
    }

    private static CaddyRule? Try(Func<CaddyRule> read)
    {
        try
        {
            return read();
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
