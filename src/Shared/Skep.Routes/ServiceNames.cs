namespace Skep.Routes;

/// <summary>One service's labels refer to another service, or to a middleware or snippet that it defines.</summary>
/// <param name="What">For messages: "the middleware login".</param>
/// <param name="Definition">Changes with what the name means. It may be secret.</param>
internal sealed record RouteLink(string User, string Owner, string What, string Definition)
{
    public const string LoginService = "a login service";
}

/// <summary>Finds services by the names that they have in their Compose files.</summary>
internal sealed class ServiceNames(IReadOnlyList<RoutedService> services)
{
    private readonly HashSet<string> _all = services.Select(service => service.Name).ToHashSet(StringComparer.Ordinal);
    private readonly ILookup<string, string> _short = services.Select(service => service.Name).ToLookup(name => name[(name.IndexOf('_', StringComparison.Ordinal) + 1)..], StringComparer.Ordinal);

    /// <summary>All that labels have referred to by name.</summary>
    public HashSet<RouteLink> Links { get; } = [];

    public bool Contains(string name) => _all.Contains(name);

    /// <param name="owner">Who names it: services of its own project come first.</param>
    /// <exception cref="FormatException">There is none, or there are several.</exception>
    public string Find(string owner, string name)
    {
        var found = Resolve(owner, name);
        Links.Add(new(owner, found, RouteLink.LoginService, found));
        return found;
    }

    private string Resolve(string owner, string name)
    {
        var near = $"{owner.Split('_')[0]}_{name}";
        return _all.Contains(near) ? near : _all.Contains(name) ? name : _short[name].ToList() switch
        {
            [var one] => one,
            [] => throw new FormatException($"there is no routed service {name}"),
            var several => throw new FormatException(
                $"{name} is ambiguous ({string.Join(" or ", several)}): write the full name"),
        };
    }
}
