namespace Skep.Routes;

/// <summary>Finds services by the names that they have in their Compose files.</summary>
internal sealed class ServiceNames(IReadOnlyList<RoutedService> services)
{
    private readonly HashSet<string> _all = services.Select(service => service.Name).ToHashSet(StringComparer.Ordinal);
    private readonly ILookup<string, string> _short = services.Select(service => service.Name).ToLookup(name => name[(name.IndexOf('_', StringComparison.Ordinal) + 1)..], StringComparer.Ordinal);

    public bool Contains(string name) => _all.Contains(name);

    /// <param name="owner">Who names it: services of its own project come first.</param>
    /// <exception cref="FormatException">There is none, or there are several.</exception>
    public string Find(string owner, string name)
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
