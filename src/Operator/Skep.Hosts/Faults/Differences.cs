using System.Net;
using Skep.View;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>Compares the hosts, overlay networks and containers of a problem's place with those that work. Pure.</summary>
internal sealed class Differences(IReadOnlyList<HostReport> hosts, IReadOnlyList<Types.Service> services, HealthyState? healthy)
{
    private const int MaxShown = 3;

    private readonly List<IPAddress> _addresses =
    [
        .. hosts.SelectMany(host => host.Addresses),
        .. hosts.SelectMany(host => host.Evidence.Containers).SelectMany(box => box.Addresses.Concat(box.All("waiting")))
            .Select(text => IPEndPoint.TryParse(text, out var endpoint) ? endpoint.Address : null).OfType<IPAddress>(),
    ];

    private List<Scope> Scopes => field ??= [.. hosts.SelectMany(ScopesOf)];

    /// <summary>A suspect is shown only if it explains a problem.</summary>
    /// <param name="servicesOf">The IDs of the services on a problem's path.</param>
    public IEnumerable<HostFault> Suspects(Func<Problem, List<string>> servicesOf) => Scopes
        .Where(scope => scope.Found is [{ IsSuspect: true }, ..])
        .OrderByDescending(scope => scope.Found[0].IsMeasured).ThenByDescending(scope => scope.Found[0].HasChanged)
        .ThenBy(scope => scope.Found[0].Item.Section is "sysctl" or "file" or "limit")
        .Select(scope => FaultOf(scope, servicesOf));

    /// <summary>What is unusual at a problem's nodes, though it proves nothing.</summary>
    public IEnumerable<string> CluesFor(Problem problem, List<string> serviceIds, DateTimeOffset now) =>
        from scope in Scopes
        where problem.Nodes.Contains(scope.Host.NodeId)
            && (scope.Service is null ? problem.Place?.Step != PathStep.Task : serviceIds.Contains(scope.Service.ID))
        let counters = Comparison.Rising(scope.Items, scope.Peers).ExceptBy(scope.Found.Select(one => one.Item.Key), item => item.Key)
            .Take(MaxShown).Select(item => $"{item.Text} +{item.Rise}").ToList()
        from clue in (string?[])
        [
            problem.Cause == Cause.Difference ? null
                : scope.Found.Select(one => $"In {scope.Name}: {one.Describe(scope.Others)}").FirstOrDefault(),
            counters.Count == 0 ? null : $"Counters that rise only in {scope.Name}: {string.Join(", ", counters)}",
            scope.Items.Where(item => item.Section == "log" && !(now.AddSeconds(-item.Count ?? 0) < problem.Since?.AddSeconds(-30)))
                .OrderByDescending(item => item.Count)
                .Select(item => $"New in the log of {scope.Name}: {LogExcerpt.Shown(item.Text)}").FirstOrDefault(),
        ]
        where clue is not null
        select clue;

    private HostFault FaultOf(Scope scope, Func<Problem, List<string>> servicesOf)
    {
        var (first, host) = (scope.Found[0], scope.Host);
        var reference = first.HasChanged ? "its last healthy state" : scope.Others;
        var text = $"{char.ToUpperInvariant(scope.Name[0])}{scope.Name[1..]} differs from {reference}."
            + string.Concat(scope.Found.Where(one => one.IsSuspect).Take(MaxShown)
                .Select(one => $"\n  {one.Describe(scope.Others)}"));
        var isDns = first.Item.Section is "resolver" or "file";
        if (scope.Service is { } service)
        {
            var isEdge = service.Spec.Name == Routes.EdgeNames.Edge;
            var step = isDns ? PathStep.Dns : isEdge ? PathStep.Proxy : PathStep.Task;
            return Suspect(Effects.None, step, service.Spec.Name,
                $"{Run.Restart(service.Spec.Name)} replaces the service's containers") with
            {
                Explains = problem => isEdge
                    ? problem.Place?.Step <= PathStep.Overlay && problem.Nodes.Append(problem.Peer).Contains(host.NodeId)
                    : servicesOf(problem).Contains(service.ID)
                        && (service.ID != problem.Subject.Id || problem.Nodes.Contains(host.NodeId)),
            };
        }
        // The settings of a host explain an application's own failure only if they were seen to do harm.
        var effects = first.Item.Section == "resolver"
            ? (Effects)(PathStep.Dns | PathStep.Task | PathStep.Dependency | PathStep.Image | PathStep.Container)
            : isDns ? (Effects)PathStep.Dns
            : scope.IsOverlay ? (Effects)(PathStep.Overlay | PathStep.Dependency | PathStep.Task)
            : Effects.Connections | (first.IsMeasured || first.HasChanged
                ? (Effects)(PathStep.Dependency | PathStep.Image | PathStep.Dns) : Effects.None);
        var remedy = Undo.Of(host, scope.IsOverlay ? first with { Extra = first.Item with { Section = "bridge" } } : first);
        return Suspect(effects, isDns ? PathStep.Dns : scope.IsOverlay ? PathStep.Overlay : PathStep.None, null, remedy) with
        {
            Peers = [.. hosts.Where(peer =>
                peer.Host != host.Host && first.Ranges.Exists(range => peer.Addresses.Any(range.Contains)))],
        };

        HostFault Suspect(Effects explained, PathStep step, string? name, Remedy advice)
        {
            var fault = HostFault.Suspected(host, Cause.Difference, explained, text, advice);
            var place = step == PathStep.None ? null : name is null ? new Place(step, host.Name) : Place.On(step, name, [host.Name]);
            return fault with { Problem = fault.Problem with { Severity = Severity.Warning, Place = place } };
        }
    }

    private IEnumerable<Scope> ScopesOf(HostReport host)
    {
        foreach (var (name, items) in host.Evidence.Scopes)
        {
            var isOverlay = name != HostEvidence.Host;
            List<IReadOnlyList<Item>> peers =
            [
                .. hosts.Where(peer => peer.Host != host.Host).SelectMany(peer => peer.Evidence.Scopes)
                    .Where(other => other.Key == name).Select(other => other.Value),
            ];
            yield return new(host, isOverlay
                ? $"an overlay network of {host.Name}" : $"the host {host.Name}", "the other hosts", items, peers,
                Comparison.Of(items, isOverlay ? OrFresh(peers, items) : peers, isOverlay
                    ? null : healthy?.Of(host.NodeId), _addresses)) { IsOverlay = isOverlay };
        }
        foreach (var (box, service) in host.Evidence.Containers.Join(services, box => box.ServiceId, service =>
            service.ID, (box, service) => (box, service)))
        {
            List<IReadOnlyList<Item>> peers =
                [.. hosts.SelectMany(peer => peer.Evidence.Containers)
                    .Where(other => other != box && other.ServiceId == box.ServiceId).Select(other => other.Items)];
            // Its devices are numbered by chance.
            var found = Comparison.Of(box.Items, OrFresh(peers, box.Items), healthy?.Of(service), _addresses)
                .FindAll(one => one.Item.Section != "mtu");
            yield return new(host, $"the container of {service.Spec.Name} on {host.Name}", "other containers", box.Items, peers,
                found) { Service = service };
        }
    }

    /// <summary>Without peers, a namespace is compared with a new one, which has none of these sections.</summary>
    private static List<IReadOnlyList<Item>> OrFresh(List<IReadOnlyList<Item>> peers, IReadOnlyList<Item> own) =>
        peers.Count > 0 ? peers
        : [[.. own.Where(item =>
            item.Section is not ("iptables" or "nftables" or "qdisc" or "link" or "bridge" or "queue" or "neighbour"))]];

    /// <param name="Others">What its peers are called.</param>
    private sealed record Scope(
        HostReport Host, string Name, string Others, IReadOnlyList<Item> Items, IReadOnlyList<IReadOnlyList<Item>> Peers,
            List<Difference> Found)
    {
        public bool IsOverlay { get; init; }

        /// <summary>Null unless it is a container.</summary>
        public Types.Service? Service { get; init; }
    }
}
