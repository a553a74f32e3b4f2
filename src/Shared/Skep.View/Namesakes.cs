using Skep.Routes;
using Skep.View.Health;

namespace Skep.View;

/// <summary>A service on one of its networks.</summary>
/// <param name="Project">Null for a service without a stack.</param>
/// <param name="IsSearched">Whether the network is one of the service's DNS search domains.</param>
public sealed record NetworkUse(
    string ServiceId, string Service, string? Project, string NetworkId, IReadOnlyList<string> Aliases, bool IsSearched);

/// <summary>Finds the names of a project that another service has too, on the reverse proxy's shared network.</summary>
/// <remarks>An engine looks a name up in all networks of a container, in an order that depends on their names.</remarks>
public static class Namesakes
{
    /// <param name="shared">The IDs of the networks named <see cref="EdgeNames.Network"/>.</param>
    public static IEnumerable<Problem> Of(IEnumerable<NetworkUse> attachments, IReadOnlySet<string> shared)
    {
        var onNetwork = attachments.ToLookup(attachment => attachment.NetworkId);
        return shared.SelectMany(network => Of([.. onNetwork[network]], onNetwork.Where(other => !shared.Contains(other.Key))));
    }

    private static IEnumerable<Problem> Of(List<NetworkUse> routed, IEnumerable<IEnumerable<NetworkUse>> networks)
    {
        var owners = routed.SelectMany(owner => owner.Aliases.Append(owner.Service), (owner, name) => (Name: name, Owner: owner))
            .ToLookup(use => use.Name, use => use.Owner, StringComparer.OrdinalIgnoreCase);
        var routedIds = routed.Select(attachment => attachment.ServiceId).ToHashSet();
        return
            from network in networks
            from own in network
            from name in own.Aliases
            from other in owners[name].Where(other => other.Project != own.Project).Take(1)
            from client in network.Where(client => client.Project is not null && client.Project == own.Project
                && !client.IsSearched && client.ServiceId != own.ServiceId && routedIds.Contains(client.ServiceId)).Take(1)
            select new Problem(Cause.NameCollision, Severity.Warning, Subject.Service(client.ServiceId, client.Service),
                $"In {client.Service}, the name {name} may resolve to {other.Service} instead of {own.Service}: "
                + "the reverse proxy's network has that name too.",
                $"deploy {client.Project} again with {Run.AsDeveloper("skep deploy")}, preferably with x-isolate-routes: true");
    }
}
