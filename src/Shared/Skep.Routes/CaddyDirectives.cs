using System.Text.RegularExpressions;

namespace Skep.Routes;

/// <summary>Makes routes of what stands in one of Caddy's sites.</summary>
/// <param name="services">The names that may be asked.</param>
internal sealed partial class CaddyDirectives(ServiceNames services, Action<string, string> note)
{
    /// <summary>What the routes of a handle block gain over those around it.</summary>
    public const int HandlePriority = 1_000;

    private const string Known = "basic_auth, encode, forward_auth, handle, handle_path, header, import, log, redir, request_body, request_header, respond, reverse_proxy, rewrite, route, tls and uri strip_prefix";

    /// <summary>The order in which Caddy does them, wherever they stand.</summary>
    private static readonly string[] s_order = ["tls", "log", "header", "request_body", "redir", "rewrite", "uri", "basic_auth", "basicauth", "forward_auth", "request_header", "encode", "handle", "handle_path", "route", "respond", "reverse_proxy"];

    /// <summary>What the edge tells applications anyway.</summary>
    private static readonly string[] s_told = ["host {host}", "host {hostport}", "x-real-ip {remote_host}", "x-real-ip {remote}", "x-forwarded-for {remote_host}", "x-forwarded-for {remote}", "x-forwarded-proto {scheme}", "x-forwarded-host {host}", "x-forwarded-host {hostport}"];

    /// <param name="steps">What happens to requests before.</param>
    /// <param name="isInOrder">They are done as they stand there.</param>
    public IReadOnlyList<Route> Read(IReadOnlyList<CaddyBlock> directives, CaddyRule rule, IReadOnlyList<RouteStep> steps, bool isInOrder = false)
    {
        rule = rule.Name(directives.Where(IsMatcher));
        var (routes, own, redirects) = (new List<Route>(), new List<RouteStep>(steps), directives.FirstOrDefault(directive => directive.Name is "redir" or "respond"));
        foreach (var directive in directives.Where(directive => !IsMatcher(directive)).OrderBy(directive => isInOrder ? 0 : Array.IndexOf(s_order, directive.Name)))
        {
            try
            {
                var hasMatcher = directive.Arguments is [['/' or '*' or '@', ..], ..] && (directive.Arguments.Count > 1 || directive.Name is not ("redir" or "rewrite"));
                var (only, arguments) = hasMatcher ? (directive.Arguments[0], [.. directive.Arguments.Skip(1)]) : ("*", directive.Arguments);
                var part = rule.And(only);
                switch (directive.Name)
                {
                    case "handle" or "handle_path":
                        routes.AddRange(Read(directive.Inner, part, directive.Name == "handle" ? own : [.. own, Strip(only.TrimEnd('*').TrimEnd('/'))]).Select(route => route with { Priority = route.Priority + HandlePriority }));
                        break;
                    case "route":
                        routes.AddRange(Read(directive.Inner, part, own, isInOrder: true));
                        break;
                    case "reverse_proxy":
                        routes.Add(Proxy(directive, arguments, part, own));
                        break;
                    default:
                        own.AddRange(StepsOf(directive, arguments).Select(step => only == "*" ? step : step with { Only = part.ToRule() }));
                        break;
                }
            }
            catch (FormatException e) when (e is not CaddyFault)
            {
                throw new CaddyFault(directive, $"{directive.Name}: {e.Message}");
            }
        }
        if (redirects is not null)
            routes.Add(new Route(redirects.Owner, 0, rule.ToRule()) { Steps = own });
        return routes.Count > 0 ? routes : throw new FormatException(
            "it routes to no service: add the label caddy.reverse_proxy={{upstreams 8000}}");
    }

    public static bool IsMatcher(CaddyBlock directive) => directive.Name.StartsWith('@');

    private static PathChange Strip(string prefix) => PathChange.Without([prefix], StringComparison.OrdinalIgnoreCase);

    private IEnumerable<RouteStep> StepsOf(CaddyBlock directive, IReadOnlyList<string> arguments) => (directive.Name, arguments) switch
    {
        // The edge has its own certificates and its own log.
        ("tls", _) when !directive.Inner.Any(inner => inner.Name == "client_auth") => Ignore(directive),
        ("tls", _) => throw new FormatException("client_auth is not supported"),
        ("log", _) => Ignore(directive),
        ("respond", _) when directive.Inner.Count == 0 => [Respond(arguments)],
        ("encode", _) => [new Compression()],
        ("header", _) => HeadersOf(directive, arguments).Select(header => LabelValue.Header(header.Name, header.Value, (name, value) => new ResponseHeader(name, value))),
        ("request_header", _) => HeadersOf(directive, arguments).Select(header => LabelValue.Header(header.Name, header.Value, (name, value) => new RequestHeader(name, value))),
        ("request_body", []) when directive.Inner is [{ Name: "max_size", Arguments: [var size] }] => [new BodyLimit(LabelValue.Size(size))],
        ("redir", [var to]) => [Redirect(to, "temporary")],
        ("redir", [var to, var kind]) => [Redirect(to, kind)],
        ("uri", ["strip_prefix", var prefix]) => [Strip(prefix)],
        ("rewrite", [var to]) when PathTarget().Match(to) is { Success: true } match => [PathChange.To(path => match.Groups[1].Value + (match.Groups[2].Success ? path : ""))],
        ("basic_auth" or "basicauth", [] or ["bcrypt"] or ["bcrypt", _]) => [new Login(PasswordHashes.Read(string.Join(' ', directive.Inner.Select(user => $"{user.Name}:{HashOf(string.Concat(user.Arguments))}"))), arguments.Count > 1 ? LabelValue.Realm(arguments[1]) : "restricted")],
        ("forward_auth", [var to]) when directive.Inner.All(inner => inner is { Name: "uri", Arguments.Count: 1 } or { Name: "copy_headers" }) => [AskedLogin.Of(
            $"http://{to}{directive.Inner.FirstOrDefault(inner => inner.Name == "uri")?.Arguments[0]}",
            [.. directive.Inner.Where(inner => inner.Name == "copy_headers").SelectMany(inner => inner.Arguments.Concat(inner.Inner.Select(header => header.Name))).Select(header => LabelValue.Header(header, "", (name, _) => name))],
            name => services.Find(directive.Owner, name))],
        _ => throw new FormatException($"this directive is not supported. Supported, in their simple forms: {Known}"),
    };

    private RouteStep[] Ignore(CaddyBlock directive)
    {
        note(directive.Owner, $"Caddy's {directive.Name} has no effect");
        return [];
    }

    private static FixedResponse Respond(IReadOnlyList<string> arguments)
    {
        var (body, status) = arguments switch
        {
            [] => ("", 200),
            [{ Length: 3 } code] when code.All(char.IsAsciiDigit) => ("", LabelValue.Number(code)),
            [var text] => (text, 200),
            [var text, var code] => (text, LabelValue.Number(code)),
            _ => throw new FormatException("specify a body, a status or both. Quote a body with spaces"),
        };
        return status is < 200 or > 599 ? throw new FormatException($"invalid status {status}")
            : CaddyPlaceholder().Match(body) is { Success: true } placeholder ? throw new FormatException($"{placeholder} is not supported")
            : new((int)status, status is 204 or 205 or 304 ? "" : body);
    }

    /// <summary>In one line, or as a block with a line for each. A hyphen removes, and &gt; waits for the application's own.</summary>
    private static IEnumerable<(string Name, string Value)> HeadersOf(CaddyBlock directive, IReadOnlyList<string> arguments) =>
        directive.Inner.Select(inner => (inner.Name, inner.Arguments)).Concat(arguments.Count > 0 ? [(arguments[0], [.. arguments.Skip(1)])] : [])
            .Select(header => header switch
            {
                (['-', .. var name], []) => (name, ""),
                (['+' or '?', ..], _) or (_, not [_]) => throw new FormatException(
                    $"{header.Item1} is not supported: specify a name and one value"),
                (_, [var value]) when Placeholder().IsMatch(value) => throw new FormatException(
                    $"{value} is not supported"),
                (var name, [var value]) => (name.TrimStart('>'), value),
            });

    private static Redirect Redirect(string to, string kind)
    {
        if (Placeholder().Matches(to).Select(place => place.Value).FirstOrDefault(place => place is not ("{uri}" or "{path}" or "{query}" or "{host}" or "{hostport}" or "{scheme}")) is { } unknown)
            throw new FormatException($"{unknown} is not supported");
        var status = kind switch { "permanent" => 301, "temporary" => 302, _ => (int)LabelValue.Number(kind) };
        return status is < 300 or > 308 ? throw new FormatException(
            $"{status} is not a redirect status: use one such as 301") : new Redirect(
            asked => Placeholder().Replace(to, place => place.Value switch
            {
                "{uri}" => asked.Path + asked.Query,
                "{path}" => asked.Path,
                "{query}" => asked.Query.TrimStart('?'),
                "{host}" => asked.Name,
                "{hostport}" => asked.Host,
                _ => asked.Scheme,
            }), status is 301 or 308, status);
    }

    /// <summary>Older ones are wrapped in base64.</summary>
    private static string HashOf(string text)
    {
        var bytes = new byte[text.Length];
        return !text.StartsWith('$') && Convert.TryFromBase64String(text, bytes, out var length) ? System.Text.Encoding.UTF8.GetString(bytes, 0, length).Trim() : text;
    }

    private Route Proxy(CaddyBlock directive, IReadOnlyList<string> arguments, CaddyRule rule, IReadOnlyList<RouteStep> steps)
    {
        if (arguments is not [var target] || Target().Match(target) is not { Success: true } match || !services.Contains(match.Groups["service"].Value))
            throw new FormatException(
                "it can only proxy to its own service: write {{upstreams 8000}}, with the container's port");
        var (protocol, own) = (match.Groups["scheme"].Value switch { "https" => TaskProtocol.Https, "h2c" => TaskProtocol.H2c, _ => TaskProtocol.Http }, new List<RouteStep>(steps));
        SessionCookie? session = null;
        foreach (var setting in directive.Inner)
        {
            switch (setting.Name)
            {
                case "header_up" when s_told.Contains(string.Join(' ', setting.Arguments).ToLowerInvariant()):
                    break;
                case "header_up":
                    own.AddRange(StepsOf(setting with { Name = "request_header" }, setting.Arguments));
                    break;
                case "header_down":
                    own.AddRange(StepsOf(setting with { Name = "header" }, setting.Arguments));
                    break;
                case "transport" when setting.Arguments is ["http"] && setting.Inner.All(inner => inner.Name is "tls" or "tls_insecure_skip_verify"):
                    protocol = setting.Inner.Count > 0 ? TaskProtocol.Https : protocol;
                    break;
                case "lb_policy" when setting.Arguments is ["cookie"] or ["cookie", _]:
                    session = LabelValue.Header(setting.Arguments.ElementAtOrDefault(1) ?? "lb", "", (name, _) => new SessionCookie(name));
                    break;
                // Responses are always flushed, and tasks take turns.
                case "flush_interval":
                case "lb_policy" when setting.Arguments is ["round_robin"]:
                    break;
                case "lb_policy" when setting.Arguments is ["random" or "least_conn"]:
                case "health_uri" or "health_interval" or "health_timeout" or "health_status":
                    Ignore(setting);
                    break;
                default:
                    throw new FormatException($"{setting.Name} is not supported");
            }
        }
        return new Route(match.Groups["service"].Value, LabelValue.Port(match.Groups["port"].Value), rule.ToRule()) { Protocol = protocol, Steps = own, Session = session };
    }

    [GeneratedRegex(@"^(?<scheme>https?|h2c)://(?<service>[^:/]+):(?<port>[0-9]+)$", RegexOptions.CultureInvariant)]
    private static partial Regex Target();

    [GeneratedRegex(@"^(/[^{}?]*)(\{path\}|\{uri\})?$", RegexOptions.CultureInvariant)]
    private static partial Regex PathTarget();

    [GeneratedRegex(@"\{[^{}]*\}", RegexOptions.CultureInvariant)]
    private static partial Regex Placeholder();

    /// <summary>Unlike <see cref="Placeholder"/>, it does not match JSON.</summary>
    [GeneratedRegex(@"\{[\w.$-]+\}", RegexOptions.CultureInvariant)]
    private static partial Regex CaddyPlaceholder();
}
