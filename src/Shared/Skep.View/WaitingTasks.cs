using System.Globalization;
using Skep.Docker;
using Skep.View.Health;

namespace Skep.View;

/// <summary>What keeps a waiting task from a node. Without obstacles, the node will take it.</summary>
public sealed record NodeObstacles(string Node, IReadOnlyList<NodeObstacle> Obstacles);

/// <summary>Says why tasks wait for a node, and which command gives them one.</summary>
internal static class WaitingTasks
{
    private const int MaxLines = 5;
    private const int MaxNodesWithUsers = 3;

    /// <summary>Every task waits for a moment before it gets a node, and for some seconds when thousands are made at once.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PatienceWithoutReason = TimeSpan.FromSeconds(30);

    public static Problem? Of(ServiceCase about)
    {
        var groups = about.Groups.Where(group => TaskStates.IsWaiting(group.State) && group.FullNetwork is null).ToList();
        if (groups.Count == 0)
            return null;
        var (count, began) = (groups.Sum(group => group.Count), groups.Min(group => group.Began));
        var error = groups.Select(group => group.Error).FirstOrDefault(error => error.Length > 0) ?? "";

        // In an update, the old task has its host port until it has stopped.
        var isHandover = about.Service.Update is "updating" or "rollback_started" && TaskErrors.Parse(error).WaitsForHostPort;
        if (!about.IsVerbose && about.Now - began < (error.Length > 0 && !isHandover ? Patience : PatienceWithoutReason))
            return null;
        if (groups.Select(group => VolumeWait.Parse(group.Error)).FirstOrDefault(wait => wait is not null) is { } held)
            return OfVolume(about, held) with { Since = began };
        if (about.LostData() is { } lost)
            return lost with { Since = began };

        var who = count == 1
            ? $"{ServiceProblems.Called(groups[0].Newest)} is waiting for a node"
            : $"{count} tasks of {about.Service.Name} are waiting for a node";
        if (TaskErrors.Classify(error) == TaskError.NoFreeSubnet)
            return about.Problem(Cause.AddressPoolFull, $"{who}: {error}.", FullPool.Remedy, began);
        var nodes = groups.All(group => group.State == TaskState.New) ? [] : about.Obstacles();
        if (nodes.Count == 0 || nodes.Any(node => node.Obstacles.Count == 0))
            return about.Problem(Cause.NoSuitableNode, $"{who}{(error.Length > 0 ? $": {error}" : "")}.", Remedy.None, began);
        var holders = nodes.SelectMany(node => node.Obstacles).Where(obstacle => obstacle.Kind == ObstacleKind.HostPort)
            .Select(obstacle => obstacle.Port).Distinct().ToDictionary(port => port, about.HoldersOf);
        string Describe(NodeObstacle obstacle, string node) =>
            obstacle.Kind == ObstacleKind.HostPort && holders[obstacle.Port](node) is { Count: > 0 } names
                ? $"{obstacle.Text} by {ServiceProblems.Names(names)}"
                : obstacle.Text;
        var lines = nodes
            .GroupBy(node => string.Join(", and ", node.Obstacles.Select(obstacle => Describe(obstacle, node.Node))))
            .OrderByDescending(group => group.Count()).ThenBy(group => group.Key, StringComparer.Ordinal).Take(MaxLines)
            .Select(group => $"\n    {LineOf([.. group.OrderBy(node => node.Node, StringComparer.Ordinal)], group.Key)}");
        return about.Problem(Cause.NoSuitableNode, $"{who}. No node can run {(count == 1 ? "it" : "them")}:{string.Concat(lines)}",
            RemedyFor(about, nodes), began);
    }

    /// <param name="nodes">Those with the same obstacles.</param>
    private static string LineOf(List<NodeObstacles> nodes, string obstacles) => nodes is [var only]
        ? $"{only.Node} {obstacles}{UsersOn(only, ":")}"
        : $"{ServiceProblems.Names(nodes.ConvertAll(node => node.Node))}: each {obstacles}"
            + string.Concat(nodes.Take(MaxNodesWithUsers).Select(node => UsersOn(node, $". On {node.Node},")));

    private static string UsersOn(NodeObstacles? node, string separator) =>
        string.Join(", ", node?.Obstacles.Select(obstacle => obstacle.Users).Where(users => users.Length > 0) ?? []) is [_, ..] all
            ? $"{separator} {all}"
            : "";

    /// <summary>A volume record allows only one node, so the obstacles on the others do not matter.</summary>
    private static Problem OfVolume(ServiceCase about, VolumeWait wait)
    {
        var (volume, host) = (wait.Volume, wait.Hostname);
        if (about.DoubtOf(volume) is { } doubt)
            return about.LostData() is { } down && down.DataNode == host ? down : doubt;
        if (wait.IsHeld)
        {
            return about.Problem(Cause.PausedForData,
                $"{about.Service.Name} is held back while skep volume moves, backs up or restores {volume}.",
                    DataProblems.RepeatCommand);
        }
        Remedy forget = $"{Run.AsAdmin($"skep volume forget {volume}")} lets the service start on any node, without that data";

        // The problem of a lost node also knows the backups, but it finds the node by the service's constraints.
        if (about.LostData() is { } lost && lost.DataNode == host)
            return lost.HasBackup ? lost : lost with { Remedy = $"{lost.Remedy}; {forget}" };

        Remedy move = $"move the data with {Run.AsAdmin($"skep volume move {volume} NODE")}";
        Remedy recover = $"if {host} is lost for good, {Run.AsAdmin($"skep node recover {host}")} restores its backups";
        var obstacles = NodeObstacle.Parse(wait.Obstacle);
        var isFull = obstacles.All(obstacle => obstacle.Kind is ObstacleKind.Resources or ObstacleKind.HostPort);
        Remedy remedy = wait switch
        {
            { IsNodeRemoved: true } => $"join {host} to the cluster again, and deploy; {recover}",
            { IsNodeForeign: true } => $"ask an admin to give {host} back to the namespace",
            _ when obstacles[0].Kind is ObstacleKind.Down or ObstacleKind.NotResponding => DataProblems.ForSilentNode(host),
            _ when obstacles[0].Kind == ObstacleKind.HostAccess =>
                FailureCause.ProvideDevices.Then($"If that is not {host}, {move}"),
            _ when obstacles.All(IsSetting) => $"{UpdateNode(host, obstacles)}, or {move}",
            _ when isFull => $"make room on {host} by stopping other tasks or lowering reservations, or {move}",
            _ => $"change the service so that it can run on {host}, or {move} "
                + $"({Run.AsAdmin("skep volume ls")} shows the node of each volume)",
        };
        var what = about.Service.Running == 0 ? "cannot start" : "cannot start another task";
        var users = isFull ? UsersOn(about.Obstacles().FirstOrDefault(node => node.Node == host), ":") : "";
        var text = $"{about.Service.Name} {what}: {wait}{users}.";
        return about.Problem(Cause.DataNodeUnavailable, text, isFull ? remedy : Remedy.Of($"{remedy}; {forget}")) with
        {
            LostNode = obstacles[0].Kind == ObstacleKind.Down ? host : null,
        };
    }

    /// <summary>A node that can take the task after one command, the least change first. Else the service must ask for less.</summary>
    private static Remedy RemedyFor(ServiceCase about, IReadOnlyList<NodeObstacles> nodes)
    {
        if (nodes.Any(node => node.Obstacles is [{ Kind: ObstacleKind.Stopping }]))
            return $"wait for the stopping tasks, which have their stop_grace_period";
        // Such a node is drained until its approval.
        if (nodes.FirstOrDefault(node => node.Obstacles.Select(one => one.Kind).Except([ObstacleKind.Unavailable])
            .SequenceEqual([ObstacleKind.Unapproved])) is { } waiting)
            return $"if you know {waiting.Node}: {Run.AsAdmin($"skep node approve {waiting.Node}")}";
        if (nodes.Any(node => node.Obstacles is [{ Kind: ObstacleKind.Untrusted }]))
        {
            return $"if the owners of untrusted nodes may see its image and environment: "
                + $"{Run.Update(about.Service.Name, $"--constraint-add {NodeTrust.OptIn}")}";
        }
        static bool NeedsLabels(NodeObstacles node) => node.Obstacles.Any(obstacle => obstacle.Kind == ObstacleKind.Labels);
        var best = nodes.Where(node => node.Obstacles.All(IsSetting))
            .OrderBy(NeedsLabels).ThenBy(node => node.Obstacles.Count).ThenBy(node => node.Node, StringComparer.Ordinal)
            .FirstOrDefault();
        if (best is not null)
            return $"{(NeedsLabels(best) ? $"if {best.Node} is suitable: " : "")}{UpdateNode(best.Node, best.Obstacles)}";

        var single = nodes.Where(node => node.Obstacles.Count == 1).ToLookup(node => node.Obstacles[0].Kind);
        if (single[ObstacleKind.Down].Select(node => node.Node).Order(StringComparer.Ordinal).FirstOrDefault() is { } down)
            return $"start {down} again";
        return single.OrderByDescending(group => group.Count()).Select(group => RemedyFor(about, group.Key, [.. group]))
            .FirstOrDefault(remedy => !remedy.IsEmpty) ?? Remedy.None;
    }

    /// <param name="nodes">Those that have no other obstacle.</param>
    private static Remedy RemedyFor(ServiceCase about, ObstacleKind obstacle, List<NodeObstacles> nodes)
    {
        var service = about.Service;
        return obstacle switch
        {
            ObstacleKind.HostPort when service.Running == 0 =>
                $"publish another port: {about.AnotherPort(nodes[0].Obstacles[0].Port)}",
            ObstacleKind.HostPort when service.Running >= service.Wanted => StopFirst(service, "host port"),
            ObstacleKind.HostPort =>
                $"only one task per node can publish a host port: {Run.Scale(service.Name, service.Running)}, "
                + $"or publish it without mode=host",
            ObstacleKind.MaxReplicas =>
                Run.Update(service.Name, $"--replicas-max-per-node {(service.Wanted + nodes.Count - 1) / nodes.Count}"),
            ObstacleKind.Affinity => $"start or move the other service, change the affinity rule, or add a node that meets it",
            ObstacleKind.HostAccess => FailureCause.ProvideDevices,
            ObstacleKind.Resources when nodes.Exists(node => node.Obstacles[0].EndsWithOldTask) =>
                StopFirst(service, "reservation").Then($"To update without a pause, add a node"),
            ObstacleKind.Resources => ReserveLess(about, [.. nodes.Select(node => node.Node)]),
            _ => Remedy.None,
        };
    }

    private static Remedy StopFirst(ServiceRow service, string held) =>
        $"with start-first, the new task waits for the old one's {held}: {Run.Update(service.Name, "--update-order stop-first")}, "
        + $"and set {Run.StopFirst} in its Compose file";

    /// <summary>Whether docker node update can remove it.</summary>
    private static bool IsSetting(NodeObstacle obstacle) => obstacle.Kind is ObstacleKind.Unavailable or ObstacleKind.Labels;

    private static RemedyCommand UpdateNode(string node, IEnumerable<NodeObstacle> obstacles) => Run.UpdateNode(node, string.Join(' ',
        obstacles.SelectMany(one =>
            one.Kind == ObstacleKind.Labels ? one.Labels.Select(label => label.Flag) : ["--availability active"])));

    /// <summary>How much each task may reserve, so that all find a place on these nodes.</summary>
    private static Remedy ReserveLess(ServiceCase about, HashSet<string> names)
    {
        Remedy otherwise = $"add a node, or lower the services' reservations";
        var (service, needs) = (about.Service, about.Needs());
        var nodes = about.Nodes.Where(node => names.Contains(node.Name)).ToList();
        if (service.Running > 0 || nodes.Count == 0)
            return otherwise;
        double Share(Func<NodeRow, double> free) =>
            nodes.Select(free).OrderDescending().Select((room, others) => room / Math.Ceiling(service.Wanted / (others + 1.0))).Max();
        var cpus = Math.Floor(10 * Share(node => node.Cpus - node.ReservedCpus)) / 10;
        var megabytes = Math.Floor(Share(node => node.Memory - node.ReservedMemory) / (1 << 20));
        List<string> flags = [];
        if (needs.Cpus > cpus)
            flags.Add(string.Create(CultureInfo.InvariantCulture, $"--reserve-cpu {cpus}"));
        if (needs.Memory >> 20 > megabytes)
            flags.Add(string.Create(CultureInfo.InvariantCulture, $"--reserve-memory {megabytes}M"));
        if (flags.Count == 0 || cpus <= 0 || megabytes <= 0)
            return otherwise;
        return $"lower the reservation: {Run.Update(service.Name, string.Join(' ', flags))}, or add a node";
    }
}
