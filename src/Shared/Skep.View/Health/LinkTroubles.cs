using Skep.Routes;

namespace Skep.View.Health;

/// <summary>Finds the nodes that are to blame for the failed connections between edges.</summary>
/// <param name="edge">The edges' service.</param>
internal sealed class LinkTroubles(ServiceRow edge, HealthFacts facts, ClusterConditions cluster)
{
    public const string Kind = "link";

    /// <summary>For advice that begins with the node.</summary>
    public const string Firewall = "`iptables-save -c | grep -E 'DROP|REJECT'` or `nft list ruleset` shows the rules that drop packets";

    /// <summary>More at once have a common cause, and the first ones lead to it.</summary>
    private const int MaxNodes = 5;

    public List<Trouble> Of(IEnumerable<LinkFailure> failures)
    {
        var open = failures.Where(link => facts.Now - link.Since >= ProxyConditions.Grace && IsReady(link.From) && IsReady(link.To)).ToList();
        var troubles = new List<Trouble?>();
        Blame(link => link.Cause == LinkFailure.Loss, OfLoss);
        Blame(link => link.Cause is LinkFailure.Overlay or LinkFailure.Mtu, OfOverlay);
        // If several edges reach no port of one node, it is not they who are cut off.
        foreach (var links in open.Where(link => link.Cause == LinkFailure.Outbound).GroupBy(link => link.To).Where(to => to.Count() > 1).Take(MaxNodes).ToList())
        {
            troubles.Add(OfAddress(links.Key, [.. links]));
            open.RemoveAll(link => link.From == links.Key || link.To == links.Key);
        }
        foreach (var link in open.FindAll(link => link.Cause is LinkFailure.Silent or LinkFailure.Outdated or LinkFailure.Outbound).Take(MaxNodes))
        {
            var isOutbound = link.Cause == LinkFailure.Outbound;
            troubles.Add(isOutbound ? OfOutbound(link) : OfProxy(link));
            open.RemoveAll(other => other.To == (isOutbound ? link.From : link.To));
        }
        Blame(link => link.Cause != LinkFailure.Gossip && char.IsAsciiDigit(link.Cause.FirstOrDefault()), OfPort);
        Blame(link => link.Cause == LinkFailure.Gossip, OfGossip);
        return [.. troubles.OfType<Trouble>()];

        // The node that is in most of the failing pairs explains them, and whatever else does not reach it.
        void Blame(Predicate<LinkFailure> isMeant, Func<string, List<LinkFailure>, Trouble?> describe)
        {
            for (var count = 0; count < MaxNodes && open.FindAll(isMeant) is [_, ..] links; count++)
            {
                var node = links.Select(link => link.To).Concat(links.Select(link => link.From)).CountBy(end => end).MaxBy(end => end.Value).Key;
                var own = links.FindAll(link => link.From == node || link.To == node);
                troubles.Add(describe(node, own));
                open.RemoveAll(link => own.Contains(link) || link.To == node);
            }
        }
    }

    private Trouble OfOverlay(string node, List<LinkFailure> links) => (links.TrueForAll(link => link.Cause == LinkFailure.Mtu)
        ? About(node, links, $"Large packets are lost between containers on {NameOf(node)} and those on {PeersOf(node, links)}, so large responses hang.",
            "the path between the nodes has too small an MTU, or drops large UDP packets. `skep doctor` tests it, and says how to correct it")
        : About(node, links, $"Containers on {NameOf(node)} cannot reach those on {PeersOf(node, links)}, over the overlay network.",
            "`skep doctor` finds a blocked port or a wrong MTU. Nodes need 4789/udp and 7946 between them, and the addresses with which they "
            + $"joined. If they have those, restart Docker on {NameOf(node)}, which sets up its overlay networks again")) with
    { Cause = LinkFailure.Overlay };

    private Trouble OfLoss(string node, List<LinkFailure> links) => About(node, links,
        $"Packets between {NameOf(node)} and {PeersOf(node, links)} are lost or much delayed, so requests are slow or fail.",
        $"on {NameOf(node)}, `ip -s link` and `tc qdisc` show errors and limits of its devices, and {Firewall}. Otherwise ask its provider, which may throttle it. "
        + $"Meanwhile, `docker node update --availability drain {NameOf(node)}` moves its tasks") with
    { Severity = "warning", Cause = LinkFailure.Overlay };

    private Trouble OfGossip(string node, List<LinkFailure> links) => About(node, links,
        $"Port 7946 is blocked between {NameOf(node)} and {PeersOf(node, links)}, so containers get outdated addresses of each other.",
        "open it for TCP and UDP. `skep doctor` says how") with
    { Severity = "warning", Cause = LinkFailure.Overlay };

    private Trouble? OfProxy(LinkFailure link) => ContainerOn(link.To) is not { } container ? null : About(link.To, [link],
        $"The proxy on {NameOf(link.To)} {(link.Cause == LinkFailure.Silent ? "does not answer" : "gets no new routes or certificates from its controller")}.",
        $"on {NameOf(link.To)}, `docker rm --force {container[..Math.Min(container.Length, 12)]}` replaces the proxy");

    /// <summary>A manager has an entry already, which knows both of its addresses.</summary>
    private Trouble OfAddress(string node, List<LinkFailure> links) =>
        facts.NodesById.GetValueOrDefault(node) is { Manager: "unreachable" } manager && cluster.CauseOf(manager) is { } known ? known
        : About(node, links, $"{NameOf(node)} accepts no connections from {PeersOf(node, links)} at its address, on any port.",
            $"on {NameOf(node)}, `ip address` must show the address with which it joined, because nodes cannot change that. If it does, {Firewall}");

    private Trouble OfOutbound(LinkFailure link) => About(link.From, [link],
        $"{NameOf(link.From)} forwards no connections of its containers to other hosts, such as {NameOf(link.To)}. Its published ports may fail too.",
        $"on {NameOf(link.From)}, `sysctl net.ipv4.ip_forward` must be 1. {Firewall}, such as one in DOCKER-USER or FORWARD. `ip route` must show "
        + "no other route into the subnet of docker_gwbridge. If all is right, `systemctl restart docker` restores Docker's rules and that bridge");

    private Trouble? OfPort(string node, List<LinkFailure> links) => ContainerOn(node) is null ? null : About(node, links,
        $"Port {links[0].Cause} of {NameOf(node)} accepts no connections from {PeersOf(node, links)}, though its proxy runs.",
        $"on {NameOf(node)}, {Firewall}. Check the provider's too. If the node should "
        + "take no requests, `skep edge up --constraint CONSTRAINT` leaves it out. If all nodes now close the port to each other, "
        + $"`docker service update --force {EdgeNames.Control}` ends this warning");

    private Trouble About(string node, List<LinkFailure> links, string text, string remedy) =>
        new("critical", Kind, node, NameOf(node), text, remedy, Since: links.Min(link => link.Since)) { Cause = links[0].Cause };

    private string? ContainerOn(string node) => facts.RunningTasks(edge).Find(task => task.NodeId == node)?.ContainerId;

    private bool IsReady(string node) => facts.NodesById.GetValueOrDefault(node)?.State is null or "ready";

    private string NameOf(string node) => facts.NodesById.GetValueOrDefault(node)?.Name ?? "the proxy's controller";

    private string PeersOf(string node, List<LinkFailure> links) =>
        ServiceTroubles.Names([.. links.Select(link => NameOf(link.From == node ? link.To : link.From)).Distinct().Order(StringComparer.Ordinal)]);
}
