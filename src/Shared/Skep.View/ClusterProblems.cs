using System.Globalization;
using System.Net;
using Skep.Docker;
using Skep.View.Health;

namespace Skep.View;

/// <summary>Says in words what is wrong with managers and nodes, and what helps.</summary>
internal static class ClusterProblems
{
    /// <summary>So many lost nodes are named one by one; more of them have one common cause, and one sentence.</summary>
    private const int MaxNodes = 5;

    /// <summary>An engine that restarts is back before.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public static IEnumerable<Problem> Of(IReadOnlyList<ManagerRow> managers, IReadOnlyList<NodeRow> nodes)
    {
        if (managers.Count == 0)
            yield break;
        // While nobody leads, nobody knows which of the others answer.
        var absent = managers.Where(manager => manager.Role is ManagerRole.Unreachable or ManagerRole.Unknown).ToList();
        var lost = absent.ConvertAll(manager => manager.Name);
        var place = Place.On(PathStep.Manager, "skepd", lost);
        var worker = nodes.FirstOrDefault(node => node.Manager == ManagerRole.None && node.TakesTasks());
        var promote = Run.AsAdmin($"docker node promote {worker?.Name ?? "NODE"}");
        var margin = managers.Count - lost.Count - ((managers.Count / 2) + 1);
        if (!managers.Any(manager => manager.Role == ManagerRole.Leader))
        {
            // This manager may be the one that is cut off, so it must not advise a new cluster.
            yield return new(Cause.NoLeader, Severity.Critical, Subject.Managers,
                "This manager reaches no leader, so it cannot change the cluster. Containers on working nodes keep running.",
                Remedy.Of($"start the managers that are down{(lost.Count > 0 ? $" (check {ServiceProblems.Names(lost)})" : "")}")
                    .Then($"If they run, or are permanently lost, {Run.Doctor} asks each of them, and says what to do"))
            { Nodes = absent.ConvertAll(manager => manager.NodeId), Place = place };
        }
        else if (absent is [var first, ..])
        {
            var (moved, restore) = NewAddress(managers, nodes);
            var name = CommandName(nodes, first.NodeId, first.Name);
            var replace = nodes.Any(node => node.Id == first.NodeId && node.Labels.ContainsKey(DockerLabels.Host))
                ? Remedy.Of($"{Run.AsAdmin($"skep node recover {name}")} restores its volumes, and prints the steps to replace it")
                : Remedy.Of($"{promote}, and then {Run.AsAdmin($"docker node demote {name}")}");
            yield return new(Cause.ManagerUnreachable, margin > 0 ? Severity.Warning : Severity.Critical, Subject.Managers,
                string.Create(CultureInfo.InvariantCulture,
                    $"{ServiceProblems.Names(lost)} {(lost.Count == 1 ? "is" : "are")} unreachable from the other "
                    + $"managers.{(margin > 0 ? "" : " If one more manager fails, the cluster loses its quorum.")}{moved}"),
                Remedy.Of($"{restore}start each unreachable manager")
                    .Then($"If it runs, {Run.Doctor} finds the cause, such as a blocked port 2377 or a wrong route")
                    .Then($"If its host is permanently lost: {replace}"))
            { Nodes = absent.ConvertAll(manager => manager.NodeId), Place = place };
        }
        else if (managers.Count == 2)
        {
            yield return new(Cause.TwoManagers, Severity.Warning, Subject.Managers,
                "There are two managers. If either fails, the cluster loses its quorum.",
                $"{(worker is null ? "add a third node, and promote it" : "promote a third node")}: {promote}");
        }
    }

    public static IEnumerable<Problem> Of(IReadOnlyList<NodeRow> nodes, DateTimeOffset now)
    {
        var lost = nodes.Where(node => node.IsLost() && !(now - node.Since < Patience)).ToList();
        if (lost.Count > MaxNodes)
        {
            return [new(Cause.NodeDown, Severity.Critical, Subject.Nodes, string.Create(CultureInfo.InvariantCulture,
                $"{lost.Count} of {nodes.Count} nodes are down: {ServiceProblems.Names([.. lost.Select(node => node.Name)])}."),
                Remedy.Of($"look for a common cause, such as a switch, a power supply or a firewall change")
                    .Then($"{Run.Doctor} checks the hosts"),
                Since: lost.Min(node => node.Since))];
        }
        // Managers that are lost have been told of already.
        return lost.Where(node => node.Manager != ManagerRole.Unreachable)
            .Select(node => new Problem(Cause.NodeDown, Severity.Warning, Subject.Of(node),
            $"{node.Name} is down{(node.Message.Length > 0 ? $": {node.Message}" : "")}.",
            Remedy.Of($"check that the host and Docker are running")
                .Then($"If they are, {Run.Doctor} finds the cause")
                .Then($"If it is permanently lost: {Removal(nodes, node)}"),
            node.Since));
    }

    /// <summary>Skep's managers wait longer for nodes that fall silent together.</summary>
    public static IEnumerable<Problem> PausedEvictions(IReadOnlyList<NodeRow> nodes)
    {
        var silent = nodes.Where(node => SilentNodes.Includes(node.State, node.Message)).ToList();
        var total = nodes.Count(node => node.State != NodeState.Down);
        if (!SilentNodes.AreMany(silent.Count, total))
            yield break;
        yield return new(Cause.EvictionsPaused, SilentNodes.AreMost(silent.Count, total)
            ? Severity.Critical
            : Severity.Warning, Subject.Nodes,
            string.Create(CultureInfo.InvariantCulture, $"{silent.Count} of {total} nodes lost contact with the managers at once: "
                + $"{ServiceProblems.Names([.. silent.Select(node => node.Name)])}. Evictions are paused while they reconnect, "
                + $"so their tasks are not rescheduled yet."),
            Remedy.Of($"check the network to the managers")
                .Then($"If a node is gone for good, drain it, such as: "
                    + $"{Run.UpdateNode(CommandName(nodes, silent[0]), "--availability drain")}"),
            Since: silent.Min(node => node.Since))
        { Nodes = silent.Count <= MaxNodes ? silent.ConvertAll(node => node.Id) : [] };
    }

    /// <summary>Global services want no tasks then, and seem to be whole.</summary>
    public static IEnumerable<Problem> NoRoom(IReadOnlyList<NodeRow> nodes)
    {
        if (nodes.Count > 0 && nodes.All(node => node.Availability != "active"))
        {
            yield return new(Cause.NoActiveNode, Severity.Critical, Subject.Nodes,
                "No node can run new tasks: all are drained or paused.",
                Run.UpdateNode(CommandName(nodes, nodes.FirstOrDefault(node => node.State == NodeState.Ready) ?? nodes[0]),
                    "--availability active"));
        }
    }

    /// <summary>Which nodes get no new tasks because somebody wanted it so. That is no problem, but it explains many.</summary>
    public static string Resting(IReadOnlyList<NodeRow> nodes)
    {
        var groups = nodes.Where(node => node.Availability != "active").GroupBy(node => node.Availability == "drain" ? "drained" : "paused", node => node.Name)
            .Select(group => $"{ServiceProblems.Names([.. group])} {(group.Count() == 1 ? "is" : "are")} {group.Key}").ToList();
        return groups.Count == 0 ? "" : $"{string.Join(", and ", groups)}: no new tasks are scheduled there.";
    }

    /// <summary>Only a hint, because a host with several addresses may connect from another one.</summary>
    /// <returns>A sentence, and the beginning of the advice; both empty unless an unreachable manager's engine has another address.</returns>
    private static (string Text, string Remedy) NewAddress(IReadOnlyList<ManagerRow> managers, IReadOnlyList<NodeRow> nodes) => (
        from manager in managers
        where manager.Role == ManagerRole.Unreachable
        join node in nodes on manager.NodeId equals node.Id
        let known = IPEndPoint.TryParse(manager.Address, out var endpoint) ? endpoint.Address : null
        where node.State == NodeState.Ready && known is not null && IPAddress.TryParse(node.Address, out var seen)
            && !seen.Equals(known) && !IPAddress.IsLoopback(seen) && !seen.Equals(IPAddress.Any)
        select ($" {node.Name} joined with the address {known}, but its engine connects from {node.Address}.",
            $"nodes cannot change their addresses, so if {node.Name} has lost {known}, give it back. Otherwise ")).FirstOrDefault(("", ""));

    /// <summary>Several nodes can have one name, and then commands need the id.</summary>
    private static string CommandName(IReadOnlyList<NodeRow> nodes, string id, string name) =>
        nodes.Count(other => other.Name == name) > 1 ? id : name;

    private static string CommandName(IReadOnlyList<NodeRow> nodes, NodeRow node) => CommandName(nodes, node.Id, node.Name);

    /// <summary>A manager must be demoted first.</summary>
    private static RemedyCommand Removal(IReadOnlyList<NodeRow> nodes, NodeRow node)
    {
        var name = CommandName(nodes, node);
        return Run.AsAdmin($"{(node.Manager != ManagerRole.None ? $"docker node demote {name} && " : "")}docker node rm --force {name}");
    }
}
