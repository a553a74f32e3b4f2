namespace Skep.Api.Swarm.Networks;

/// <summary>Applies the filters of /networks to the cluster's networks. The engine filters its own.</summary>
internal sealed class NetworkFilter
{
    private readonly FilterArgs _filters;
    private readonly bool? _dangling;

    /// <exception cref="ApiException">400: a filter is invalid.</exception>
    public NetworkFilter(FilterArgs filters)
    {
        _filters = filters.Accept("dangling", "driver", "id", "label", "name", "scope", "type");
        _dangling = filters["dangling"].ToList() switch
        {
            [] => null,
            ["0" or "false"] => false,
            ["1" or "true"] => true,
            [_] => throw new ApiException(400, "invalid value for filter 'dangling', must be \"true\" (or \"1\"), or \"false\" (or \"0\")"),
            _ => throw new ApiException(400, "got more than one value for filter key \"dangling\""),
        };
        if (filters["type"].FirstOrDefault(t => t is not ("builtin" or "custom")) is { } unknown)
            throw new ApiException(400, $"invalid filter: 'type'='{unknown}'");
    }

    public bool Matches(Types.NetworkResource network)
    {
        var types = _filters["type"];
        // Stock does not track who uses a cluster's network, so its filter takes all of them as dangling.
        return _dangling != false
            && (types.Count == 0 || types.Contains("custom"))
            && _filters.Exact("driver", network.Driver)
            && _filters.Exact("scope", network.Scope)
            && _filters.Within("name", network.Name)
            && _filters.Within("id", network.Id)
            && _filters.Labels("label", network.Labels, anyIfEmpty: false);
    }
}
