using System.Globalization;
using System.Net;
using Skep.Docker;

namespace Skep.View;

/// <summary>Says in words what is wrong with managers and nodes, and what helps.</summary>
internal static class ClusterTroubles
{
    /// <summary>So many lost nodes are named one by one; more of them have one common cause, and one sentence.</summary>
    private const int MaxNodes = 5;

    /// <summary>An engine that restarts is back before.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public static IEnumerable<Trouble> Of(IReadOnlyList<ManagerRow> managers, IReadOnlyList<NodeRow> nodes)
    {
        if (managers.Count == 0)
            yield break;
        // While nobody leads, nobody knows which of the others answer.
        var lost = managers.Where(manager => manager.Role is "unreachable" or "unknown").Select(manager => manager.Name).ToList();
        var promote = $"`docker node promote {nodes.FirstOrDefault(node => node is { Manager: "", State: "ready", Availability: "active" })?.Name ?? "NODE"}`";
        var margin = managers.Count - lost.Count - ((managers.Count / 2) + 1);
        if (!managers.Any(manager => manager.Role == "leader"))
        {
            yield return About("critical",
                "The cluster has no leader, so it cannot be changed. Containers on working nodes keep running.",
                $"start the managers that are down{(lost.Count > 0 ? $" (check {ServiceTroubles.Names(lost)})" : "")}. "
                + "If a majority is permanently lost, run `docker swarm init --force-new-cluster` on a remaining "
                + "manager");
        }
        else if (lost.Count > 0)
        {
            var (moved, restore) = NewAddress(managers, nodes);
            yield return About(margin > 0 ? "warning" : "critical",
                string.Create(CultureInfo.InvariantCulture,
                    $"{ServiceTroubles.Names(lost)} {(lost.Count == 1 ? "is" : "are")} unreachable from the other "
                    + $"managers.{(margin > 0 ? "" : " If one more manager fails, the cluster loses its quorum.")}{moved}"),
                $"{restore}start it again. If it runs, `skep doctor` finds the cause, such as a blocked port 2377 or a wrong route. "
                + $"If its host is permanently lost: {promote}, and then `docker node demote {lost[0]}`");
        }
        else if (managers.Count == 2)
        {
            yield return About("warning", "There are two managers. If either fails, the cluster loses its quorum.",
                $"promote a third node: {promote}");
        }
    }

    public static IEnumerable<Trouble> Of(IReadOnlyList<NodeRow> nodes, DateTimeOffset now)
    {
        var lost = nodes.Where(node => node.State is "down" or "disconnected" && !(now - node.Since < Patience)).ToList();
        if (lost.Count > MaxNodes)
        {
            return [new("critical", "node", "", "", string.Create(CultureInfo.InvariantCulture, $"{lost.Count} of {nodes.Count} nodes are down: {ServiceTroubles.Names([.. lost.Select(node => node.Name)])}."),
                "look for a common cause, such as a switch, a power supply or a firewall change: `skep doctor`", Since: lost.Min(node => node.Since))];
        }
        // Managers that are lost have been told of already.
        return lost.Where(node => node.Manager != "unreachable").Select(node => new Trouble("warning", "node", node.Id, node.Name, $"{node.Name} is down{(node.Message.Length > 0 ? $": {node.Message}" : "")}.",
            "check that the host and Docker are running. If they are, `skep doctor` finds the cause. If it is permanently lost: `docker node rm --force "
            + $"{CommandName(nodes, node)}`", Since: node.Since));
    }

    /// <summary>Skep's managers wait longer for nodes that fall silent together.</summary>
    public static IEnumerable<Trouble> PausedEvictions(IReadOnlyList<NodeRow> nodes)
    {
        var silent = nodes.Where(node => SilentNodes.Includes(node.State, node.Message)).ToList();
        var total = nodes.Count(node => node.State != "down");
        if (!SilentNodes.AreMany(silent.Count, total))
            yield break;
        yield return new(SilentNodes.AreMost(silent.Count, total) ? "critical" : "warning", "node", "", "",
            string.Create(CultureInfo.InvariantCulture, $"{silent.Count} of {total} nodes lost contact with the managers at once: "
                + $"{ServiceTroubles.Names([.. silent.Select(node => node.Name)])}. Evictions are paused while they reconnect."),
            "check the network to the managers. If a node is gone for good, drain it, such as: "
            + $"`docker node update --availability drain {CommandName(nodes, silent[0])}`", Since: silent.Min(node => node.Since));
    }

    /// <summary>Global services want no tasks then, and seem to be whole.</summary>
    public static IEnumerable<Trouble> NoRoom(IReadOnlyList<NodeRow> nodes)
    {
        if (nodes.Count > 0 && nodes.All(node => node.Availability != "active"))
        {
            yield return new("critical", "node", "", "", "No node can run new tasks: all are drained or paused.",
                $"`docker node update --availability active {CommandName(nodes, nodes.FirstOrDefault(node => node.State == "ready") ?? nodes[0])}`");
        }
    }

    /// <summary>Which nodes get no new tasks because somebody wanted it so. That is no trouble, but it explains many.</summary>
    public static string Resting(IReadOnlyList<NodeRow> nodes)
    {
        var groups = nodes.Where(node => node.Availability != "active").GroupBy(node => node.Availability == "drain" ? "drained" : "paused", node => node.Name)
            .Select(group => $"{ServiceTroubles.Names([.. group])} {(group.Count() == 1 ? "is" : "are")} {group.Key}").ToList();
        return groups.Count == 0 ? "" : $"{string.Join(", and ", groups)}: no new tasks are scheduled there.";
    }

    /// <summary>Only a hint, because a host with several addresses may connect from another one.</summary>
    /// <returns>A sentence, and the beginning of the advice; both empty unless an unreachable manager's engine has another address.</returns>
    private static (string Text, string Remedy) NewAddress(IReadOnlyList<ManagerRow> managers, IReadOnlyList<NodeRow> nodes) => (
        from manager in managers
        where manager.Role == "unreachable"
        join node in nodes on manager.NodeId equals node.Id
        let known = IPEndPoint.TryParse(manager.Address, out var endpoint) ? endpoint.Address : null
        where node.State == "ready" && known is not null && IPAddress.TryParse(node.Address, out var seen)
            && !seen.Equals(known) && !IPAddress.IsLoopback(seen) && !seen.Equals(IPAddress.Any)
        select ($" {node.Name} joined with the address {known}, but its engine connects from {node.Address}.",
            $"nodes cannot change their addresses, so if {node.Name} has lost {known}, give it back. Otherwise ")).FirstOrDefault(("", ""));

    /// <summary>Several nodes can have one name, and then commands need the id.</summary>
    private static string CommandName(IReadOnlyList<NodeRow> nodes, NodeRow node) => nodes.Count(other => other.Name == node.Name) > 1 ? node.Id : node.Name;

    private static Trouble About(string severity, string text, string remedy) => new(severity, "managers", "", "managers", text, remedy);
}
