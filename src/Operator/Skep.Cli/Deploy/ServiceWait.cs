using System.Diagnostics;
using System.Text.Json;
using Skep.Client;
using Skep.Client.View;
using Skep.Compose;
using Skep.Docker.Json;
using Skep.Docker.Types;
using Task = System.Threading.Tasks.Task;

namespace Skep.Cli.Deploy;

/// <summary>Waits for services of a deployment, shows how far they are, and says why one does not get ready.</summary>
/// <param name="patience">How long one service may take.</param>
internal sealed class ServiceWait(DockerApi api, ClusterProject project, DeployPlan plan, TimeSpan patience, DeployProgress progress)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(300);

    /// <summary>A manager begins an update within this time. One that only changes labels or the number of tasks has none.</summary>
    private static readonly TimeSpan UpdateBegins = TimeSpan.FromSeconds(2);

    /// <summary>What nobody waits to end may run on: then it has begun well.</summary>
    private static readonly TimeSpan BegunWell = TimeSpan.FromSeconds(10);

    /// <summary>A service whose tasks fail so often does not get ready by waiting.</summary>
    private const ulong MostFailures = 3;

    /// <summary>When services were updated that ran before.</summary>
    private readonly Dictionary<string, long> _updated = [];

    /// <summary>Notes that a service has its new settings from now on.</summary>
    public void Changed(ServiceStep step)
    {
        if (step.Present is not null)
            _updated[step.Wanted.Spec.Name] = Stopwatch.GetTimestamp();
    }

    /// <param name="readiness">What is waited for. A service that does not end is completed when all its tasks run.</param>
    /// <exception cref="CommandException">It does not get ready. The message says why.</exception>
    public async Task UntilReadyAsync(ServiceStep step, Readiness readiness, CancellationToken cancellation)
    {
        if (step.Wanted.IsScheduled)
            return;
        var (wanted, clock, name) = (step.Wanted, Stopwatch.StartNew(), step.Wanted.Spec.Name);
        // Failures of earlier versions are over.
        HashSet<string>? over = step.Present is null ? [] : null;
        for (var isFirst = true; ; isFirst = false)
        {
            var service = (await project.ServicesAsync(cancellation)).FirstOrDefault(service => service.Spec.Name == name) ?? throw new CommandException($"somebody removed {name} meanwhile");
            if (IsReady(service, wanted, readiness, clock.Elapsed))
            {
                if (!isFirst)
                    progress.Tell($"{name} {(wanted.IsJob && service.ServiceStatus?.RunningTasks == 0 ? "has ended" : "runs")}");
                return;
            }
            var tasks = await project.TasksAsync(service.ID, cancellation);
            over ??= [.. tasks.Where(HasFailed).Select(task => task.ID)];
            var isTakenBack = _updated.ContainsKey(name) && service.UpdateStatus?.State is "paused" or "rollback_started" or "rollback_paused" or "rollback_completed";
            if (isTakenBack || clock.Elapsed > patience || Fails(service, tasks.Where(task => !over.Contains(task.ID))))
                throw await FailureAsync(name, service.ID, cancellation);
            progress.Show($"{name}: {Count(service, tasks)}");
            await Task.Delay(Poll, cancellation);
        }
    }

    /// <summary>A task with a health check counts as running when it is healthy.</summary>
    private bool IsReady(Service service, WantedService wanted, Readiness readiness, TimeSpan elapsed)
    {
        var status = service.ServiceStatus ?? new();
        if (wanted.IsJob && readiness == Readiness.Completed)
            return status.CompletedTasks >= (wanted.Spec.Mode.ReplicatedJob?.TotalCompletions ?? 1) || (status.RunningTasks > 0 && elapsed > BegunWell && !IsAwaited(wanted));
        if (readiness == Readiness.Started)
            return status.RunningTasks > 0 || status.DesiredTasks == 0;
        var isUpdated = !_updated.TryGetValue(wanted.Spec.Name, out var since) || service.UpdateStatus?.State == "completed" || (service.UpdateStatus is null && Stopwatch.GetElapsedTime(since) > UpdateBegins);
        return isUpdated && status.RunningTasks >= status.DesiredTasks;
    }

    private bool IsAwaited(WantedService wanted) => plan.Services.Any(other => other.Wanted.After.GetValueOrDefault(wanted.Key) == Readiness.Completed);

    /// <summary>Tasks keep the settings with which they were made.</summary>
    private static string Count(Service service, IReadOnlyList<Docker.Types.Task> tasks)
    {
        var template = TextOf(service.Spec.TaskTemplate);
        var wanted = service.ServiceStatus?.DesiredTasks ?? 0;
        return $"{tasks.Count(task => task.Status.State == "running" && task.DesiredState == "running" && TextOf(task.Spec) == template)} of {wanted} tasks run{(service.UpdateStatus is null ? "" : " the new version")}";
    }

    private static string TextOf(TaskSpec spec)
    {
        // Tasks do not repeat this.
        spec.Runtime = "";
        return JsonSerializer.Serialize(spec, GoJson.TypeOf<TaskSpec>());
    }

    /// <summary>Updates are judged by the manager.</summary>
    private static bool Fails(Service service, IEnumerable<Docker.Types.Task> tasks)
    {
        var policy = service.Spec.TaskTemplate.RestartPolicy;
        var most = policy?.Condition == "none" ? 1 : policy?.MaxAttempts is > 0 and < MostFailures ? policy.MaxAttempts.Value + 1 : MostFailures;
        return service.UpdateStatus is null && tasks.GroupBy(task => (task.Slot, task.Slot == 0 ? task.NodeID : "")).Any(slot => (ulong)slot.Count(HasFailed) >= most);
    }

    private static bool HasFailed(Docker.Types.Task task) => task.Status.State is "failed" or "rejected";

    private async Task<CommandException> FailureAsync(string name, string service, CancellationToken cancellation)
    {
        var view = await ClusterViews.OpenAsync(api, cancellation);
        var reasons = (await view.WhyAsync(service, "", cancellation)).Skip(1).Where(reason => reason is { Severity: not "good", Cause: not View.DataTroubles.Backups }).ToList();
        return new($"{name} does not get ready: {(reasons.Count == 0 ? "it does not say why" : string.Join(' ', reasons.Select(reason => reason.Text)))}") { Details = [.. reasons.SelectMany(reason => reason.LastWords ?? [])] };
    }
}
