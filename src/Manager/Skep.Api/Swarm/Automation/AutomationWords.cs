using Skep.History;
using Skep.Leader.Schedules;
using Skep.View;
using Skep.View.Health;
using Skep.Wire;

namespace Skep.Api.Swarm.Automation;

/// <summary>Says for skep why and the page what the managers have decided about a service by themselves, and what comes next.</summary>
internal static class AutomationWords
{
    /// <param name="task">The task that is meant, like web.2; empty for the whole service.</param>
    public static IReadOnlyList<Trouble> Of(ClusterState state, string serviceId, string task, DateTimeOffset now)
    {
        if (state.Services.GetValueOrDefault(serviceId) is not { Automation: { } notes } service)
            return [];
        var (name, words) = (service.Spec.Annotations.Name, new List<Trouble>());
        void Say(string severity, string text, string remedy = "") => words.Add(new(severity, "service", serviceId, name, text, remedy));
        if (state.Cluster.IsPaused())
            Say("warning", "Rebalancing, cron jobs and autoscaling are paused.", "`skep cluster resume`");
        if (notes.RebalanceFailure.Length > 0)
            Say("warning", $"{name} is not rebalanced, because {notes.RebalanceFailure}.",
                $"fix that, then run `skep cluster rebalance {name}`");
        if (ScheduleOf(service, now) is { Next: { } next } && Schedule.Of(service.Spec)!.Times is var times)
            Say("good", $"Its next run is at {times.Show(next)}, by the schedule {times.Text}.");
        var decisions = Decisions.Of(service).Where(entry => task.Length == 0 || entry.Name == task).ToList();
        if (decisions.Count > 0)
            Say("good",
                "Latest automatic "
                + $"decisions:{string.Concat(decisions.Select(entry => $"\n  {entry.At:u}  {entry.Describe()}"))}");
        return words;
    }

    /// <returns>Null if the service has no schedule.</returns>
    public static ScheduleRow? ScheduleOf(Service service, DateTimeOffset now)
    {
        static DateTimeOffset? TimeOf(long? time) => time is null or 0 ? null : SwarmTime.FromLog(time.Value);
        try
        {
            var notes = service.Automation;
            return Schedule.Of(service.Spec) is not { } schedule ? null : new(service.Id, service.Spec.Annotations.Name, schedule.Times.Text)
            {
                Next = schedule.Times.After(now),
                HasTimeout = schedule.Timeout is not null,
                Started = TimeOf(notes?.RunStartedAt),
                Skipped = (int)(notes?.SkippedRuns ?? 0),
                Succeeded = TimeOf(notes?.SucceededAt),
                Failed = TimeOf(notes?.FailedAt),
                Failure = notes?.RunFailure ?? "",
                WasPaused = notes?.RunFailure == ScheduleRule.SkippedInPause,
            };
        }
        catch (FormatException e)
        {
            return new(service.Id, service.Spec.Annotations.Name, "") { Error = e.Message };
        }
    }

    public static IReadOnlyList<Trouble> OfRepositories(ClusterState state)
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
               let severity = remedy.Length > 0 ? "warning" : followed.State == FollowedRepository.Deployed ? "good" : Condition.Unknown
               select new Trouble(severity, "repository", followed.Name, followed.Project, text, remedy),
        ];
    }

    private static string RemedyOf(FollowedRepository followed) => followed.State switch
    {
        FollowedRepository.Removed => $"if it should stay removed, `skep deploy --unfollow {followed.Name}`. Otherwise "
            + $"{(followed.IsPaused ? $"`skep deploy --resume {followed.Name}`, and " : "")}the next commit deploys {followed.Project} again",
        _ when followed.IsPaused => $"`skep deploy --resume {followed.Name}` deploys new commits again",
        _ when followed[FollowedRepository.FaultLabel].Length > 0 =>
            "fix the cause; the leader keeps retrying. To change the URL, the branch or its --token-file, correct this, and add its other options: "
            + $"`skep deploy --follow '{followed[FollowedRepository.AddressLabel]}'`",
        FollowedRepository.Failed => "push a commit that fixes it. `skep history --kind repository` lists earlier commits. If the cause is "
            + $"elsewhere, repair it, and retry with the same options: `skep deploy --follow '{followed[FollowedRepository.AddressLabel]}'`",
        FollowedRepository.RolledBack or FollowedRepository.Replaced =>
            $"the next commit deploys {followed.Project} again. To prevent that: `skep deploy --pause {followed.Name}`",
        _ => "",
    };
}
