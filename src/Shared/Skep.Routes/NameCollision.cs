using Skep.Docker.Types;

namespace Skep.Routes;

/// <summary>A service on one of its networks.</summary>
/// <param name="Project">Null for a service without a stack.</param>
/// <param name="Network">Its name.</param>
public sealed record NetworkUse(
    string ServiceId, string Service, string? Project, string Network, IReadOnlyList<string> Aliases)
{
    /// <summary>Engines look a name up in a container's networks in the order of their names, and in internal ones last.</summary>
    public static IComparer<NetworkUse> EngineOrder { get; } = Comparer<NetworkUse>.Create((first, second) =>
        first.IsInternal == second.IsInternal ? string.CompareOrdinal(first.Network, second.Network) : first.IsInternal ? 1 : -1);

    /// <summary>The service's DNS search domains.</summary>
    public IReadOnlyList<string> Search { get; init; } = [];

    /// <summary>Whether the network has no access to the outside.</summary>
    public bool IsInternal { get; init; }

    /// <summary>Engines publish it on every network.</summary>
    public string Hostname { get; init; } = "";

    /// <summary>
    /// All that resolve to the service on this network. A hostname with a template differs from task to task.
    /// </summary>
    public IEnumerable<string> Names => Network is "host" or "bridge" or "none" ? [] : Aliases
        .Append(Service).Append(Hostname)
        .Where(name => name.Length > 0 && !name.Contains("{{", StringComparison.Ordinal))
        .Distinct(StringComparer.OrdinalIgnoreCase);

    /// <summary>For messages.</summary>
    public string Title => Project is null ? Service : $"{Service} (project {Project})";

    /// <summary>A network of a namespace is back@team in the state, and back.team on the engines.</summary>
    internal bool IsSearched => Search.Any(domain => domain.Split('.')[0] == Network.Split('@')[0]);

    public static NetworkUse Of(string serviceId, ServiceSpec spec, string network, NetworkAttachmentConfig attachment) =>
        new(serviceId, spec.Name, spec.Labels?.GetValueOrDefault(Docker.DockerLabels.Stack),
            network, attachment.Aliases ?? [])
        {
            Hostname = spec.TaskTemplate.ContainerSpec?.Hostname ?? "",
            Search = spec.TaskTemplate.ContainerSpec?.DNSConfig?.Search ?? [],
        };
}

/// <summary>
/// A name that a client has for a service of its own project, and that may resolve to another project's. An engine looks
/// a name up in all networks of a container, in an order that depends on their names.
/// </summary>
/// <param name="Client">On the network of <paramref name="Own"/>.</param>
public sealed record NameCollision(string Name, NetworkUse Client, NetworkUse Own, NetworkUse Other)
{
    /// <summary>Whether a search domain can put the project's own first. On one network, DNS answers with both.</summary>
    public bool IsAvoidable => Own.Network != Other.Network;

    public bool IsAvoided => IsAvoidable && Client.IsSearched;

    /// <returns>One for each client and name.</returns>
    public static IEnumerable<NameCollision> Of(IReadOnlyList<NetworkUse> uses)
    {
        var shared = uses.GroupBy(use => use.Network, use => use.Project)
            .Where(network => network.Distinct().Skip(1).Any()).Select(network => network.Key).ToHashSet();
        var names = shared.Count == 0 ? [] : uses.SelectMany(use => use.Names, (use, name) => (use, name)).ToList();
        var owners = names.Where(one => shared.Contains(one.use.Network))
            .ToLookup(one => (one.use.Network, Name: one.name.ToUpperInvariant()), one => one.use);
        var projects = owners.SelectMany(same => same, (same, use) => (same.Key.Name, use.Project)).Distinct()
            .ToLookup(one => one.Name, one => one.Project);
        var contested = names.Where(one => projects[one.name.ToUpperInvariant()].Any(project => project != one.use.Project))
            .ToLookup(one => (one.use.Network, one.use.Project));
        NetworkUse? OtherOn(NetworkUse client, string name) =>
            owners[(client.Network, name.ToUpperInvariant())].FirstOrDefault(owner => owner.Project != client.Project);

        return
            from networks in uses.Where(use => use.Project is not null).GroupBy(use => use.ServiceId)
            from client in networks
            from own in contested[(client.Network, client.Project)]
            where own.use.ServiceId != client.ServiceId
            let name = own.name
            from other in networks.Prepend(client).Select(use => OtherOn(use, name)).OfType<NetworkUse>().Take(1)
            group new NameCollision(name, client, own.use, other) by (client.ServiceId, name) into ways
            select ways.MaxBy(way => (way.IsAvoided, way.IsAvoidable));
    }
}
