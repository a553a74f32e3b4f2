using System.Text.RegularExpressions;

namespace Skep.Routes;

/// <summary>Makes steps of Traefik's middlewares.</summary>
/// <param name="find">Gives the settings of what a service names.</param>
/// <param name="names">Those of services.</param>
/// <param name="note">See <see cref="RouteTable.Notes"/>.</param>
internal sealed class TraefikMiddlewares(
    Func<string, string, string, (string Owner, IEnumerable<TraefikLabels.Setting> Settings)?> find, ServiceNames names, Action<string, string> note)
{
    private const int DeepestChain = 10;

    /// <summary>Names by which everybody knows what Traefik's own stack defines. That stack is gone where the edges are.</summary>
    private static readonly string[] s_toHttps = ["https-redirect", "redirect-https", "redirect-to-https"];

    private const string Known = "addprefix, basicauth, buffering, chain, compress, forwardauth, headers, inflightreq, ipallowlist, ratelimit, redirectregex, redirectscheme, replacepath, replacepathregex, retry, stripprefix and stripprefixregex";

    /// <summary>Of one router. Nested chains multiply, and every manager and proxy expands them.</summary>
    private const int MaxCount = 100;

    private int _count;

    /// <exception cref="FormatException">It is not understood.</exception>
    public IEnumerable<RouteStep> Read(string service, string name) => Read(service, name, 0);

    private IEnumerable<RouteStep> Read(string service, string name, int depth)
    {
        if (depth > DeepestChain)
            throw new FormatException($"the middleware {name} is a chain that contains itself");
        if (++_count > MaxCount)
            throw new FormatException($"it has more than {MaxCount} middlewares, with those of its chains");
        var plain = name.Split('@')[0];
        var (owner, labels) = find("middlewares", service, name)
            ?? (s_toHttps.Contains(plain) ? (service, [new("redirectscheme.scheme", "https")]) : throw new FormatException(
                $"no label defines the middleware {name}: add traefik.http.middlewares.{plain}.… to any service"));
        var settings = new MiddlewareSettings(labels);
        try
        {
            IReadOnlyList<RouteStep> steps = settings.Kind switch
            {
                "chain" => [.. settings.List("middlewares").SelectMany(part => Read(owner, part, depth + 1))],
                "stripprefix" => Strip(settings),
                "stripprefixregex" => StripExpression(settings),
                "addprefix" => AddPrefix(settings),
                "replacepath" => ReplacePath(settings),
                "replacepathregex" => ReplacePathExpression(settings),
                "redirectscheme" => RedirectScheme(settings),
                "redirectregex" => RedirectExpression(settings),
                "basicauth" => Login(settings),
                "forwardauth" => AskLogin(settings, owner),
                "ipallowlist" or "ipwhitelist" => [AllowList(settings)],
                "inflightreq" => [new ConcurrencyLimit($"{owner}/{plain}", settings.Need("amount", LabelValue.Number))],
                "buffering" => Buffering(settings),
                "ratelimit" => RateLimit(settings, $"{owner}/{name}"),
                "headers" => TraefikHeaders.Read(settings),
                "compress" => Compress(settings),
                // What cannot have reached a task goes to another one anyway.
                "retry" => settings.Pass("attempts", "initialinterval", "timeout"),
                _ => throw new FormatException($"'{settings.Kind}' is not supported. Supported: {Known}"),
            };
            settings.End();
            if (settings.Ignored.Count > 0)
                note(service, $"these settings of Traefik middleware {plain} have no effect: {string.Join(", ", settings.Ignored)}");
            if (settings.Kind == "buffering")
                note(service, $"Traefik middleware {plain} only limits the size of requests. They are streamed, not buffered");
            return steps;
        }
        catch (FormatException e) when (settings.Kind != "chain")
        {
            throw new FormatException($"its middleware {name}: {e.Message}", e);
        }
    }

    private static AllowedClients AllowList(MiddlewareSettings settings) => new(
        [.. settings.Need("sourcerange", LabelValue.List).Select(AddressRange.Parse)],
        settings.Take("rejectstatuscode", text => (int)LabelValue.Number(text), 403))
    {
        Depth = settings.Take("ipstrategy.depth", text => (int)Math.Min(LabelValue.Number(text), int.MaxValue), 0),
    };

    private static IReadOnlyList<RouteStep> Strip(MiddlewareSettings settings)
    {
        settings.Pass("forceslash");
        return [PathChange.Without(settings.Need("prefixes", LabelValue.List))];
    }

    private static IReadOnlyList<RouteStep> StripExpression(MiddlewareSettings settings)
    {
        var expressions = settings.Need("regex", LabelValue.List).Select(text => LabelExpression.Read(text)).ToList();
        return [PathChange.Without(path => expressions.Select(expression => expression.Match(path))
            .FirstOrDefault(match => match is { Success: true, Index: 0, Length: > 0 })?.Value)];
    }

    private static IReadOnlyList<RouteStep> AddPrefix(MiddlewareSettings settings)
    {
        var prefix = settings.Need("prefix", text => text);
        return [PathChange.To(path => prefix + path)];
    }

    private static IReadOnlyList<RouteStep> ReplacePath(MiddlewareSettings settings)
    {
        var path = settings.Need("path", text => text);
        return [PathChange.To(_ => path) with { IsReported = true }];
    }

    private static IReadOnlyList<RouteStep> ReplacePathExpression(MiddlewareSettings settings)
    {
        var (expression, replacement) = (settings.Need("regex", text => LabelExpression.Read(text.Trim())), settings.Need("replacement", text => text.Trim()));
        string Replace(string path) => RequestTarget.MergeSlashes(RequestTarget.Normalize(path)) is var normal && expression.IsMatch(normal)
            ? expression.Replace(normal, replacement)
            : path;
        return [PathChange.To(Replace) with { IsReported = true }];
    }

    private static IReadOnlyList<RouteStep> RedirectScheme(MiddlewareSettings settings)
    {
        var (scheme, port) = (settings.Need("scheme", text => text), settings.Take("port", text => $":{LabelValue.Port(text)}", ""));
        var suffix = port == (scheme == "https" ? ":443" : ":80") ? "" : port;
        return [new Redirect(asked => asked.Scheme == scheme && (suffix.Length == 0 || asked.Host == asked.Name + suffix) ? null : (asked with { Scheme = scheme, Host = asked.Name + suffix }).ToString(), settings.Take("permanent", LabelValue.Flag, false) | settings.Take("forcepermanentredirect", LabelValue.Flag, false))];
    }

    private static IReadOnlyList<RouteStep> RedirectExpression(MiddlewareSettings settings)
    {
        var (expression, replacement) = (settings.Need("regex", text => LabelExpression.Read(text)), settings.Need("replacement", text => text));
        string? Target(RequestAddress asked)
        {
            var url = (asked with { Path = RequestTarget.Normalize(asked.Path) }).ToString();
            return expression.Replace(url, replacement) is var target && target != url ? target : null;
        }
        return [new Redirect(Target, settings.Take("permanent", LabelValue.Flag, false), settings.Take("statuscode", text => (int?)LabelValue.Number(text), null))];
    }

    private static IReadOnlyList<RouteStep> Login(MiddlewareSettings settings) =>
        settings.Take("usersfile", text => text, "").Length > 0 ? throw new FormatException(
            "usersfile is not supported: put its lines into the users label, separated by commas")
        : [new Login(settings.Need("users", PasswordHashes.Read), settings.Take("realm", LabelValue.Realm, "traefik")) { IsHidden = settings.Take("removeheader", LabelValue.Flag, false), NameHeader = settings.Take("headerfield", text => LabelValue.Header(text, "", (name, _) => name), null) }];

    private IReadOnlyList<RouteStep> AskLogin(MiddlewareSettings settings, string owner)
    {
        // The service always gets the edge's own X-Forwarded headers, and any certificate of it is accepted.
        settings.Take("trustforwardheader", LabelValue.Flag, false);
        settings.Take("tls.insecureskipverify", LabelValue.Flag, false);
        settings.Pass("maxresponsebodysize");
        var headers = settings.List("authresponseheaders");
        return
        [
            settings.Need("address", address => AskedLogin.Of(address, headers, name => names.Find(owner, name))) with
            {
                HeaderPattern = settings.Take("authresponseheadersregex", text => LabelExpression.Read(text, RegexOptions.IgnoreCase), null),
                Cookies = settings.List("addauthcookiestoresponse"),
                RequestHeaders = settings.List("authrequestheaders"),
            },
        ];
    }

    private static IReadOnlyList<RouteStep> Buffering(MiddlewareSettings settings)
    {
        // Nothing is buffered here, so answers need no limit.
        settings.Pass("memrequestbodybytes", "memresponsebodybytes", "maxresponsebodybytes", "retryexpression");
        return settings.Take("maxrequestbodybytes", LabelValue.Number, 0) is > 0 and var most ? [new BodyLimit(most)] : [];
    }

    private static IReadOnlyList<RouteStep> RateLimit(MiddlewareSettings settings, string name)
    {
        var average = settings.Take("average", LabelValue.Number, 0);
        return average == 0 ? settings.Pass("period", "burst") : [new RateLimit(name, average / settings.Take("period", LabelValue.Duration, TimeSpan.FromSeconds(1)).TotalSeconds, (int)Math.Max(1, settings.Take("burst", LabelValue.Number, 1)))];
    }

    private static IReadOnlyList<RouteStep> Compress(MiddlewareSettings settings)
    {
        if (!settings.Take("", text => text.Length == 0 || LabelValue.Flag(text), true))
            return [];
        settings.Pass("encodings", "defaultencoding");
        return
        [
            new Compression
            {
                Included = settings.List("includedcontenttypes"),
                Excluded = settings.List("excludedcontenttypes"),
                MinBytes = settings.Take("minresponsebodybytes", LabelValue.Number, new Compression().MinBytes),
            },
        ];
    }
}

/// <summary>The settings of one middleware. Each is taken by who understands it; one that is left opens nothing.</summary>
internal sealed class MiddlewareSettings
{
    private readonly Dictionary<string, string> _left;

    public MiddlewareSettings(IEnumerable<TraefikLabels.Setting> labels)
    {
        var all = labels.Select(label => (Parts: label.Name.Split('.', 2), label.Value)).ToList();
        Kind = all[0].Parts[0].ToLowerInvariant();
        if (all.Exists(label => !label.Parts[0].Equals(Kind, StringComparison.OrdinalIgnoreCase)))
            throw new FormatException("a Traefik middleware has one type: define several, and list them all in the router");
        _left = all.ToDictionary(label => label.Parts is [_, var name] ? name : "", label => label.Value, StringComparer.OrdinalIgnoreCase);
    }

    public string Kind { get; }

    /// <summary>The settings that were accepted without effect.</summary>
    public List<string> Ignored { get; } = [];

    public T Take<T>(string name, Func<string, T> read, T usual)
    {
        if (!_left.Remove(name, out var value))
            return usual;
        try
        {
            return read(value);
        }
        catch (FormatException e)
        {
            throw new FormatException($"{name}: {e.Message}", e);
        }
    }

    /// <exception cref="FormatException">It is not there.</exception>
    public T Need<T>(string name, Func<string, T> read) => _left.ContainsKey(name) ? Take(name, read, default!) : throw new FormatException($"it needs the setting {Kind}.{name}");

    public string[] List(string name) => Take(name, LabelValue.List, []);

    /// <summary>Takes all whose names begin so, with the rest of their names.</summary>
    public IReadOnlyList<(string Name, string Value)> TakeAll(string prefix)
    {
        var found = _left.Where(setting => setting.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)).Select(setting => (setting.Key[prefix.Length..], setting.Value)).ToList();
        found.ForEach(setting => _left.Remove(prefix + setting.Item1));
        return found;
    }

    /// <summary>Takes what changes nothing here.</summary>
    public IReadOnlyList<RouteStep> Pass(params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            if (_left.Remove(name))
                Ignored.Add(name);
        }
        return [];
    }

    /// <exception cref="FormatException">Something is left.</exception>
    public void End()
    {
        if (_left.Count > 0)
            throw new FormatException($"the setting {Kind}.{_left.Keys.First()} is not supported");
    }
}
