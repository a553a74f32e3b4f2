using System.Text.RegularExpressions;

namespace Skep.Routes;

/// <summary>A directive of a Caddyfile, as caddy-docker-proxy makes it of labels: dots in names nest.</summary>
/// <param name="Owner">The service whose label it is.</param>
/// <param name="Name">For sites: caddy.</param>
internal sealed partial record CaddyBlock(string Owner, string Name, IReadOnlyList<string> Arguments, IReadOnlyList<CaddyBlock> Inner)
{
    private const string Root = "caddy";

    public static bool Matter(string label) => RootLabel().IsMatch(label);

    /// <summary>Whether it names a site: neither a snippet, nor what concerns Caddy itself.</summary>
    public static bool IsSite(string label, string value) => Matter(label) && !label.Contains('.', StringComparison.Ordinal) && value.Length > 0 && !value.StartsWith('(');

    /// <summary>The directive that a part of a label names, without its numbers.</summary>
    public static string NameOf(string part) =>
        Parts().Match(part) is { Success: true } match ? match.Groups[2].Value : part;

    /// <summary>The sites and snippets of a service.</summary>
    public static IReadOnlyList<CaddyBlock> Read(RoutedService service)
    {
        var labels = service.Labels.Where(label => Matter(label.Key)).OrderBy(label => label.Key, StringComparer.Ordinal).Select(label => (Path: label.Key.Split('.'), label.Value)).ToList();
        return InnerOf([], labels, service.Name);
    }

    private static List<CaddyBlock> InnerOf(string[] path, IReadOnlyList<(string[] Path, string Value)> labels, string service) =>
        [.. labels.Where(label => label.Path.Length > path.Length).GroupBy(label => label.Path[path.Length], StringComparer.Ordinal).Select(group =>
        {
            var (number, name) = Parts().Match(group.Key) is { Success: true } match ? (match.Groups[1].Value, match.Groups[2].Value) : ("", group.Key);
            var value = group.FirstOrDefault(label => label.Path.Length == path.Length + 1).Value ?? "";
            return (Order: number.Length > 0 ? int.Parse(number, CultureInfo.InvariantCulture) : int.MaxValue, Block: new CaddyBlock(service, name, ArgumentsOf(value, service), InnerOf([.. path, group.Key], [.. group], service)));
        }).OrderBy(one => one.Order).Select(one => one.Block)];

    private static List<string> ArgumentsOf(string value, string service)
    {
        var text = Upstreams().Replace(value, match => $"{(match.Groups["scheme"].Success ? match.Groups["scheme"].Value : "http")}://{service}:{(match.Groups["port"].Success ? match.Groups["port"].Value : "80")}");
        return [.. Words().Matches(text).Select(word => word.Groups[1].Success ? Unescape(word.Groups[1].Value) : word.Groups[2].Success ? word.Groups[2].Value : word.Value)];
    }

    /// <summary>An unknown escape stays as it is, as in a Caddyfile. It must not fail the routes of all services.</summary>
    private static string Unescape(string text)
    {
        try
        {
            return Regex.Unescape(text);
        }
        catch (ArgumentException)
        {
            return text;
        }
    }

    [GeneratedRegex($@"^{Root}(_[0-9]+)?(\..+)?$", RegexOptions.CultureInvariant)]
    private static partial Regex RootLabel();

    /// <summary>A number before the name is its place, and one after it keeps directives apart.</summary>
    [GeneratedRegex("^(?:([0-9]{1,8})_)?(.+?)(?:_[0-9]+)?$", RegexOptions.CultureInvariant)]
    private static partial Regex Parts();

    [GeneratedRegex(@"\{\{\s*upstreams(?:\s+(?<scheme>https?|h2c))?(?:\s+(?<port>[0-9]{1,5}))?\s*\}\}", RegexOptions.CultureInvariant)]
    private static partial Regex Upstreams();

    [GeneratedRegex(@"""((?:[^""\\]|\\.)*)""|`([^`]*)`|\S+", RegexOptions.CultureInvariant | RegexOptions.Singleline)]
    private static partial Regex Words();
}
