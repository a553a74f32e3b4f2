using Skep.Routes;

namespace Skep.View.Health;

/// <summary>What helps a service whose tasks run, but fail their clients.</summary>
/// <param name="since">When the failure was first seen.</param>
internal sealed class ServiceAdvice(HealthFacts facts, ServiceRow service, DateTimeOffset since)
{
    /// <summary>A busy service shows a failure so soon after the change that caused it.</summary>
    private static readonly TimeSpan s_atOnce = TimeSpan.FromSeconds(25);

    /// <summary>A quiet one takes longer.</summary>
    private static readonly TimeSpan s_afterUpdate = TimeSpan.FromMinutes(10);

    private readonly (string Project, string Suffix) _application = HealthFacts.Split(service.Application);

    public string Replace => $"`docker service update --force {service.Name}` replaces its tasks";

    private string Logs => service.Stack.Length > 0
        ? HealthFacts.Skep(_application.Suffix, $"logs --tail 20 {_application.Project}") : $"`docker service logs --tail 20 {service.Name}`";

    /// <param name="port">That of the container.</param>
    /// <param name="source">What must name it, as the subject and verb of a sentence.</param>
    public string ForClosedPort(string port, string source) => HasNeverWorked(service)
        ? OrRollBack($"check that {source} the container's port, and that the application listens on 0.0.0.0:{port}")
        : $"it has stopped listening: {Replace}. To find out why, first check the logs: {Logs}";

    /// <param name="task">The only one of several tasks that fails; null if that is not so.</param>
    public string ForRequests(RequestFailure requests, TaskRow? task)
    {
        var (counts, (status, source)) = (requests.Counts, requests.Traits);
        if (status == FailureTraits.FailedHandshake)
        {
            return "for a custom one, `skep edge certificate add FILE KEY` with the intermediate certificates in FILE. Otherwise clients do "
                + "not trust its CA: if that was changed, `skep edge up --authority CA` changes it back";
        }
        if (task is not null)
        {
            var own = $"{Replace}. If that does not help, check its files and data on {task.Node}, and its log: `docker service logs --tail 20 {task.Id}`";
            return OrRollBack(own, mayDepend: true);
        }
        var restart = service.Stack.Length > 0
            ? HealthFacts.Skep(_application.Suffix, $"restart -p {_application.Project}") : $"`docker service update --force {service.Name}`";
        if (counts.Unanswered > counts.Errors + counts.Missing)
            return OrRollBack($"if it hangs, {restart} restarts it. If it is overloaded, add replicas. Check the logs: {Logs}. "
                + "If they show that it answers, `skep doctor` checks the network");
        return OrRollBack((source, status) switch
        {
            (FailureTraits.Edge, 429) => "unless this is an attack, raise the rate limit or the limit on concurrent requests of its route",
            (FailureTraits.Edge, 413) => "unless this is meant, raise the limit on request bodies of its route, such as skep.edge.max-body",
            (FailureTraits.Edge, >= 300 and < 400) => "correct the redirect of its route",
            (FailureTraits.Edge, 404) =>
                $"unless this is meant, correct the hostname, path or rule of its route{FormerHosts()}: {HealthFacts.Skep(_application.Suffix, "edge routes")}",
            (FailureTraits.Edge, >= 400 and < 500) => "unless this is meant, correct the allow list, login or rule of its route",
            (FailureTraits.Edge, >= 500) => $"check the route, and any authentication service that it asks: {HealthFacts.Skep(_application.Suffix, "edge routes")}",
            _ when counts.Missing > counts.Errors => $"check its files, data and settings, and the logs: {Logs}",
            _ => $"check the logs, and what it depends on: {Logs}. If they show nothing, it may be out of disk space, memory, processes or connections: "
                + $"{restart} restarts it. If it cannot connect to a service that runs, `skep doctor` checks the network",
        }, mayDepend: source != FailureTraits.Edge);
    }

    /// <summary>Adds a rollback to the advice if the failure began after an update that was no rollback or restart itself.</summary>
    /// <param name="mayDepend">Whether the update of another service of the application can be the cause.</param>
    public string OrRollBack(string remedy, bool mayDepend = false)
    {
        var updated = facts.Applications[service.Application]
            .Where(other => other.Id == service.Id || (mayDepend && other is { IsJob: false, Update: "completed", Application.Length: > 0 }))
            .Where(other => since - other.UpdatedAt <= s_afterUpdate)
            .OrderByDescending(other => other.UpdatedAt)
            // A restart, which the reader may just have tried, must not hide the update before it.
            .FirstOrDefault(other => other.Update.StartsWith("rollback", StringComparison.Ordinal) || facts.CaseOf(other).Needs().HasPrevious) ?? service;
        var release = facts.Releases.Current(service.Application);
        var isDeployed = release?.EndedAt >= updated.UpdatedAt - ProxyConditions.Grace;
        if (since - updated.UpdatedAt >= s_atOnce && remedy.Length > 0 && ChangedMeanwhile() is { } other)
            remedy = $"{remedy}. It began when {other.Name} was changed: `skep history {other.Name}`";
        // After a deployment has undone itself, the previous settings are those of the release that failed.
        if (facts.Releases.Of(service.Application).FirstOrDefault() is { Outcome: "failed" or "interrupted" } undone
            && undone.EndedAt >= updated.UpdatedAt - ProxyConditions.Grace)
            return remedy;
        if (since - updated.UpdatedAt > s_afterUpdate || updated.Update.StartsWith("rollback", StringComparison.Ordinal)
            || (isDeployed && release!.Action != "deploy") || !facts.CaseOf(updated).Needs().HasPrevious || remedy.Contains(" rollback ", StringComparison.Ordinal))
            return remedy;
        var command = isDeployed && release!.Number > 1
            ? HealthFacts.Skep(_application.Suffix, $"rollback {_application.Project}") : $"`docker service rollback {updated.Name}`";
        var update = updated.Id == service.Id || isDeployed ? "the last update" : $"the update of {updated.Name}";
        return remedy.Length == 0 || HasNeverWorked(updated)
            ? $"if it began with {update}, {command}{(remedy.Length > 0 ? $"; otherwise {remedy}" : "")}"
            : $"{remedy}. If it began with {update}, {command}";
    }

    private string FormerHosts() =>
        facts.Releases.Of(service.Application).Where(release => release.Outcome == ReleaseRecords.Succeeded).Take(2).ToList() is [var current, var former]
        && former.Hosts.Split(' ', StringSplitOptions.RemoveEmptyEntries).Except(current.Hosts.Split(' ')).ToList() is [_, ..] lost
            ? $" (release {former.Number} had {ServiceTroubles.Names(lost)})" : "";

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
