using System.Text.RegularExpressions;

namespace Skep.Routes;

/// <summary>Reads Traefik's labels. As there, what one service defines, all others may name.</summary>
internal sealed partial class TraefikLabels
{
    private const string Prefix = "traefik.";

    private static readonly string[] s_httpPoints = ["web", "http", "80"];
    private static readonly string[] s_httpsPoints = ["websecure", "web-secure", "web_secure", "secure", "https", "443"];

    /// <summary>Routers, services and middlewares with their settings, by the name of the service that has them.</summary>
    private readonly Dictionary<string, ILookup<(string Kind, string Name), Setting>> _all;
    private readonly ILookup<(string Kind, string Name), string> _owners;
    private readonly TraefikMiddlewares _middlewares;

    public TraefikLabels(IReadOnlyList<RoutedService> services, ServiceNames names)
    {
        _all = services.ToDictionary(service => service.Name, Parse, StringComparer.Ordinal);
        _owners = _all.SelectMany(service => service.Value.Select(part => (part.Key, Owner: service.Key))).ToLookup(part => part.Key, part => part.Owner);
        _middlewares = new TraefikMiddlewares(Find, names);
    }

    public static bool Matter(string label) => label.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a service wants nothing of them to count.</summary>
    public static bool AreOff(IReadOnlyDictionary<string, string> labels) => labels.Any(label => label.Key.Equals("traefik.enable", StringComparison.OrdinalIgnoreCase) && label.Value.Equals("false", StringComparison.OrdinalIgnoreCase));

    public IEnumerable<Route> Read(RoutedService service, Action<string> fault)
    {
        if (AreOff(service.Labels))
            return [];
        var routes = new List<Route>();
        var routers = _all[service.Name].Where(part => part.Key.Kind == "routers").OrderBy(router => router.Key.Name, StringComparer.Ordinal).ToList();
        if (routers.Count == 0 && service.Labels.Keys.FirstOrDefault(label => OtherRouter().IsMatch(label)) is { } other)
            fault(other.Contains("frontend", StringComparison.OrdinalIgnoreCase) ? $"{other} is a label of Traefik 1: write traefik.http.routers.{service.Name}.rule=Host(`app.example.com`)"
                : $"{other} is a TCP or UDP router, which is not supported: publish the port instead (docker service "
                + "update --publish-add)");
        foreach (var router in routers)
        {
            var settings = router.ToDictionary(setting => setting.Name, setting => setting.Value, StringComparer.OrdinalIgnoreCase);
            try
            {
                routes.Add(ReadRouter(service.Name, router.Key.Name, settings));
            }
            catch (FormatException e)
            {
                fault($"Traefik router {router.Key.Name} is disabled: {e.Message}");
                if (settings.GetValueOrDefault("rule") is { Length: > 0 } rule)
                    routes.Add(WithPriority(ClosedRouter(service.Name, rule, settings), settings));
            }
        }
        return routes;
    }

    private Route ReadRouter(string service, string router, Dictionary<string, string> settings)
    {
        if (settings.Keys.FirstOrDefault(name => !RouterSetting().IsMatch(name)) is { } unknown)
            throw new FormatException($"its setting {unknown} is not supported");
        if (settings.GetValueOrDefault("tls.options", "default").Split('@')[0] != "default")
            throw new FormatException(
                "tls.options refers to Traefik's file configuration: remove it, unless clients must present certificates");
        if (settings.GetValueOrDefault("rule") is not { Length: > 0 } rule)
            throw new FormatException($"it has no rule: add the label traefik.http.routers.{router}.rule=Host(`app.example.com`)");
        var (isHttp, isHttps) = PointsOf(settings);
        var route = ServiceOf(service, router, settings.GetValueOrDefault("service")) with
        {
            Rule = RequestRule.Parse(rule),
            IsHttps = isHttps,
            IsHttp = isHttp,
            Steps = [.. LabelValue.List(settings.GetValueOrDefault("middlewares") ?? "").SelectMany(name => _middlewares.Read(service, name))],
        };
        return WithPriority(route, settings);
    }

    private static Route WithPriority(Route route, Dictionary<string, string> settings) =>
        int.TryParse(settings.GetValueOrDefault("priority"), CultureInfo.InvariantCulture, out var priority) && priority != 0
            ? route with { Priority = priority }
            : route;

    /// <summary>Keeps what can be read of a rejected router, and assumes the widest meaning for the rest.</summary>
    private static Route ClosedRouter(string service, string rule, Dictionary<string, string> settings)
    {
        Route route;
        try
        {
            route = ClosedRoutes.Of(service, RequestRule.Parse(rule), isHttp: true, isHttps: true);
        }
        catch (FormatException)
        {
            route = ClosedRoutes.Of(service, ClosedRoutes.GuessRule(rule), isHttp: true, isHttps: true);
            route = route with { IsGuessed = true, HasGuessedRule = true };
        }
        try
        {
            var (isHttp, isHttps) = PointsOf(settings);
            return route with { IsHttp = isHttp, IsHttps = isHttps };
        }
        catch (FormatException)
        {
            return route with { IsGuessed = true };
        }
    }

    /// <summary>Whether requests come by http and by https. Names of entry points are free, and there are two here.</summary>
    private static (bool IsHttp, bool IsHttps) PointsOf(Dictionary<string, string> settings)
    {
        var points = LabelValue.List(settings.GetValueOrDefault("entrypoints") ?? "").Select(point => point.ToLowerInvariant()).ToList();
        if (points.Find(point => !s_httpPoints.Contains(point) && !s_httpsPoints.Contains(point)) is { } unknown)
            throw new FormatException($"unknown entry point {unknown}: use web for HTTP, or websecure for HTTPS");
        return settings.Any(setting => setting.Key.StartsWith("tls", StringComparison.OrdinalIgnoreCase) && !setting.Value.Equals("false", StringComparison.OrdinalIgnoreCase))
            ? (false, true)
            : (points.Count == 0 || points.Exists(s_httpPoints.Contains), points.Exists(s_httpsPoints.Contains));
    }

    /// <param name="name">Null if the router does not say it, and there is one only.</param>
    private Route ServiceOf(string service, string router, string? name)
    {
        var route = new Route(service, 0, RequestRule.Of("", ""));
        if (name == "noop@internal")
            return route;
        if (name?.EndsWith("@internal", StringComparison.OrdinalIgnoreCase) == true)
            throw new FormatException($"{name} is internal to Traefik: remove this router");
        var (owner, settings) = name is null ? (service, OnlyService(service)) : Find("services", service, name) ?? throw new FormatException($"there is no service {name}: add the label traefik.http.services.{name.Split('@')[0]}.loadbalancer.server.port=8000");
        route = route with { Service = owner };
        var cookie = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var setting in settings)
        {
            var value = setting.Value;
            switch (setting.Name.ToLowerInvariant())
            {
                case "loadbalancer.server.port":
                    route = route with { Port = LabelValue.Port(value) };
                    break;
                case "loadbalancer.server.scheme":
                    route = route with
                    {
                        Protocol = Enum.TryParse<TaskProtocol>(value, ignoreCase: true, out var protocol) && !char.IsAsciiDigit(value[0]) ? protocol : throw new FormatException(
                        $"invalid service scheme '{value}': use http, https or h2c")
                    };
                    break;
                case "loadbalancer.passhostheader" when !LabelValue.Flag(value):
                    throw new FormatException(
                        "passhostheader=false is not supported: remove it, or set the hostname with the middleware "
                        + "headers.customrequestheaders.Host");
                case var sticky when sticky.StartsWith("loadbalancer.sticky", StringComparison.Ordinal):
                    cookie[sticky["loadbalancer.sticky".Length..].TrimStart('.')] = value;
                    break;
                // The engines look after the health of tasks, and the edge after the rest.
                case var known when ServiceSetting().IsMatch(known):
                    break;
                default:
                    throw new FormatException($"its service's setting {setting.Name} is not supported");
            }
        }
        return route.Port == 0 ? throw new FormatException($"its port is not known: add the label traefik.http.services.{name?.Split('@')[0] ?? router}.loadbalancer.server.port=8000") : route with { Session = CookieOf(owner, cookie) };
    }

    private IEnumerable<Setting> OnlyService(string service) => _all[service].Where(part => part.Key.Kind == "services").ToList() switch
    {
        [] => [],
        [var one] => one,
        var several => throw new FormatException(
            "its service is ambiguous: set the router's service to "
            + $"{string.Join(" or ", several.Select(part => part.Key.Name))}"),
    };

    private static SessionCookie? CookieOf(string service, Dictionary<string, string> settings)
    {
        if (settings.Count == 0 || settings.GetValueOrDefault("cookie", "true").Equals("false", StringComparison.OrdinalIgnoreCase))
            return null;
        var cookie = OwnLabels.CookieOf(service) with { IsHttpOnly = false, SameSite = null };
        foreach (var (name, value) in settings)
        {
            cookie = name switch
            {
                "" or "cookie" => cookie,
                "cookie.name" => LabelValue.Header(value, "", (name, _) => cookie with { Name = name }),
                "cookie.secure" => cookie with { IsSecure = LabelValue.Flag(value) },
                "cookie.httponly" => cookie with { IsHttpOnly = LabelValue.Flag(value) },
                "cookie.samesite" => cookie with { SameSite = value },
                "cookie.maxage" => cookie with { MaxAge = (int)LabelValue.Number(value) },
                "cookie.path" => cookie with { Path = value },
                "cookie.domain" => cookie with { Domain = value },
                _ => throw new FormatException($"its service's setting sticky.{name} is not supported"),
            };
        }
        return cookie;
    }

    /// <summary>Finds what a label names: in its own service, or else in any.</summary>
    /// <returns>The service that has it, and its settings; null if there is none.</returns>
    private (string Owner, IEnumerable<Setting> Settings)? Find(string kind, string service, string name)
    {
        // What stood in a file of Traefik's is found as well, once it stands in labels.
        var key = (kind, name.Split('@')[0].ToLowerInvariant());
        if (_all[service].Contains(key))
            return (service, _all[service][key]);
        var owners = _owners[key].ToList();
        var settings = owners.Count > 0 ? _all[owners[0]][key].ToHashSet() : [];
        return owners.Find(owner => !settings.SetEquals(_all[owner][key])) is { } other ? throw new FormatException(
            $"{name} is defined differently by {owners[0]} and {other}: rename one of them")
            : owners.Count > 0 ? (owners[0], settings) : null;
    }

    private static ILookup<(string Kind, string Name), Setting> Parse(RoutedService service) =>
        service.Labels.OrderBy(label => label.Key, StringComparer.Ordinal).Select(label => (Match: Part().Match(label.Key), label.Value)).Where(label => label.Match.Success)
            .Select(label => (Kind: label.Match.Groups[1].Value.ToLowerInvariant(), Name: label.Match.Groups[2].Value.ToLowerInvariant(), Setting: new Setting(label.Match.Groups[3].Value, label.Value)))
            .DistinctBy(part => (part.Kind, part.Name, part.Setting.Name.ToLowerInvariant())).ToLookup(part => (part.Kind, part.Name), part => part.Setting);

    [GeneratedRegex(@"^traefik\.http\.(routers|services|middlewares)\.([^.]+)\.(.+)$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Part();

    [GeneratedRegex(@"^(rule|rulesyntax|priority|service|middlewares|entrypoints|tls|tls\.(certresolver|options|domains.*)|observability.*)$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex RouterSetting();

    [GeneratedRegex(@"^loadbalancer\.(passhostheader|healthcheck.*|passivehealthcheck.*|responseforwarding.*|serverstransport|strategy|server\.weight)$", RegexOptions.CultureInvariant)]
    private static partial Regex ServiceSetting();

    [GeneratedRegex(@"^traefik\.((tcp|udp)\.routers\..*|frontend.*)$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex OtherRouter();

    /// <summary>One label, without the name of what it belongs to.</summary>
    internal sealed record Setting(string Name, string Value);
}
