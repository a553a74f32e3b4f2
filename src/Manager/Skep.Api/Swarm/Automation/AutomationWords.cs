using Skep.History;
using Skep.Leader.Schedules;
using Skep.View.Health;
using Skep.Wire;

namespace Skep.Api.Swarm.Automation;

/// <summary>Says for skep why and the page what the managers have decided about a service by themselves, and what comes next.</summary>
internal static class AutomationWords
{
    /// <param name="task">The task that is meant, like web.2; empty for the whole service.</param>
    /// <param name="space">The namespace to which the reader is confined; null for none.</param>
    public static IReadOnlyList<Problem> Of(ClusterState state, string serviceId, string task, DateTimeOffset now, string? space = null)
    {
        if (state.Services.GetValueOrDefault(serviceId) is not { Automation: { } notes } service)
            return [];
        var (name, words) = (service.Spec.Annotations.Name, new List<Problem>());
        void Say(Cause cause, string text, Remedy remedy) =>
            words.Add(new(cause, remedy.IsEmpty ? Severity.Good : Severity.Warning, Subject.Service(serviceId, name), text, remedy));
        if (state.Cluster.IsPaused())
            Say(Cause.AutomationPaused, "Rebalancing, cron jobs and autoscaling are paused.", Run.AsAdmin("skep cluster resume"));
        if (notes.RebalanceFailure.Length > 0)
            Say(Cause.RebalanceFailed, $"{name} is not rebalanced, because {notes.RebalanceFailure}.",
                $"fix that, then run {Run.AsAdmin($"skep cluster rebalance {name}")}");
        if (ScheduleOf(service, now) is { Next: not null } schedule)
            Say(Cause.Status, $"Its next run is at {schedule.NextText}, by the schedule {schedule.Cron}.", Remedy.None);
        var decisions = Decisions.Of(service).Where(entry => task.Length == 0 || entry.Name == task)
            .Select(entry => space is null ? entry : entry.Within(space)).ToList();
        if (decisions.Count > 0)
            Say(Cause.Status,
                "Latest automatic "
                + $"decisions:{string.Concat(decisions.Select(entry => $"\n  {entry.At:u}  {entry.Describe()}"))}", Remedy.None);
        return words;
    }

    /// <returns>Null if the service has no schedule.</returns>
    public static ScheduleRow? ScheduleOf(Service service, DateTimeOffset now)
    {
        static DateTimeOffset? TimeOf(long? time) => time is null or 0 ? null : SwarmTime.FromLog(time.Value);
        try
        {
            var notes = service.Automation;
            if (Schedule.Of(service.Spec) is not { } schedule)
                return null;
            var next = schedule.Times.After(now);
            return new(service.Id, service.Spec.Annotations.Name, schedule.Times.Text)
            {
                Next = next,
                NextText = next is { } time ? schedule.Times.Show(time) : "",
                HasTimeout = schedule.Timeout is not null,
                Started = TimeOf(notes?.RunStartedAt),
                Skipped = (int)(notes?.SkippedRuns ?? 0),
                Succeeded = TimeOf(notes?.SucceededAt),
                Failed = TimeOf(notes?.FailedAt),
                Failure = notes?.RunFailure ?? "",
                WasPaused = notes?.RunFailure == ScheduleRule.SkippedInPause,
                HasTimedOut = notes?.RunFailure.StartsWith(ScheduleRule.TimedOut, StringComparison.Ordinal) == true,
            };
        }
        catch (FormatException e)
        {
            return new(service.Id, service.Spec.Annotations.Name, "") { Error = e.Message };
        }
    }

    public static IReadOnlyList<Problem> OfRepositories(ClusterState state)
    {
        var repositories = state.Secrets.Values.Select(secret => FollowedRepository.Of(secret.Spec?.Annotations))
            .OfType<FollowedRepository>().OrderBy(followed => followed.Name, StringComparer.Ordinal);
        var stacks = state.Services.Values.Select(service => service.Spec.Annotations)
            .Where(service => service.Namespace.Length == 0).Select(service => service.Label(DockerLabels.Stack));
        var configs = state.Configs.Values.Select(config => config.Spec.Annotations)
            .Where(config => config.Namespace.Length == 0).Select(config => config.Labels);
        return
        [
            .. from stored in repositories
               let followed = stored.Observe(stacks.Contains(stored.Project), configs)
               let remedy = RemedyOf(followed)
               let isHeld = followed is { IsPaused: true, State: FollowedRepository.Deployed }
               let text = isHeld ? $"{followed.Standing}. Newer commits are not deployed." : $"{followed.Standing}.\n  {followed.Why}".TrimEnd()
               let severity = !remedy.IsEmpty ? Severity.Warning : followed.State == FollowedRepository.Deployed
                   ? Severity.Good
                   : Severity.Unknown
               select new Problem(Cause.GitOps, severity, new(SubjectKind.Repository, followed.Name, followed.Project), text, remedy),
        ];
    }

    private static Remedy RemedyOf(FollowedRepository followed)
    {
        RemedyCommand Deploy(string flag) => Run.AsAdmin($"skep deploy {flag} {followed.Name}");
        var follow = Run.AsAdmin($"skep deploy --follow '{followed[FollowedRepository.AddressLabel]}'");
        var next = $"the next commit deploys {followed.Project} again";
        return followed.State switch
        {
            FollowedRepository.Removed => Remedy.Of($"if the project should stay removed, {Deploy("--unfollow")}")
                .Then($"Otherwise {Remedy.If(followed.IsPaused, $"{Deploy("--resume")}, and ")}{next}"),
            _ when followed.IsPaused => Remedy.Of($"{Deploy("--resume")} deploys new commits again"),
            _ when followed[FollowedRepository.FaultLabel].Length > 0 => Remedy.Of($"fix the cause; the leader keeps retrying")
                .Then($"To change the URL, the branch or its --token-file, repeat with all of its options: {follow}"),
            FollowedRepository.Failed => Remedy.Of($"if the commit is at fault, push a commit that fixes it")
                .Then($"{Run.AsViewer("skep history --kind repository")} lists earlier commits")
                .Then($"If the cause is elsewhere, repair it, and retry with all options that you need: {follow}"),
            FollowedRepository.RolledBack or FollowedRepository.Replaced =>
                Remedy.Of($"{next}").Then($"To prevent that: {Deploy("--pause")}"),
            _ => Remedy.None,
        };
    }
}
