namespace Skep.Routes;

/// <summary>Which requests a service gets, in Traefik's words: <c>Host(`app.example.com`) &amp;&amp; PathPrefix(`/api`)</c>.</summary>
public sealed class RequestRule
{
    internal const int LongestText = 4096;

    private readonly RulePart _all;

    internal RequestRule(string text, RulePart all)
    {
        (Text, _all) = (text, all);
        Hosts = [.. all.Hosts.Distinct(StringComparer.OrdinalIgnoreCase)];
    }

    public string Text { get; }

    /// <summary>The names that it asks for.</summary>
    public IReadOnlyList<string> Hosts { get; }

    internal RulePart Root => _all;

    /// <summary>Whether requests for other names never fit.</summary>
    internal bool IsForHosts => _all.IsForHosts;

    internal bool AsksDetails => _all.AsksDetails;

    public bool Matches(in RequestHead head) => _all.Matches(head);

    /// <param name="path">The path with all that is below it; empty for all.</param>
    public static RequestRule Of(string host, string path)
    {
        var below = path.TrimEnd('/');
        return below.Length == 0 ? new($"Host(`{host}`)", RuleMatchers.Host([host])) : new($"Host(`{host}`) && PathPrefix(`{below}`)", RulePart.Each([RuleMatchers.Host([host]), RuleMatchers.Below(below)]));
    }

    /// <exception cref="FormatException">The text is no rule, or has words that are not known. The message names them.</exception>
    public static RequestRule Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text.Length > LongestText)
            throw new FormatException($"a rule has at most {LongestText} characters");
        return new(text, new RuleReader(text).ReadAll());
    }
}

internal delegate bool RequestMatcher(in RequestHead head);

/// <summary>A part of a rule.</summary>
/// <param name="Hosts">The names that it asks for.</param>
/// <param name="IsForHosts">Requests for other names never fit.</param>
internal sealed record RulePart(RequestMatcher Matches, IReadOnlyList<string> Hosts, bool IsForHosts, bool AsksDetails)
{
    public static RulePart Of(RequestMatcher matches, bool asksDetails = false) => new(matches, [], IsForHosts: false, asksDetails);

    public static RulePart Each(IReadOnlyList<RulePart> parts)
    {
        var all = parts.Select(part => part.Matches).ToArray();
        return parts.Count == 1 ? parts[0] : new(
            (in RequestHead head) =>
            {
                foreach (var matches in all)
                {
                    if (!matches(head))
                        return false;
                }
                return true;
            },
            [.. parts.SelectMany(part => part.Hosts)], parts.Any(part => part.IsForHosts), parts.Any(part => part.AsksDetails));
    }

    public static RulePart Any(IReadOnlyList<RulePart> parts)
    {
        var all = parts.Select(part => part.Matches).ToArray();
        return parts.Count == 1 ? parts[0] : new(
            (in RequestHead head) =>
            {
                foreach (var matches in all)
                {
                    if (matches(head))
                        return true;
                }
                return false;
            },
            [.. parts.SelectMany(part => part.Hosts)], parts.All(part => part.IsForHosts), parts.Any(part => part.AsksDetails));
    }

    public RulePart Not()
    {
        var matches = Matches;
        return Of((in RequestHead head) => !matches(head), AsksDetails);
    }
}
