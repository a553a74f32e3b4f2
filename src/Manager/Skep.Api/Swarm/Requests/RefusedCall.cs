namespace Skep.Api.Swarm.Requests;

/// <summary>Describes a call that was refused before its body was read, such as "DELETE /services/web".</summary>
internal static class RefusedCall
{
    private const int MaxTermLength = 100;

    /// <param name="endpoint">The method and the route's template, which has at most one parameter.</param>
    /// <param name="term">What the client sent for that parameter: a name, an ID or a prefix of one.</param>
    public static string Describe(SwarmAccess swarm, string space, string endpoint, string? term)
    {
        if (term is null)
            return endpoint;
        var (start, end) = (endpoint.IndexOf('{'), endpoint.IndexOf('}') + 1);
        var name = FindName(swarm, space, endpoint.Split('/')[1], term);
        // The client chooses the term, and a node its hostname. Neither may put control characters on a terminal.
        var text = name is null ? Escape(term) : string.Join('@', name.Split('@', 2).Select(Escape));
        return endpoint[..start] + text + endpoint[end..];
    }

    /// <summary>Looks only at the objects of the client's namespace.</summary>
    private static string? FindName(SwarmAccess swarm, string space, string collection, string term)
    {
        try
        {
            return swarm.Read(space, state => collection switch
            {
                "services" => Lookup.Service(state, term).Spec.Annotations?.Name,
                "networks" => Lookup.Network(state, term).Spec.Annotations?.Name,
                "secrets" => Lookup.Secret(state, term).Spec.Annotations?.Name,
                "configs" => Lookup.Config(state, term).Spec.Annotations?.Name,
                "nodes" => Lookup.Node(state, term).Description?.Hostname,
                _ => null,
            });
        }
        catch (ApiException)
        {
            // The object, the namespace or the cluster does not exist.
            return null;
        }
    }

    private static string Escape(string text)
    {
        var escaped = Uri.EscapeDataString(text);
        return escaped.Length > MaxTermLength ? $"{escaped[..MaxTermLength]}..." : escaped;
    }
}
