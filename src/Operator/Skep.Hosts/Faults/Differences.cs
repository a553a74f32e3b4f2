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
            .Concat(hosts.SelectMany(host => host.Evidence.Scopes.Values).SelectMany(items => items)
                .Where(item => item.Section == "gateway").Select(item => item.Text))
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
        var details = scope.Found.Where(one => one.IsSuspect).Take(MaxShown).Select(one => $"\n  {one.Describe(scope.Others)}");
        var text = $"{char.ToUpperInvariant(scope.Name[0])}{scope.Name[1..]} differs from {reference}.{string.Concat(details)}";
        var isDns = first.Item.Section is "resolver" or "file";
        if (scope.Service is not { } service)
        {
            // Only Docker sets an overlay network up.
            var remedy = Undo.Of(host, scope.IsOverlay ? first with { Extra = first.Item with { Section = "bridge" } } : first);
            var place = isDns || scope.IsOverlay ? new Place(isDns ? PathStep.Dns : PathStep.Overlay, host.Name) : null;
            return HostFault.Suspected(host, Cause.Difference, EffectsOf(scope, first), text, remedy).At(place) with
            {
                Peers = [.. hosts.Where(peer =>
                    peer.Host != host.Host && first.Ranges.Exists(range => peer.Addresses.Any(range.Contains)))],
            };
        }
        var (name, isEdge) = (service.Spec.Name, service.Spec.Name == Routes.EdgeNames.Edge);
        bool IsOnPath(Problem problem) => isEdge
            ? problem.Place?.Step <= PathStep.Overlay && problem.Nodes.Append(problem.Peer).Contains(host.NodeId)
            : servicesOf(problem).Contains(service.ID) && (service.ID != problem.Subject.Id || problem.Nodes.Contains(host.NodeId));
        var fault = HostFault.Suspected(host, Cause.Difference, Effects.None, text,
            $"{Run.Restart(name)} replaces the service's containers");
        var step = isDns ? PathStep.Dns : isEdge ? PathStep.Proxy : PathStep.Task;
        return fault.At(Place.On(step, name, [host.Name])) with { Explains = IsOnPath };
    }

    /// <summary>A host's settings explain an application's own failure only if they were seen to do harm, or are new.</summary>
    private static Effects EffectsOf(Scope scope, Difference first) => (Effects)(first.Item.Section switch
    {
        "resolver" => PathStep.Dns | PathStep.Task | PathStep.Dependency | PathStep.Image | PathStep.Container,
        "file" => PathStep.Dns,
        _ when scope.IsOverlay => PathStep.Overlay | PathStep.Task | PathStep.Dependency,
        _ when first.IsMeasured || first.HasChanged =>
            (PathStep)Effects.Connections | PathStep.Dns | PathStep.Dependency | PathStep.Image,
        _ => (PathStep)Effects.Connections,
    });

    private IEnumerable<Scope> ScopesOf(HostReport host)
    {
        var others = hosts.Where(peer => peer.Host != host.Host).SelectMany(peer => peer.Evidence.Scopes)
            .ToLookup(one => one.Key, one => one.Value);
        foreach (var (key, items) in host.Evidence.Scopes)
        {
            var (isOverlay, peers) = (key != HostEvidence.Host, others[key].ToList());
            var found = isOverlay
                ? Comparison.Of(items, OrFresh(peers, items), healthy: null, _addresses)
                : Comparison.Of(items, peers, healthy?.Of(host.NodeId), _addresses);
            var name = isOverlay ? $"an overlay network of {host.Name}" : $"the host {host.Name}";
            yield return new(host, name, "the other hosts", items, peers, found) { IsOverlay = isOverlay };
        }
        foreach (var box in host.Evidence.Containers)
        {
            if (services.FirstOrDefault(one => one.ID == box.ServiceId) is not { } service)
                continue;
            var peers = hosts.SelectMany(peer => peer.Evidence.Containers)
                .Where(other => other != box && other.ServiceId == box.ServiceId)
                .Select(other => other.Items).ToList();
            // Its devices are numbered by chance.
            var found = Comparison.Of(box.Items, OrFresh(peers, box.Items), healthy?.Of(service), _addresses)
                .FindAll(one => one.Item.Section != "mtu");
            var name = $"the container of {service.Spec.Name} on {host.Name}";
            yield return new(host, name, "other containers", box.Items, peers, found) { Service = service };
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
