using System.Text.RegularExpressions;

namespace Skep.Routes;

/// <summary>
/// Hides the credentials in route labels from other projects. Only settings that are known to hold none are shown. What
/// replaces the others is valid in their place, so the labels still give the same routes.
/// </summary>
public static partial class RouteSecrets
{
    private const string Hidden = "hidden";

    /// <summary>Has the form of a hash, and matches no password.</summary>
    private const string HiddenHash = "{SHA}hiddenhiddenhiddenhiddenhid=";

    private const string HiddenUsers = $"{Hidden}:{HiddenHash}";

    private const RegexOptions AnyCase = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    /// <returns>The value of a route label as other projects see it.</returns>
    public static string Mask(string label, string value) => value is "" ? value
        : CaddyBlock.Matter(label) ? MaskCaddy([.. label.Split('.').Select(CaddyBlock.NameOf)], value)
        : ShownLabel().IsMatch(label) ? value
        : UsersLabel().IsMatch(label) ? HiddenUsers
        : RuleLabel().IsMatch(label) ? ValueMatcher().Replace(value, $"${{name}}(`{Hidden}`, `{Hidden}`)")
        : AddressLabel().IsMatch(label) ? WithoutCredentials(value)
        : Hidden;

    /// <summary>
    /// Projects may define the same middleware or router, which a masked value would make look different. So such a
    /// value is taken to be the one that the project itself gives that label.
    /// </summary>
    /// <returns>The other projects' services, with those values.</returns>
    public static IEnumerable<RoutedService> AssumeEqual(IEnumerable<RoutedService> others, IEnumerable<RoutedService> own)
    {
        var known = own.SelectMany(service => service.Labels)
            .ToLookup(label => (label.Key, Mask(label.Key, label.Value)), label => label.Value);
        return others.Select(other => other with
        {
            Labels = other.Labels.ToDictionary(
                label => label.Key, label => known[(label.Key, label.Value)].FirstOrDefault(label.Value)),
        });
    }

    internal static RoutedService Mask(RoutedService service) =>
        service with { Labels = service.Labels.ToDictionary(label => label.Key, label => Mask(label.Key, label.Value)) };

    /// <param name="path">The directives from the site inwards.</param>
    private static string MaskCaddy(string[] path, string value)
    {
        var words = value.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        string Only(int count) => string.Join(' ', words.Take(count));
        string HideAfter(int count) => words.Length > count ? $"{Only(count)} {Hidden}" : value;
        return path switch
        {
            [_] => value,
            [.., "basic_auth" or "basicauth", _] => HiddenHash,
            [.., "header" or "request_header" or "header_up" or "header_down", _] => Hidden,
            [.., "header" or "request_header" or "header_up" or "header_down"] =>
                HideAfter(words is [['/' or '*' or '@', ..], ..] ? 2 : 1),
            [.., ['@', ..]] when words is ["path", ..] => value,
            [.., "import"] => Only(1),
            [.., "lb_policy"] => Only(2),
            [.., "reverse_proxy" or "forward_auth" or "uri" or "rewrite"] => WithoutCredentials(value),
            [.., "basic_auth" or "basicauth" or "copy_headers" or "encode" or "handle" or "handle_path" or "max_size"
                or "path" or "redir" or "request_body" or "respond" or "route" or "transport"] => value,
            _ => Hidden,
        };
    }

    private static string WithoutCredentials(string url) => UserOrQuery().Replace(url, "");

    [GeneratedRegex("""
        ^(skep\.ports | skep\.edge\.(redirect|strip-path|sticky|max-body|timeout) | traefik\.enable
        | traefik\.http\.routers\.[^.]+\.(rulesyntax|priority|service|middlewares|entrypoints|tls(\..+)?)
        | traefik\.http\.services\.[^.]+\.loadbalancer\.(server\.(port|scheme)|passhostheader|sticky.*)
        | traefik\.http\.middlewares\.[^.]+\.(
            (addprefix|buffering|chain|compress|inflightreq|ipallowlist|ipwhitelist|ratelimit|redirectregex|redirectscheme
                |replacepath|replacepathregex|retry|stripprefix|stripprefixregex)(\..+)?
            | basicauth\.(realm|removeheader|headerfield)
            | forwardauth\.(auth(request|response)headers(regex)?|addauthcookiestoresponse
                |trustforwardheader|tls\.insecureskipverify)
            | headers\.[^.]+))\z
        """, AnyCase | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex ShownLabel();

    [GeneratedRegex(@"^(skep\.edge\.login|traefik\..+\.basicauth\.users)\z", AnyCase)]
    private static partial Regex UsersLabel();

    [GeneratedRegex(@"^traefik\.http\.routers\.[^.]+\.rule\z", AnyCase)]
    private static partial Regex RuleLabel();

    [GeneratedRegex(@"^traefik\..+\.forwardauth\.address\z", AnyCase)]
    private static partial Regex AddressLabel();

    /// <summary>A rule can demand a token in a header or in the query.</summary>
    [GeneratedRegex("""\b(?<name>(Headers?|Query)(Regexp)?)\s*\((`[^`]*`|"(\\.|[^"\\])*"|[^)])*\)?""", AnyCase)]
    private static partial Regex ValueMatcher();

    [GeneratedRegex(@"(?<=://)[^/\s]*@|\?\S*", RegexOptions.CultureInvariant)]
    private static partial Regex UserOrQuery();
}
