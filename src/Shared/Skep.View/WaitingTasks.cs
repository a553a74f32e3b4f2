using System.Globalization;
using Skep.Docker;

namespace Skep.View;

/// <summary>What keeps a waiting task from a node, each in words that follow the node's name. No obstacles: the node will take it.</summary>
public sealed record NodeObstacles(string Node, IReadOnlyList<string> Obstacles);

/// <summary>Says why tasks wait for a node, and which command gives them one.</summary>
internal static class WaitingTasks
{
    private const int MaxLines = 5;
    private const string LacksLabel = "lacks the label ";
    private const string HasLabel = "has the label ";

    /// <summary>Every task waits for a moment before it gets a node, and for some seconds when thousands are made at once.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PatienceWithoutReason = TimeSpan.FromSeconds(30);

    public static Trouble? Of(ServiceCase about)
    {
        var groups = about.Groups.Where(group => TaskStates.IsWaiting(group.State) && !FullNetworks.IsReason(group.Error)).ToList();
        if (groups.Count == 0)
            return null;
        var (count, began) = (groups.Sum(group => group.Count), groups.Min(group => group.Began));
        var error = groups.Select(group => group.Error).FirstOrDefault(error => error.Length > 0) ?? "";
        // In an update, the old task has its host port until it has stopped.
        var isHandover = about.Service.Update is "updating" or "rollback_started" && error.Contains("host-mode port", StringComparison.Ordinal);
        if (!about.TellsAll && about.Now - began < (error.Length > 0 && !isHandover ? Patience : PatienceWithoutReason))
            return null;
        if (groups.Select(group => VolumeWait.Parse(group.Error)).FirstOrDefault(wait => wait is not null) is { } held)
            return OfVolume(about, held) with { Since = began };
        if (about.LostData() is { } lost)
            return lost with { Since = began };
        var who = count == 1 ? $"{ServiceTroubles.Called(groups[0].Newest)} is waiting for a node" : string.Create(CultureInfo.InvariantCulture,
            $"{count} tasks of {about.Service.Name} are waiting for a node");
        var nodes = groups.All(group => group.State == "new") ? [] : about.Obstacles();
        if (nodes.Count == 0 || nodes.Any(node => node.Obstacles.Count == 0))
            return about.Trouble($"{who}{(error.Length > 0 ? $": {error}" : "")}.", since: began);
        var lines = nodes.GroupBy(node => string.Join(", and ", node.Obstacles.Select(obstacle => Named(about, obstacle))), node => node.Node)
            .OrderByDescending(group => group.Count()).ThenBy(group => group.Key, StringComparer.Ordinal).Take(MaxLines)
            .Select(group => $"\n    {ServiceTroubles.Names([.. group])}{(group.Count() > 1 ? ": each" : "")} {group.Key}");
        return about.Trouble(string.Create(CultureInfo.InvariantCulture,
            $"{who}. No node can run {(count == 1 ? "it" : "them")}:{string.Concat(lines)}"), RemedyFor(about, nodes), began);
    }

    /// <summary>A volume record allows only one node, so the obstacles on the others do not matter.</summary>
    private static Trouble OfVolume(ServiceCase about, VolumeWait wait)
    {
        var (volume, host) = (wait.Volume, wait.Hostname);
        if (wait.Obstacle == VolumeWait.Held)
        {
            return about.Trouble(
                $"{about.Service.Name} is held back while skep volume moves, backs up or restores {volume}.",
                DataTroubles.RepeatCommand);
        }
        var forget = $"`skep volume forget {volume}` lets it start on any node, without that data";
        // The diagnostic of a lost node also knows the backups, but it finds the node by the service's constraints.
        if (about.LostData() is { } lost && lost.Text.Contains($" is on {host}, ", StringComparison.Ordinal))
            return lost with { Remedy = $"{lost.Remedy}; {forget}" };
        var move = $"move the data with `skep volume move {volume} NODE`";
        var recover = $"if it is lost for good, `skep node recover {host}` restores its backups";
        var obstacles = wait.Obstacle.Split(", and ");
        var flags = obstacles.Select(FlagFor).ToList();
        var remedy = wait.Obstacle switch
        {
            VolumeWait.NodeRemoved => $"join {host} to the cluster again, and deploy; {recover}",
            VolumeWait.NodeForeign => $"ask an admin to give {host} back to the namespace",
            _ when obstacles[0] is "is down" or "is not responding" => $"start {host} again; {recover}",
            _ when !flags.Contains(null) => $"`docker node update {string.Join(' ', flags)} {host}`, or {move}",
            _ => $"change the service so that it fits {host}, or {move}",
        };
        var what = about.Service.Running == 0 ? "cannot start" : "cannot start another task";
        return about.Trouble($"{about.Service.Name} {what}: {wait}.", $"{remedy}; {forget}") with { LostNode = obstacles[0] == "is down" ? host : null };
    }

    /// <summary>A node that can take the task after one command, the least change first. Else the service must ask for less.</summary>
    private static string RemedyFor(ServiceCase about, IReadOnlyList<NodeObstacles> nodes)
    {
        var changes = nodes.Select(node => (node.Node, Flags: node.Obstacles.Select(FlagFor).ToList())).Where(node => !node.Flags.Contains(null)).ToList();
        if (changes.Count > 0)
        {
            var (node, flags) = changes.OrderBy(change => change.Flags.Count(flag => flag!.StartsWith("--label", StringComparison.Ordinal))).ThenBy(change => change.Flags.Count).ThenBy(change => change.Node, StringComparer.Ordinal).First();
            var isLabelled = flags.Exists(flag => flag!.StartsWith("--label", StringComparison.Ordinal));
            return $"{(isLabelled ? $"if {node} is suitable: " : "")}`docker node update {string.Join(' ', flags)} {node}`";
        }
        if (nodes.Where(node => node.Obstacles is ["is down"]).Select(node => node.Node).Order(StringComparer.Ordinal).FirstOrDefault() is { } down)
            return $"start {down} again";
        // What is left of a node's obstacles is about the service.
        return nodes.Where(node => node.Obstacles.Count == 1).GroupBy(node => node.Obstacles[0] switch
        {
            var text when text.StartsWith("has port ", StringComparison.Ordinal) => "port",
            var text when text.EndsWith("which is the limit", StringComparison.Ordinal) => "limit",
            var text when text.Contains($"({AffinityRule.Label}.", StringComparison.Ordinal) => "affinity",
            var text when text.StartsWith("lacks ", StringComparison.Ordinal) && (text.Contains(" CPUs", StringComparison.Ordinal) || text.EndsWith(" of memory", StringComparison.Ordinal)) => "room",
            _ => "",
        }).OrderByDescending(group => group.Count()).FirstOrDefault(group => group.Key.Length > 0) switch
        {
            { Key: "port" } taken when about.Service.Running == 0 => $"publish another port: {about.AnotherPort(PortIn(taken.First().Obstacles[0]))}",
            { Key: "port" } when about.Service.Running >= about.Service.Wanted =>
                $"with start-first, the new task waits for the old one's host port: `docker service update --update-order stop-first {about.Service.Name}`, "
                + "and `order: stop-first` in its Compose file",
            { Key: "port" } =>
                "only one task per node can publish a host port: `docker service scale "
                + $"{about.Service.Name}={about.Service.Running}`, or publish it without mode=host",
            { Key: "limit" } fits => string.Create(CultureInfo.InvariantCulture, $"`docker service update --replicas-max-per-node {(about.Service.Wanted + fits.Count() - 1) / fits.Count()} {about.Service.Name}`"),
            { Key: "affinity" } => "start or move the other service, change the affinity rule, or add a node that meets it",
            { Key: "room" } fits => LessFor(about, [.. fits.Select(node => node.Node)]),
            _ => "",
        };
    }

    /// <summary>What makes the node fit: flags of docker node update; null if nothing does.</summary>
    private static string? FlagFor(string obstacle) =>
        obstacle is "is drained" or "is paused" ? "--availability active"
        : obstacle.Split(" and ") is var faults && Array.TrueForAll(faults, fault => fault.StartsWith(LacksLabel, StringComparison.Ordinal) || fault.StartsWith(HasLabel, StringComparison.Ordinal))
            ? string.Join(' ', faults.Select(fault => fault.StartsWith(LacksLabel, StringComparison.Ordinal) ? $"--label-add {fault[LacksLabel.Length..]}" : $"--label-rm {fault[HasLabel.Length..].Split('=')[0]}"))
        : null;

    /// <summary>How much each task may reserve, so that all find a place on these nodes.</summary>
    private static string LessFor(ServiceCase about, HashSet<string> names)
    {
        const string Else = "add a node, or lower the services' reservations";
        var (service, needs) = (about.Service, about.Needs());
        var nodes = about.Nodes.Where(node => names.Contains(node.Name)).ToList();
        if (service.Running > 0 || nodes.Count == 0)
            return Else;
        double Share(Func<NodeRow, double> free) => nodes.Select(free).OrderDescending().Select((room, others) => room / Math.Ceiling(service.Wanted / (others + 1.0))).Max();
        var (cpus, megabytes) = (Math.Floor(10 * Share(node => node.Cpus - node.ReservedCpus)) / 10, Math.Floor(Share(node => node.Memory - node.ReservedMemory) / (1 << 20)));
        var flags = $"{(needs.Cpus > cpus ? string.Create(CultureInfo.InvariantCulture, $" --reserve-cpu {cpus}") : "")}{(needs.Memory >> 20 > megabytes ? string.Create(CultureInfo.InvariantCulture, $" --reserve-memory {megabytes}M") : "")}";
        return flags.Length == 0 || cpus <= 0 || megabytes <= 0 ? Else
            : $"lower the reservation: `docker service update{flags} {service.Name}`, or add a node";
    }

    /// <summary>An obstacle with the name of the service that causes it.</summary>
    private static string Named(ServiceCase about, string obstacle) =>
        obstacle.StartsWith("has port ", StringComparison.Ordinal) && about.HoldersOf(PortIn(obstacle)) is { Count: > 0 } holders ? $"{obstacle} by {ServiceTroubles.Names(holders)}" : obstacle;

    /// <summary>The first port in "has port 80, 443 in use".</summary>
    private static string PortIn(string obstacle) => obstacle.Split(' ')[2].TrimEnd(',');
}
