using System.Text.RegularExpressions;

namespace Skep.Routes;

/// <summary>The words of rules, as Traefik 3 knows them, and in the forms of Traefik 2 where these mean something else.</summary>
internal static partial class RuleMatchers
{
    /// <exception cref="FormatException">There is no such word, or it needs other values.</exception>
    public static RulePart Of(string name, IReadOnlyList<string> values)
    {
        if (values.Any(value => value.Length == 0) && !name.StartsWith("Header", StringComparison.OrdinalIgnoreCase))
            throw new FormatException($"{name}(…) needs a non-empty argument");
        switch (name.ToUpperInvariant())
        {
            case "HOST" or "HOSTHEADER":
                return Host(values);
            case "HOSTREGEXP":
                var hosts = Expressions(values.Select(value => Template(value, "[^.]+") ?? value), RegexOptions.IgnoreCase);
                return RulePart.Of((in RequestHead head) => IsMatch(hosts, head.Host));
            case "PATH":
                return values.Any(value => Template(value, "[^/]+") is not null) ? PathRegexp(values.Select(value => Template(value, "[^/]+") ?? $"^{Regex.Escape(value)}$")) : RulePart.Of((in RequestHead head) => values.Contains(head.Path));
            case "PATHPREFIX":
                return values.Any(value => Template(value, "[^/]+") is not null) ? PathRegexp(values.Select(value => Template(value, "[^/]+")?[..^1] ?? $"^{Regex.Escape(value)}")) : RulePart.Of((in RequestHead head) => BeginsWithAny(head.Path, values));
            case "PATHREGEXP":
                return PathRegexp(values);
            case "METHOD":
                return RulePart.Of((in RequestHead head) => values.Contains(head.Method, StringComparer.OrdinalIgnoreCase));
            case "HEADER" or "HEADERS":
                return Pairs(name, values, (details, key) => details.Header(key), value => found => value.Length == 0 || found == value);
            case "HEADERREGEXP" or "HEADERSREGEXP":
                return Pairs(name, values, (details, key) => details.Header(key), Fits);
            case "QUERY":
                // Traefik 2: Query(`name=value`, …).
                return values[0].Contains('=', StringComparison.Ordinal)
                    ? Pairs(name, [.. values.SelectMany(value => value.Split('=', 2))], (details, key) => details.Query(key), value => Template(value, ".+") is { } template ? Fits(template) : found => found == value)
                    : Pairs(name, values.Count == 1 ? [values[0], ""] : values, (details, key) => details.Query(key), value => found => found == value);
            case "QUERYREGEXP":
                return Pairs(name, values.Count == 1 ? [values[0], ""] : values, (details, key) => details.Query(key), Fits);
            case "CLIENTIP":
                var ranges = values.Select(AddressRange.Parse).ToArray();
                return RulePart.Of((in RequestHead head) => head.Details?.Client is { } client && AddressRange.Contain(ranges, client), asksDetails: true);
            default:
                throw new FormatException(
                    $"{name}(…) is not supported. Supported: Host, HostRegexp, Path, PathPrefix, PathRegexp, Method, "
                    + "Header, HeaderRegexp, Query, QueryRegexp and ClientIP");
        }
    }

    /// <param name="hosts">Names, or *.example.com for all that are one part longer.</param>
    public static RulePart Host(IReadOnlyList<string> hosts)
    {
        var names = hosts.Select(host => Hostname.ToAscii(host.TrimEnd('.'))).ToArray();
        return new(
            (in RequestHead head) =>
            {
                foreach (var name in names)
                {
                    if (name.StartsWith('*') ? IsBelow(head.Host, name) : name.Equals(head.Host, StringComparison.OrdinalIgnoreCase))
                        return true;
                }
                return false;
            },
            names, IsForHosts: !names.Any(name => name.StartsWith('*')), AsksDetails: false);
    }

    /// <summary>A path and all that is below it.</summary>
    public static RulePart Below(string path) =>
        RulePart.Of((in RequestHead head) => head.Path.StartsWith(path, StringComparison.Ordinal) && (head.Path.Length == path.Length || head.Path[path.Length] == '/'));

    private static bool IsBelow(string host, string wildcard) => host.IndexOf('.', StringComparison.Ordinal) is var dot and > 0 && host.AsSpan(dot).Equals(wildcard.AsSpan(1), StringComparison.OrdinalIgnoreCase);

    private static bool BeginsWithAny(string path, IReadOnlyList<string> prefixes)
    {
        foreach (var prefix in prefixes)
        {
            if (path.StartsWith(prefix, StringComparison.Ordinal))
                return true;
        }
        return false;
    }

    private static RulePart PathRegexp(IEnumerable<string> texts)
    {
        var paths = Expressions(texts);
        return RulePart.Of((in RequestHead head) => IsMatch(paths, head.Path));
    }

    /// <summary>Each second value belongs to the name before it. All must fit.</summary>
    private static RulePart Pairs(string name, IReadOnlyList<string> values, Func<IRequestDetails, string, IReadOnlyList<string?>> find, Func<string, Func<string, bool>> fit)
    {
        if (values.Count % 2 != 0)
            throw new FormatException($"{name}(…) needs a name and a value");
        var pairs = values.Chunk(2).Select(pair => (Key: pair[0], Fits: fit(pair[1]))).ToArray();
        return RulePart.Of((in RequestHead head) => head.Details is { } details && Array.TrueForAll(pairs, pair => find(details, pair.Key).Any(value => pair.Fits(value ?? ""))), asksDetails: true);
    }

    private static Func<string, bool> Fits(string expression)
    {
        var read = LabelExpression.Read(expression);
        return read.IsMatch;
    }

    private static Regex[] Expressions(IEnumerable<string> texts, RegexOptions options = RegexOptions.None) => [.. texts.Select(text => LabelExpression.Read(text, options))];

    private static bool IsMatch(Regex[] expressions, string text)
    {
        foreach (var expression in expressions)
        {
            if (expression.IsMatch(text))
                return true;
        }
        return false;
    }

    /// <summary>The regular expression of Traefik 2's <c>{name:[a-z]+}.example.com</c>; null if the text has no such part.</summary>
    /// <param name="usual">What {name} alone stands for.</param>
    private static string? Template(string text, string usual)
    {
        if (!TemplatePart().IsMatch(text))
            return null;
        var expression = new System.Text.StringBuilder("^");
        for (var at = 0; at < text.Length;)
        {
            var end = at;
            if (text[at] == '{')
            {
                for (var depth = 0; end < text.Length && ((depth += text[end] switch { '{' => 1, '}' => -1, _ => 0 }) > 0);)
                    end++;
                if (end == text.Length)
                    throw new FormatException($"unclosed bracket in {text}");
                var colon = text.IndexOf(':', at, end - at);
                expression.Append(CultureInfo.InvariantCulture, $"(?:{(colon < 0 ? usual : text[(colon + 1)..end])})");
                at = end + 1;
                continue;
            }
            while (end < text.Length && text[end] != '{')
                end++;
            expression.Append(Regex.Escape(text[at..end]));
            at = end;
        }
        return expression.Append('$').ToString();
    }

    [GeneratedRegex(@"\{[A-Za-z_][A-Za-z0-9_-]*(:|\})", RegexOptions.CultureInvariant)]
    private static partial Regex TemplatePart();
}
