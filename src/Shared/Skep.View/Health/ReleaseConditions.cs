using Skep.Docker;

namespace Skep.View.Health;

/// <summary>Whether each application runs as it was deployed.</summary>
internal sealed class ReleaseConditions(HealthFacts facts)
{
    /// <summary>The tasks of more nodes are not looked at. The nodes' own condition is bad then.</summary>
    private const int MaxSilentNodes = 100;

    private static readonly TimeSpan s_lossReported = TimeSpan.FromDays(1);

    /// <summary>By service ID.</summary>
    private readonly ILookup<string,
        string> _onSilentNodes = facts.Cluster.Silent.Take(MaxSilentNodes).SelectMany(node => facts.TasksOnNode(node.Id))
        .Where(task => task.IsServing()).ToLookup(task => task.ServiceId, task => task.Node);

    private readonly ReleaseDrift _drift = new(facts);

    public static IEnumerable<Condition> Judge(HealthFacts facts) => new ReleaseConditions(facts).All();

    private IEnumerable<Condition> All() => facts.Applications.SelectMany(application =>
        application.Key.Length > 0 ? [Of(application.Key, [.. application])] : OfAddons(application))
        .Concat(facts.Releases.Projects.Where(HasLostServices).Select(project => Of(project, [])));

    /// <summary>A project without services has usually been removed on purpose, and docker stack rm leaves its releases.</summary>
    private bool HasLostServices(string project) => !facts.Applications.Contains(project) && !facts.Releases.IsLocked(project)
        && facts.Releases.Of(project).First() is { Labels: { IsUnfinished: true } latest } row && facts.Now - row.EndedAt < s_lossReported
        && (latest.Doubt == RecoveryDoubt.Takeover
            || (latest.Removed.Count > 0 && facts.Releases.Current(project)?.Labels.Services.All(latest.Removed.Contains) == true));

    /// <summary>It belongs to one command, which reports its failure.</summary>
    private static bool IsVolumeHelper(ServiceRow service) => service.Stack == VolumeLabels.Stack && service.Name != VolumeLabels.Scheduler
        && !service.Name.StartsWith($"{VolumeLabels.Stack}_storage-", StringComparison.Ordinal);

    private IEnumerable<Condition> OfAddons(IEnumerable<ServiceRow> services) =>
        from service in services
        where !IsVolumeHelper(service)
        group service by service.Stack.Length > 0 ? service.Stack : service.Name into addon
        select Condition.Of("add-on", addon.Key, "", [.. addon.SelectMany(service => facts.Causes[service.Id])], doubt: null,
            "No task is failing.", facts.Now);

    private Condition Of(string application, List<ServiceRow> services)
    {
        var (latest, current) = (facts.Releases.Of(application).FirstOrDefault(), facts.Releases.Current(application));
        var isLocked = facts.Releases.IsLocked(application);
        List<Problem> causes =
        [
            .. services.Where(service => !service.IsScheduled)
            .SelectMany(service => facts.Causes[service.Id]).Distinct<Problem>(ReferenceEqualityComparer.Instance),
            .. services.Select(service => DataProblems.RollingBack(service) ?? facts.Data.Stopped(service, facts.Releases.IsVolumeLocked))
                .OfType<Problem>(),
            .. isLocked || latest is null ? [] : Differences(application, services, latest, current),
        ];
        var (running, wanted) = (services.Sum(service => service.IsJob ? 0 : service.Running), services.Sum(service => service.IsJob ? 0 : service.Wanted));
        var release = (latest, current) switch
        {
            ({ Outcome: "deploying" }, _) => $"Release {latest.Number} is being deployed. ",
            (_, null) => "",
            _ => $"Release {current.Number} is deployed{(latest!.Number == current.Number ? "" : $", because release {latest.Number} {(latest.Outcome == "failed" ? "failed" : "was interrupted")}")}. ",
        };
        var doubt = services.Select(DoubtOf).FirstOrDefault(text => text is not null);
        return Condition.Of("release", application, application, causes, doubt, $"{release}{running} of {wanted} tasks are running.", facts.Now);
    }

    private string? DoubtOf(ServiceRow service) =>
        facts.Data.Paused(service.Id) is { } paused ? paused.Text
        : !service.IsWhole && service.Running == 0 ? ServiceProblems.NoTaskYet(service)
        : _onSilentNodes.Contains(service.Id)
            ? $"The tasks of {service.Name} on {ServiceProblems.Names([.. _onSilentNodes[service.Id].Distinct()])} may have stopped."
        : (!service.IsWhole || service.Update is "updating" or "rollback_started") && SlowStart(service) is { } began
            ? $"A task of {service.Name} has been starting for {ServiceProblems.Ago(facts.Now - began)}. See: skep why {service.Name}"
        : null;

    /// <returns>When a task began that still does not run; null if none takes long.</returns>
    private DateTimeOffset? SlowStart(ServiceRow service) => facts.CaseOf(service).Groups
        .Where(group => (TaskStates.IsStarting(group.State) || TaskStates.IsWaiting(group.State))
        && facts.Now - group.Began > ServiceProblems.UsualStart)
        .Min(group => (DateTimeOffset?)group.Began);

    private IEnumerable<Problem> Differences(string application, List<ServiceRow> services, ReleaseRow latest, ReleaseRow? current)
    {
        var (project, suffix) = HealthFacts.Split(application);
        var subject = Subject.Application(application);
        var restore = current is null
            ? Remedy.None
            : Remedy.Of($"{Run.RollBackProject(project, current.Number).In(suffix)} restores release {current.Number}");
        if (latest.Labels.IsUnfinished)
        {
            yield return UnfinishedRelease.Of(application, latest, restore, hasServices: services.Count > 0,
                awaitsLeader: !facts.IsPaused && facts.Releases.AwaitsLeader(application));
            yield break;
        }
        if (current is null)
            yield break;
        if (_drift.Of(current.Labels, services, suffix) is var (severity, change, place))
        {
            yield return new(Cause.ReleaseDrift, severity, subject,
                $"{application} no longer runs release {current.Number}: {change}.",
                restore.Then($"If the change is wanted, make it in the Compose file, and deploy"))
            { Place = place };
        }
    }
}
