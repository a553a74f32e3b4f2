namespace Skep.Routes;

/// <summary>Makes steps of Traefik's middleware for headers.</summary>
internal static class TraefikHeaders
{
    public static IReadOnlyList<RouteStep> Read(MiddlewareSettings settings)
    {
        // Traefik 3 has dropped these too.
        settings.Pass("sslredirect", "ssltemporaryredirect", "sslhost", "sslforcehost");
        settings.Ignored.AddRange(settings.TakeAll("sslproxyheaders.").Select(header => $"sslproxyheaders.{header.Name}"));
        return
        [
            .. CrossOrigin(settings),
            .. settings.TakeAll("customrequestheaders.").Select(header => LabelValue.Header(header.Name, header.Value, (name, value) => new RequestHeader(name, value))),
            .. settings.TakeAll("customresponseheaders.").Select(header => Response(header.Name, header.Value)),
            .. Transport(settings),
            .. Fixed(settings, "framedeny", "X-Frame-Options", "DENY"),
            .. Fixed(settings, "contenttypenosniff", "X-Content-Type-Options", "nosniff"),
            .. Fixed(settings, "browserxssfilter", "X-XSS-Protection", "1; mode=block"),
            .. Given(settings, "customframeoptionsvalue", "X-Frame-Options"),
            .. Given(settings, "custombrowserxssvalue", "X-XSS-Protection"),
            .. Given(settings, "contentsecuritypolicy", "Content-Security-Policy"),
            .. Given(settings, "contentsecuritypolicyreportonly", "Content-Security-Policy-Report-Only"),
            .. Given(settings, "referrerpolicy", "Referrer-Policy"),
            .. Given(settings, "permissionspolicy", "Permissions-Policy"),
            .. Given(settings, "featurepolicy", "Feature-Policy"),
        ];
    }

    private static ResponseHeader Response(string name, string value) => LabelValue.Header(name, value, (name, value) => new ResponseHeader(name, value));

    private static IEnumerable<RouteStep> Fixed(MiddlewareSettings settings, string setting, string header, string value) => settings.Take(setting, LabelValue.Flag, false) ? [new ResponseHeader(header, value)] : [];

    private static IEnumerable<RouteStep> Given(MiddlewareSettings settings, string setting, string header) => settings.Take(setting, text => text, "") is { Length: > 0 } value ? [Response(header, value)] : [];

    private static IEnumerable<RouteStep> Transport(MiddlewareSettings settings)
    {
        var seconds = settings.Take("stsseconds", LabelValue.Number, 0);
        var value = $"max-age={seconds}{(settings.Take("stsincludesubdomains", LabelValue.Flag, false) ? "; includeSubDomains" : "")}{(settings.Take("stspreload", LabelValue.Flag, false) ? "; preload" : "")}";
        var isForced = settings.Take("forcestsheader", LabelValue.Flag, false);
        return seconds > 0 ? [new ResponseHeader("Strict-Transport-Security", value) { IsHttpsOnly = !isForced }] : [];
    }

    private static IEnumerable<RouteStep> CrossOrigin(MiddlewareSettings settings)
    {
        var origins = settings.List("accesscontrolalloworiginlist");
        var expressions = settings.List("accesscontrolalloworiginlistregex").Select(text => LabelExpression.Read(text)).ToList();
        var hasCredentials = settings.Take("accesscontrolallowcredentials", LabelValue.Flag, false);
        var step = new CrossOrigin
        {
            HasCredentials = hasCredentials,
            Headers = settings.List("accesscontrolallowheaders"),
            Methods = settings.List("accesscontrolallowmethods"),
            ExposedHeaders = settings.List("accesscontrolexposeheaders"),
            MaxAge = settings.Take("accesscontrolmaxage", text => (int?)LabelValue.Number(text), null),
            HasVary = settings.Take("addvaryheader", LabelValue.Flag, false),
            // A browser takes no * for requests with cookies.
            Allowed = origin => origins.Contains(origin) || expressions.Exists(expression => expression.IsMatch(origin)) || (origins.Contains("*") && hasCredentials) ? origin : origins.Contains("*") ? "*" : null,
        };
        return origins.Length + expressions.Count + step.Headers.Count + step.Methods.Count + step.ExposedHeaders.Count > 0 || hasCredentials || step.MaxAge is not null || step.HasVary ? [step] : [];
    }
}
