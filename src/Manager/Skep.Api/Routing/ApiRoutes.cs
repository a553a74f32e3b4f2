namespace Skep.Api.Routing;

/// <summary>Answers one call, or passes it to the engine with <see cref="ApiContext.ForwardAsync"/>. Failures are thrown as <see cref="ApiException"/>.</summary>
public delegate Task ApiHandler(ApiContext context);

/// <summary>The endpoints that skepd claims. All other calls go directly to the local engine. All claims must be made before the host is created.</summary>
public sealed class ApiRoutes
{
    private readonly Dictionary<string, List<(RouteTemplate Template, ApiHandler Handler)>> _byMethod;
    private readonly HashSet<string> _owned;
    private readonly Func<ApiHandler, ApiHandler> _around;

    public ApiRoutes()
        : this(new(StringComparer.Ordinal), [], handler => handler)
    {
    }

    private ApiRoutes(Dictionary<string, List<(RouteTemplate Template, ApiHandler Handler)>> byMethod, HashSet<string> owned, Func<ApiHandler, ApiHandler> around)
    {
        _byMethod = byMethod;
        _owned = owned;
        _around = around;
    }

    /// <summary>Returns an object that adds to the same routes, and wraps each new handler with <paramref name="around"/>.</summary>
    public ApiRoutes Around(Func<ApiHandler, ApiHandler> around) => new(_byMethod, _owned, around);

    /// <summary>
    /// Claims <paramref name="method"/> (upper case) on <paramref name="template"/>, a path without version such as "/services/{id}/update". "{id...}" at the end
    /// matches the rest of the path, slashes included. Literal parts take precedence over parameters.
    /// </summary>
    /// <exception cref="ArgumentException">The template is already claimed for this method.</exception>
    public ApiRoutes Map(string method, string template, ApiHandler handler)
    {
        if (!_byMethod.TryGetValue(method, out var routes)) _byMethod[method] = routes = [];
        if (routes.Exists(r => r.Template.Text == template)) throw new ArgumentException($"{method} {template} is claimed twice", nameof(template));
        routes.Add((new RouteTemplate(template), _around(handler)));
        routes.Sort((a, b) => string.CompareOrdinal(a.Template.Rank, b.Template.Rank));
        return this;
    }

    /// <summary>Claims a whole part of the API, such as "swarm". Calls there that match no template get 404, and never reach the engine.</summary>
    public ApiRoutes Own(string part)
    {
        _owned.Add(part);
        return this;
    }

    /// <summary>All claims, like "GET /services/{id}".</summary>
    internal IEnumerable<string> Claims => _byMethod.SelectMany(method => method.Value.Select(route => $"{method.Key} {route.Template.Text}"));

    internal bool Owns(string path) => _owned.Contains(path.Split('/')[1]);

    /// <summary>Finds the claim for a call; null when there is none.</summary>
    internal RouteMatch? Find(string method, string path)
    {
        if (!_byMethod.TryGetValue(method, out var routes)) return null;
        var segments = path[1..].Split('/');
        foreach (var (template, handler) in routes)
            if (template.Match(segments) is { } values) return new RouteMatch(template.Text, values, handler);
        return null;
    }
}

/// <param name="Template">The template, which names the endpoint in metrics and logs.</param>
internal sealed record RouteMatch(string Template, IReadOnlyDictionary<string, string> Values, ApiHandler Handler);
