using Skep.Docker;
using Skep.Routes;

namespace Skep.View.Health;

/// <summary>What helps a service whose tasks run, but fail their clients.</summary>
/// <param name="since">When the failure was first seen.</param>
internal sealed class ServiceAdvice(HealthFacts facts, ServiceRow service, DateTimeOffset since)
{
    /// <summary>A busy service shows a failure so soon after the change that caused it.</summary>
    private static readonly TimeSpan s_atOnce = TimeSpan.FromSeconds(25);

    private readonly (string Project, string Suffix) _application = HealthFacts.Split(service.Application);

    public Remedy Replace => $"{Run.Restart(service)} replaces its tasks";

    private RemedyCommand Logs => service.Stack.Length > 0
        ? Run.AsLogViewer($"skep logs --tail 20 {_application.Project}").In(_application.Suffix)
        : Run.LastLogs(service.Name);

    private RemedyCommand Restart => service.Stack.Length > 0
        ? Run.AsDeveloper($"skep restart -p {_application.Project}").In(_application.Suffix)
        : Run.Restart(service.Name);

    /// <param name="port">That of the container.</param>
    /// <param name="source">What must name it, as the subject and verb of a sentence.</param>
    public Remedy ForClosedPort(long port, string source) => HasNeverWorked(service)
        ? OrRollBack($"check that {source} the container's port, and that the application listens on 0.0.0.0:{port}")
        : Remedy.Of($"the application has stopped listening: {Replace}")
            .Then($"To find out why, first check the logs: {Logs}");

    /// <param name="task">The only one of several tasks that fails; null if that is not so.</param>
    public Remedy ForRequests(RequestFailure requests, TaskRow? task)
    {
        var (counts, (status, source)) = (requests.Counts, requests.Traits);
        if (status == FailureTraits.FailedHandshake)
        {
            var (add, change) = (Run.AsAdmin("skep edge certificate add FILE KEY"), Run.AsAdmin("skep edge up --authority CA"));
            return Remedy.Of($"for a custom certificate, {add} with the intermediate certificates in FILE")
                .Then($"Otherwise clients do not trust its CA: if you changed the CA, {change} changes it back");
        }
        if (task is not null)
        {
            var own = Replace.Then(
                $"If that does not help, check its files and data on {task.Node}, and its log: {Run.LastLogs(task.Id)}");
            return OrRollBack(own, mayDepend: true);
        }
        if (counts.Unanswered > counts.Errors + counts.Missing)
        {
            return OrRollBack(Remedy.Of($"if it hangs, {Restart} restarts it")
                .Then($"If it is overloaded, add replicas")
                .Then($"Check the logs: {Logs}")
                .Then($"If the logs show that the service answers, {Run.Doctor} checks the network"), mayDepend: true);
        }
        var routes = Run.AsViewer("skep edge routes").In(_application.Suffix);
        Remedy remedy = (source, status) switch
        {
            (FailureTraits.Edge, 429) =>
                $"unless this is an attack, raise the rate limit or the limit on concurrent requests of its route",
            (FailureTraits.Edge, 413) =>
                $"unless this is intended, raise the limit on request bodies of its route, such as skep.edge.max-body",
            (FailureTraits.Edge, >= 300 and < 400) => $"correct the redirect of its route",
            (FailureTraits.Edge, 404) =>
                $"unless this is intended, correct the hostname, path or rule of its route{FormerHosts()}: {routes}",
            (FailureTraits.Edge, >= 400 and < 500) =>
                $"unless this is intended, correct the allow list, login or rule of its route",
            (FailureTraits.Edge, >= 500) => Remedy.Of(
                $"the proxy cannot reach the route's tasks or its authentication service: {routes}")
                .Then($"After the restart of a node, wait a minute").Then($"Otherwise {Run.Doctor} checks the network"),
            _ when counts.Missing > counts.Errors => $"check its files, data and settings, and the logs: {Logs}",
            _ => Remedy.Of($"check the logs, and what it depends on: {Logs}")
                .Then($"If they show nothing, it may be out of disk space, memory, processes or connections: {Restart} restarts it")
                .Then($"If it cannot connect to a service that runs, {Run.Doctor} checks the network"),
        };
        return OrRollBack(remedy, mayDepend: source != FailureTraits.Edge);
    }

    /// <summary>Adds the change that may have caused the failure, and how to undo it.</summary>
    /// <param name="mayDepend">Whether the update of another service of the application can be the cause.</param>
    public Remedy OrRollBack(Remedy remedy, bool mayDepend = false)
    {
        var updated = LastUpdated(mayDepend);
        if (since - updated.UpdatedAt >= s_atOnce && !remedy.IsEmpty && ChangedMeanwhile() is { } other)
            remedy = remedy.Then($"It began when {other.Name} was changed: {Run.AsViewer($"skep history {other.Name}")}");
        if (remedy.Has(CommandKind.Rollback) || RollbackAdvice.ForRequests(facts.CaseOf(updated), since) is not { } command)
            return remedy;
        var update = updated.Id == service.Id ? "the last update" : $"the update of {updated.Name}";
        return remedy.IsEmpty || HasNeverWorked(updated)
            ? Remedy.Of($"if it began with {update}, {command}{Remedy.If(!remedy.IsEmpty, $"; otherwise, {remedy}")}")
            : remedy.Then($"If it began with {update}, {command}");
    }

    /// <returns>A line of detail with the update that preceded the failure; empty if none did.</returns>
    public string Update(bool mayDepend = false) =>
        facts.CaseOf(LastUpdated(mayDepend)) is var updated && RollbackAdvice.ForRequests(updated, since) is not null
            ? LastUpdate.Describe(updated, since - updated.Service.UpdatedAt is var delay && delay >= s_atOnce ? delay : null)
            : "";

    /// <returns>This service or another of its application; null unless one was updated just before the failure.</returns>
    public ServiceRow? JustUpdated() => ((ServiceRow[])[service, LastUpdated(mayDepend: true)])
        .FirstOrDefault(one =>
            (since - one.UpdatedAt).Duration() < s_atOnce && RollbackAdvice.ForRequests(facts.CaseOf(one), since) is not null);

    /// <returns>A line of detail with a task of the application that ended for good just before the failure; empty if none did.</returns>
    public string EndedTask() => (
        from other in facts.Applications[service.Application]
        where other is { Running: 0, IsScheduled: false, Application.Length: > 0 }
        from task in facts.TasksOfService(other.Id)
        where task.State == TaskState.Complete && task.Since <= since && since - task.Since < s_atOnce
        select $"\n  It began when {other.Name} exited on {task.Node}. Its restart policy does not start it again.").FirstOrDefault("");

    private ServiceRow LastUpdated(bool mayDepend) => facts.Applications[service.Application]
        .Where(other =>
        other.Id == service.Id || (mayDepend && other is { IsJob: false, Update: "completed", Application.Length: > 0 }))
        .Where(other => since - other.UpdatedAt <= RollbackAdvice.RequestWindow)
        .OrderByDescending(other => other.UpdatedAt)
        // A restart, which the reader may just have tried, must not hide the update before it.
        .FirstOrDefault(other => RollbackAdvice.IsRolledBack(other) || facts.CaseOf(other).Needs().HasPrevious) ?? service;

    private string FormerHosts() =>
        facts.Releases.Of(service.Application).Where(release => release.Outcome == ReleaseRecords.Succeeded).Take(2).ToList() is [var current, var former]
        && former.Labels.Hosts.Except(current.Labels.Hosts).ToList() is [_, ..] lost
            ? $" (release {former.Number} had {ServiceProblems.Names(lost)})" : "";

    /// <summary>The only other service that somebody has changed or created just before the failure, such as a shared database.</summary>
    private ServiceRow? ChangedMeanwhile() => facts.Services
        .Where(other => other.UpdatedAt <= since && since - other.UpdatedAt < s_atOnce && other.Id != service.Id)
        .Where(other => !other.IsJob && other.Stack != Docker.VolumeLabels.Stack && !other.Labels.ContainsKey("skep.scale.max"))
        .Take(2).ToList() is [var only] ? only : null;

    /// <summary>Whether the failure was there as soon as its present tasks and settings were, and a proxy to see it.</summary>
    private bool HasNeverWorked(ServiceRow updated) =>
        since - facts.RunningTasks(updated).Select(task => task.Since)
            .Concat([updated.UpdatedAt, RunsSince(EdgeNames.Edge), RunsSince(EdgeNames.Control)]).Max() < s_atOnce;

    private DateTimeOffset RunsSince(string name) => facts.Named(name + _application.Suffix) is { } part
        ? facts.RunningTasks(part).Select(task => task.Since).DefaultIfEmpty().Min() : default;
}
