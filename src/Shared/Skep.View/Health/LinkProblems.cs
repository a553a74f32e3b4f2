using Skep.Docker;
using Skep.Routes;

namespace Skep.View.Health;

/// <summary>Finds the nodes that are to blame for the failed connections between edges.</summary>
/// <param name="edge">The edges' service.</param>
internal sealed class LinkProblems(ServiceRow edge, HealthFacts facts)
{
    /// <summary>For advice that begins with the node.</summary>
    public static readonly Remedy Firewall =
        $"{Run.AsAdmin("iptables-save -c | grep -E 'DROP|REJECT'")} or {Run.AsAdmin("nft list ruleset")} shows the rules "
            + $"that drop packets";

    /// <summary>More at once have a common cause, and the first ones lead to it.</summary>
    private const int MaxNodes = 5;

    /// <summary>Whether it also keeps tasks from each other.</summary>
    public static bool BreaksOverlay(Problem problem) => problem.Cause == Cause.OverlayBlocked || problem.Cause == Cause.MtuTooSmall
        || problem.Cause == Cause.PacketLoss || problem.Cause == Cause.GossipBlocked || problem.Cause == Cause.ManagerUnreachable;

    public List<Problem> Of(IEnumerable<LinkFailure> failures)
    {
        var open = failures.Where(link =>
            facts.Now - link.Since >= ProxyConditions.Grace && IsReady(link.From) && IsReady(link.To)).ToList();
        var problems = new List<Problem?>();
        Blame(link => link.Cause == LinkFailure.Loss, OfLoss);
        Blame(link => link.Cause is LinkFailure.Hosts or LinkFailure.Overlay or LinkFailure.Mtu,
            (node, links) => (links.Exists(link => link.Cause == LinkFailure.Hosts) ? OfManager(node) : null) ?? OfOverlay(node, links));
        // If several edges reach no port of one node, it is not they who are cut off.
        foreach (var links in open.Where(link => link.Cause == LinkFailure.Outbound).GroupBy(link => link.To)
            .Where(to => to.Count() > 1).Take(MaxNodes).ToList())
        {
            problems.Add(OfAddress(links.Key, [.. links]));
            open.RemoveAll(link => link.From == links.Key || link.To == links.Key);
        }
        foreach (var link in open.FindAll(link => link.Cause is LinkFailure.Silent or LinkFailure.Outdated or LinkFailure.Outbound)
            .Take(MaxNodes))
        {
            var isOutbound = link.Cause == LinkFailure.Outbound;
            problems.Add(isOutbound ? OfOutbound(link) : OfProxy(link));
            open.RemoveAll(other => other.To == (isOutbound ? link.From : link.To));
        }
        Blame(link => link.Cause != LinkFailure.Gossip && char.IsAsciiDigit(link.Cause.FirstOrDefault()), OfPort);
        Blame(link => link.Cause == LinkFailure.Gossip, OfGossip);
        return [.. problems.OfType<Problem>()];

        // The node that is in most of the failing pairs explains them, and whatever else does not reach it.
        void Blame(Predicate<LinkFailure> isMeant, Func<string, List<LinkFailure>, Problem?> describe)
        {
            for (var count = 0; count < MaxNodes && open.FindAll(isMeant) is [_, ..] links; count++)
            {
                var node = links.Select(link => link.To).Concat(links.Select(link => link.From)).CountBy(end => end)
                    .MaxBy(end => end.Value).Key;
                var own = links.FindAll(link => link.From == node || link.To == node);
                problems.Add(describe(node, own));
                open.RemoveAll(link => own.Contains(link) || link.To == node);
            }
        }
    }

    private Problem OfOverlay(string node, List<LinkFailure> links) => links.TrueForAll(link => link.Cause == LinkFailure.Mtu)
        ? About(Cause.MtuTooSmall, node, links,
            $"Large packets are lost between containers on {NameOf(node)} and those on {PeersOf(node, links)}, so large "
                + "responses hang.",
            Remedy.Of($"the path between the nodes has too small an MTU, or drops large UDP packets")
                .Then($"{Run.Doctor} tests it, and says how to correct it"))
        : About(Cause.OverlayBlocked, node, links,
            $"Containers on {NameOf(node)} cannot reach those on {PeersOf(node, links)}, over the overlay network.",
            Remedy.Of($"{Run.Doctor} finds a blocked port or a wrong MTU")
                .Then($"Nodes need VXLAN (4789/udp by default) and 7946 between them, and the addresses with which they joined")
                .Then($"Only if all ports are reachable, restart Docker on {NameOf(node)}. "
                    + $"That sets up its overlay networks again, and restarts its containers"));

    private Problem OfLoss(string node, List<LinkFailure> links) => About(Cause.PacketLoss, node, links,
        $"Packets between {NameOf(node)} and {PeersOf(node, links)} are lost or much delayed, so requests are slow or fail.",
        Remedy.Of($"on {NameOf(node)}, {Run.AsAdmin("ip -s link")} and {Run.AsAdmin("tc qdisc")} show errors and limits "
            + $"of its devices, "
                + $"and {Firewall}")
            .Then($"Otherwise ask its provider, which may throttle it")
            .Then($"Meanwhile, {Run.UpdateNode(NameOf(node), "--availability drain")} moves its tasks"),
        Severity.Warning);

    private Problem OfGossip(string node, List<LinkFailure> links) => About(Cause.GossipBlocked, node, links,
        $"Port 7946 is blocked between {NameOf(node)} and {PeersOf(node, links)}, so containers get outdated addresses of each other.",
        Remedy.Of($"open the port for TCP and UDP").Then($"{Run.Doctor} says how"),
        Severity.Warning);

    private Problem? OfProxy(LinkFailure link)
    {
        if (ContainerOn(link.To) is not { } container)
            return null;
        var fault = link.Cause == LinkFailure.Silent ? "does not answer" : "gets no new routes or certificates from its controller";
        var remove = Run.AsAdmin($"docker rm --force {container[..Math.Min(container.Length, 12)]}");
        return About(Cause.ProxyFrozen, link.To, [link], $"The proxy on {NameOf(link.To)} {fault}.",
            $"on {NameOf(link.To)}, {remove} replaces the proxy");
    }

    /// <summary>A manager that is cut off has an entry already, which knows both of its addresses.</summary>
    private Problem? OfManager(string node) => facts.NodesById.GetValueOrDefault(node) is { Manager: ManagerRole.Unreachable } manager
        ? facts.Cluster.CauseOf(manager)
        : null;

    private Problem OfAddress(string node, List<LinkFailure> links) => OfManager(node)
        ?? About(Cause.AddressLost, node, links,
            $"{NameOf(node)} accepts no connections from {PeersOf(node, links)} at its address, on any port.",
            Remedy.Of($"on {NameOf(node)}, {Run.AsAdmin("ip address")} must show the address with which it joined, "
                    + $"because nodes cannot change that")
                .Then($"If it does, {Firewall}"));

    private Problem OfOutbound(LinkFailure link) => About(Cause.ForwardingOff, link.From, [link],
        $"{NameOf(link.From)} does not forward connections from its containers to other hosts, "
        + $"such as {NameOf(link.To)}. Its published ports may fail too.",
        Remedy.Of($"on {NameOf(link.From)}, {Run.AsAdmin("sysctl net.ipv4.ip_forward")} must be 1")
            .Then($"{Firewall}, such as one in DOCKER-USER or FORWARD")
            .Then($"{Run.AsAdmin("ip route")} must show no other route into the subnet of docker_gwbridge")
            .Then($"If all is right, {Run.AsAdmin("systemctl restart docker")} restores Docker's rules and that bridge"));

    private Problem? OfPort(string node, List<LinkFailure> links) =>
        ContainerOn(node) is null ? null : About(Cause.PortBlocked, node, links,
        $"Port {links[0].Cause} of {NameOf(node)} accepts no connections from {PeersOf(node, links)}, though its proxy runs.",
        Remedy.Of($"on {NameOf(node)}, {Firewall}")
            .Then($"Check the provider's firewall too")
            .Then($"If the node should take no requests, {Run.AsAdmin("skep edge up --constraint CONSTRAINT")} "
                + $"removes its proxy")
            .Then($"If you closed the port between all nodes on purpose, "
                + $"{Run.Restart(EdgeNames.Control)} ends this warning"));

    private Problem About(
        Cause cause, string node, List<LinkFailure> links, string text, Remedy remedy, Severity severity = Severity.Critical) =>
        new(cause, severity, new(SubjectKind.Link, node, NameOf(node)), text, remedy, links.Min(link => link.Since))
        {
            Peer = OtherEnds(node, links) is [var only] ? only : null,
            Place = new(links.Exists(link => link.Cause == LinkFailure.Hosts) ? PathStep.Link : cause.Step,
                cause.Step is PathStep.Link or PathStep.Overlay ? $"{NameOf(node)}, with {PeersOf(node, links)}" : NameOf(node)),
        };

    private static List<string> OtherEnds(string node, List<LinkFailure> links) =>
        [.. links.Select(link => link.From == node ? link.To : link.From).Distinct()];

    private string? ContainerOn(string node) => facts.RunningTasks(edge).Find(task => task.NodeId == node)?.ContainerId;

    private bool IsReady(string node) => facts.NodesById.GetValueOrDefault(node)?.State is null or NodeState.Ready;

    private string NameOf(string node) => facts.NodesById.GetValueOrDefault(node)?.Name ?? "the proxy's controller";

    private string PeersOf(string node, List<LinkFailure> links) =>
        ServiceProblems.Names([.. OtherEnds(node, links).Select(NameOf).Distinct().Order(StringComparer.Ordinal)]);
}
