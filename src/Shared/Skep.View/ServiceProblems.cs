using System.Globalization;
using Skep.Docker;
using Skep.View.Health;

namespace Skep.View;

/// <summary>Says in words why a service does not run as it should, and what helps.</summary>
public static class ServiceProblems
{
    private const int MaxNames = 5;

    /// <summary>While a task takes longer to start, nobody knows whether it will.</summary>
    internal static readonly TimeSpan UsualStart = TimeSpan.FromSeconds(20);

    /// <summary>A task that starts for longer than this is worth a word.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    public static IReadOnlyList<Problem> Of(ServiceCase about)
    {
        ArgumentNullException.ThrowIfNull(about);
        var (service, groups) = (about.Service, about.Groups);
        // While others start or wait, nothing has ended for good.
        var ended = groups.All(group => TaskStates.IsFailure(group.State)) ? EndedTasks.Of(about, about.Tasks()) : null;
        IReadOnlyList<Problem> failures = ended is null ? FailedTasks.Of(about) : [ended];
        // A paused update stays paused when its last task recovers, but has nothing left to do.
        var isStuck = service.IsStandingStill && (failures.Count > 0 || service.Updated < service.Wanted);
        var problems = new List<Problem>(isStuck ? [StandingStill(about, failures), .. failures.Skip(1)] : failures);
        problems.AddRange(service.Impossible.Select(constraint => about.Problem(
            Cause.UnknownConstraint, $"No node can satisfy the constraint {constraint} of {service.Name}: the key is unknown.",
            Run.Update(service.Name, $"--constraint-rm '{constraint}' --constraint-add '{PlacementKeys.Meant(constraint)}'"))));
        if (service.Impossible.Count == 0 && WaitingTasks.Of(about) is { } waiting)
            problems.Add(waiting);
        var slow = groups.Where(group =>
            TaskStates.IsStarting(group.State) && (about.IsVerbose || about.Now - group.Began >= Patience)).ToList();
        if (RegistryProblems.Copying(about, slow) is { } copying)
            problems.Insert(0, copying);
        if (problems.TrueForAll(problem => problem.Severity == Severity.Good))
            problems.AddRange(slow.Select(group => Starting(about, group)));
        return problems;
    }

    /// <summary>Tasks count as running until their node is down.</summary>
    public static IEnumerable<Problem> OnSilentNodes(ServiceCase about)
    {
        ArgumentNullException.ThrowIfNull(about);
        var silent = about.Nodes.Where(node => SilentNodes.Includes(node.State, node.Message)).Select(node => node.Id).ToHashSet();
        if (silent.Count == 0)
            yield break;
        var nodes = about.Tasks().Where(task => task.IsServing() && silent.Contains(task.NodeId))
            .Select(task => task.Node).ToHashSet();
        if (nodes.Count > 0)
        {
            yield return about.Problem(Cause.SilentNode,
                $"Its tasks on {Names(nodes)} may have stopped: the managers have lost contact, and wait before they reschedule them.",
                $"{Run.AsViewer("skep status")} shows the nodes");
        }
    }

    /// <summary>How the service stands, in one sentence: the beginning of every answer.</summary>
    public static Problem Standing(ServiceRow service)
    {
        ArgumentNullException.ThrowIfNull(service);
        if (service is { IsScheduled: true, Wanted: 0 })
            return Status(service, isGood: true, $"{service.Name} is waiting for its next run.");
        if (service is { Wanted: 0, Mode: "replicated" })
            return Status(service, isGood: true, $"{service.Name} is scaled to 0.") with { Remedy = Run.Scale(service.Name, 1) };
        var text = service switch
        {
            { IsJob: false, HasEnded: true } => $"{service.Name} has finished: {service.Completed} of its tasks completed.",
            { IsJob: true, Wanted: 0 } =>
                $"The job {service.Name} has finished: {service.Completed} of its tasks completed.",
            { IsJob: true } =>
                $"The job {service.Name} is in progress. Tasks: {service.Completed} completed, {service.Running} running.",
            { Wanted: 0, Running: 0, Mode: "global" } =>
                $"{service.Name} has no tasks. A global service runs only on active nodes that meet its constraints.",
            _ => $"{service.Running} of {service.Wanted} tasks of {service.Name} are running.",
        };
        return Status(service, service.IsWhole, text);
    }

    /// <summary>How one task stands.</summary>
    /// <param name="task">The newest one in its slot.</param>
    public static Problem Standing(ServiceRow service, TaskRow task)
    {
        ArgumentNullException.ThrowIfNull(service);
        ArgumentNullException.ThrowIfNull(task);
        var runs = task.State == TaskState.Running;
        return Status(service, runs, $"{Called(task)} {(runs ? $"is running on {task.Node}" : $"is {task.State.Name()}")}.");
    }

    internal static string NoTaskYet(ServiceRow service) => $"{service.Name} has no running task yet. See: skep why {service.Name}";

    private static Problem Status(ServiceRow service, bool isGood, string text) =>
        new(Cause.Status, isGood ? Severity.Good : Severity.Warning, Subject.Of(service), text, Remedy.None);

    /// <summary>An update stands still because its new tasks fail, so both are one problem.</summary>
    private static Problem StandingStill(ServiceCase about, IReadOnlyList<Problem> failures)
    {
        var (service, needs) = (about.Service, about.Needs());
        var what = $"The {(service.Update == "paused" ? "update" : "rollback")} of {service.Name} is paused";
        // A rollback is refused where the present settings name something that is gone.
        var rollback = needs.Files.All(file => file.State == FileState.Present) ? RollbackAdvice.ForTasks(about) : null;
        var resume = Run.Restart(service.Name);
        // The task that paused it may have ended with its engine.
        if (failures is not [var failure, ..])
        {
            var retry = Remedy.Of($"{resume} tries again, and restarts its tasks");
            return about.Problem(Cause.UpdatePaused, $"{what}, because a task failed or ended early.",
                rollback is null ? retry : retry.Then($"To give up the update instead: {rollback}"));
        }

        // A repair of the node does not change the service, so nothing would resume it.
        var (remedy, isRollback) = (failure.Remedy, failure.Remedy.Has(CommandKind.Rollback));
        if (!remedy.IsEmpty && !isRollback && !remedy.Has(CommandKind.Update))
            remedy = remedy.Then($"After the repair, {resume} resumes the update");
        if (rollback is not null)
            remedy = remedy.IsEmpty || isRollback ? rollback : Remedy.Of($"{rollback}; or {remedy}");
        return failure with { Text = $"{what}. {failure.Text}", Remedy = remedy };
    }

    private static Problem Starting(ServiceCase about, TaskGroup group)
    {
        var who = group.Count == 1 ? $"{Called(group.Newest)} is" : string.Create(CultureInfo.InvariantCulture, $"{group.Count} tasks of {about.Service.Name} are");
        var why = group.State switch
        {
            TaskState.Preparing =>
                $" {(group.Newest.Node.Length > 0 ? group.Newest.Node : "The node")} is pulling the image or setting "
                + $"up networks.",
            TaskState.Starting when about.Needs().HealthCheck.Length > 0 => " Its health check has not passed yet.",
            _ => "",
        };
        var rollback = about.Service.Update == "updating" && RollbackAdvice.ForTasks(about) is { } undo
            ? Remedy.Of($"{undo} ends the update")
            : Remedy.None;
        var first = group.State == TaskState.Starting
            ? Remedy.Of($"check the logs: {Run.LastLogs(group.Newest.Id)}")
            : ForStuckTask(group.Newest.Node);
        var remedy = Remedy.If(about.Now - group.Began >= UsualStart, first.Then(rollback));
        return about.Problem(Cause.SlowStart, $"{who} {group.State.Name()}.{why}", remedy, group.Began) with
        {
            Nodes = group.OnlyNode,
            Place = Place.On(PathStep.Container, about.Service.Name, group.OnlyNode.Select(_ => group.Newest.Node)),
        };
    }

    internal static Remedy ForStuckTask(string node) => Remedy
        .Of($"on {node}, {Run.AsAdmin("journalctl -u docker -u containerd -n 20")} shows what the task waits for, such as the "
        + $"image's registry")
        .Then($"If the engine hangs, {Run.AsAdmin("systemctl restart containerd docker")} restarts it with its containers");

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
