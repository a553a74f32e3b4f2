using System.Globalization;

namespace Skep.View;

/// <summary>Says in words why a service does not run as it should, and what helps.</summary>
public static class ServiceTroubles
{
    private const int MaxNames = 5;

    /// <summary>While a task takes longer to start, nobody knows whether it will.</summary>
    internal static readonly TimeSpan UsualStart = TimeSpan.FromSeconds(20);

    /// <summary>A task that starts for longer than this is worth a word.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    public static IReadOnlyList<Trouble> Of(ServiceCase about)
    {
        ArgumentNullException.ThrowIfNull(about);
        var (service, groups) = (about.Service, about.Groups);
        // While others start or wait, nothing has ended for good.
        var ended = groups.All(group => TaskStates.IsFailure(group.State)) ? EndedTasks.Of(about, about.Tasks()) : null;
        IReadOnlyList<Trouble> failures = ended is null ? FailedTasks.Of(about) : [ended];
        var troubles = new List<Trouble>(service.IsStandingStill ? [StandingStill(about, failures), .. failures.Skip(1)] : failures);
        troubles.AddRange(service.Impossible.Select(constraint => about.Trouble(
            $"No node can satisfy the constraint {constraint} of {service.Name}: the key is unknown.", $"`docker service update --constraint-rm '{constraint}' --constraint-add '{PlacementKeys.Meant(constraint)}' {service.Name}`")));
        if (service.Impossible.Count == 0 && WaitingTasks.Of(about) is { } waiting)
            troubles.Add(waiting);
        var slow = groups.Where(group => TaskStates.IsStarting(group.State) && (about.TellsAll || about.Now - group.Began >= Patience)).ToList();
        if (RegistryTroubles.Copying(about, slow) is { } copying)
            troubles.Insert(0, copying);
        if (troubles.TrueForAll(trouble => trouble.Severity == "good"))
            troubles.AddRange(slow.Select(group => Starting(about, group)));
        return troubles;
    }

    /// <summary>Tasks count as running until their node is down.</summary>
    public static IEnumerable<Trouble> OnSilentNodes(ServiceCase about)
    {
        ArgumentNullException.ThrowIfNull(about);
        var silent = about.Nodes.Where(node => Docker.SilentNodes.Includes(node.State, node.Message)).Select(node => node.Id).ToHashSet();
        if (silent.Count == 0)
            yield break;
        var nodes = about.Tasks().Where(task => task is { State: "running", DesiredState: "running" } && silent.Contains(task.NodeId))
            .Select(task => task.Node).ToHashSet();
        if (nodes.Count > 0)
        {
            yield return about.Trouble(
                $"Its tasks on {Names(nodes)} may have stopped: the managers have lost contact, and wait before they reschedule them.",
                "`skep status` shows the nodes");
        }
    }

    /// <summary>How the service stands, in one sentence: the beginning of every answer.</summary>
    public static Trouble Standing(ServiceRow service)
    {
        ArgumentNullException.ThrowIfNull(service);
        if (service is { IsScheduled: true, Wanted: 0 })
            return new("good", "service", service.Id, service.Name, $"{service.Name} is waiting for its next run.");
        if (service is { Wanted: 0, Mode: "replicated" })
            return new("good", "service", service.Id, service.Name, $"{service.Name} is scaled to 0.", $"`docker service scale {service.Name}=1`");
        var text = service switch
        {
            { IsJob: false, HasEnded: true } => $"{service.Name} has finished: {service.Completed} of its tasks completed.",
            { IsJob: true, Wanted: 0 } =>
                $"The job {service.Name} has finished: {service.Completed} of its tasks completed.",
            { IsJob: true } =>
                $"The job {service.Name} is in progress. Tasks: {service.Completed} completed, {service.Running} running.",
            _ => $"{service.Running} of {service.Wanted} tasks of {service.Name} are running.",
        };
        return new(service.IsWhole ? "good" : "warning", "service", service.Id, service.Name, text);
    }

    /// <summary>How one task stands.</summary>
    /// <param name="task">The newest one in its slot.</param>
    public static Trouble Standing(ServiceRow service, TaskRow task)
    {
        ArgumentNullException.ThrowIfNull(service);
        ArgumentNullException.ThrowIfNull(task);
        var runs = task.State == "running";
        return new(runs ? "good" : "warning", "service", service.Id, service.Name, $"{Called(task)} {(runs ? $"is running on {task.Node}" : $"is {task.State}")}.");
    }

    /// <summary>An update stands still because its new tasks fail, so both are one trouble.</summary>
    private static Trouble StandingStill(ServiceCase about, IReadOnlyList<Trouble> failures)
    {
        var (service, needs) = (about.Service, about.Needs());
        var what = $"The {(service.Update == "paused" ? "update" : "rollback")} of {service.Name} is paused";
        // A rollback is refused where the present settings name something that is gone.
        var rollback = needs.HasPrevious && needs.Files.All(file => file.State == FileState.Present) ? $"`docker service rollback {service.Name}`" : "";
        var resume = $"`docker service update --force {service.Name}`";
        if (failures.Count == 0)
            return about.Trouble($"{what}: {ErrorText.WithoutIds(service.UpdateMessage)}.", rollback.Length > 0 ? rollback : $"{resume} tries again");
        // A repair of the node does not change the service, so nothing would resume it.
        var other = failures[0].Remedy is [_, ..] fix && !fix.Contains("`docker service update ", StringComparison.Ordinal) && !fix.Contains(" rollback ", StringComparison.Ordinal)
            ? $"{fix}. After the repair, {resume} resumes it" : failures[0].Remedy;
        return failures[0] with { Text = $"{what}. {failures[0].Text}", Remedy = rollback.Length == 0 ? other : other.Length == 0 || other.Contains(rollback, StringComparison.Ordinal) ? rollback : $"{rollback}; or {other}" };
    }

    private static Trouble Starting(ServiceCase about, TaskGroup group)
    {
        var who = group.Count == 1 ? $"{Called(group.Newest)} is" : string.Create(CultureInfo.InvariantCulture, $"{group.Count} tasks of {about.Service.Name} are");
        var why = group.State switch
        {
            "preparing" =>
                $" {(group.Newest.Node.Length > 0 ? group.Newest.Node : "The node")} is pulling the image or setting "
                + $"up networks.",
            "starting" when about.Needs().HealthCheck.Length > 0 => " Its health check has not passed yet.",
            _ => "",
        };
        var rollback = about.Service.Update == "updating" && about.Needs().HasPrevious ? $". `docker service rollback {about.Service.Name}` ends the update" : "";
        var remedy = about.Now - group.Began < UsualStart ? ""
            : group.State == "starting" ? $"check the logs: `docker service logs --tail 20 {group.Newest.Id}`{rollback}"
            : $"{ForStuckTask(group.Newest.Node)}{rollback}";
        return about.Trouble($"{who} {group.State}.{why}", remedy, group.Began);
    }

    internal static string ForStuckTask(string node) => $"on {node}, `journalctl -u docker -u containerd -n 20` shows what it waits for, such as "
        + "the image's registry. If the engine hangs, `systemctl restart containerd docker` restarts it with its containers";

    /// <summary>Like web.2. A global service has one task on each node, which is named for it.</summary>
    internal static string Called(TaskRow task) => task.NodeId.Length > 0 && task.Name.EndsWith(task.NodeId, StringComparison.Ordinal) ? $"{task.Service} on {task.Node}" : task.Name;

    /// <summary>The first names, and how many more there are.</summary>
    internal static string Names(IReadOnlyCollection<string> names)
    {
        var first = string.Join(", ", names.Order(StringComparer.Ordinal).Take(MaxNames));
        return names.Count <= MaxNames ? first : string.Create(CultureInfo.InvariantCulture, $"{first} and {names.Count - MaxNames} more");
    }

    public static string Ago(TimeSpan time) => time.TotalMinutes < 2 ? $"{Math.Max(0, (int)time.TotalSeconds)} s" : time.TotalHours < 2 ? $"{(int)time.TotalMinutes} min" : $"{(int)time.TotalHours} h";
}
