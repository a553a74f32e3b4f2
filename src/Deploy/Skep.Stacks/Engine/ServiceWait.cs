using Skep.Client.View;
using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Stacks.Records;
using Skep.View.Health;

namespace Skep.Stacks.Engine;

/// <summary>A service has not become ready.</summary>
internal sealed class ServiceFailedException(ServiceStep step, string message) : CommandException(message)
{
    public ServiceStep Step => step;

    /// <summary>Whether a new task has started and then exited, as opposed to one that could not start.</summary>
    public bool HasCrashed { get; init; }
}

/// <summary>Waits for the services of a plan, shows how far they are, and says why one does not become ready.</summary>
/// <param name="timeout">How long each may take.</param>
internal sealed class ServiceWait(
    DeployContext context, DeployPlan plan, ClusterFacts cluster, ProjectWriter writer, Leases leases, TimeSpan timeout,
    UntriedVolumes? untried)
{
    private const string CleanExits = "its tasks exit with code 0, as servers do that are stopped for a failed health check. "
        + "Try the check's command in the container";

    private const string NotHealthy = "its health check has not passed. If it needs more time to start, raise --timeout";

    /// <summary>Managers that elect a leader do not answer for a moment. That says nothing against a service.</summary>
    private static readonly TimeSpan OutageTimeout = TimeSpan.FromSeconds(15);

    private readonly ClusterReader _reader = new(context, plan.Project);
    private readonly long _began = context.Clock.GetTimestamp();
    private readonly Dictionary<string, Types.ServiceSpec> _specs = [];
    private readonly Dictionary<string, ServiceWatch> _watches = plan.Services.ToDictionary(
        step => step.Name, step => new ServiceWatch(step, plan.Release.Awaits(step.Name), plan.Release.IsAddon));

    /// <summary>New services that may not run yet, and those that may turn out to be one-shot services.</summary>
    private readonly List<ServiceStep> _fresh = plan.Release.IsAddon
        ? []
        : [.. plan.Services.Where(step => step.Action is ServiceAction.Create or ServiceAction.Replace || OneShots.MayBeOne(step))];

    /// <summary>Whether a service has its new spec for good, and some of its tasks run.</summary>
    public bool RunsPartly(ServiceStep step) =>
        _watches[step.Name].Progress is { Running.Count: > 0, IsUpdating: false, IsPaused: false };

    /// <summary>Notes a service's spec as the managers have stored it. Any later change is somebody else's.</summary>
    public void Expect(Types.Service service) => _specs[service.Spec.Name] = service.Spec;

    /// <summary>Waits until the services with a health check that this run has created have their DNS names, or have failed.</summary>
    public async Task WhileNewOnesStartAsync(CancellationToken cancellation)
    {
        var began = context.Clock.GetTimestamp();
        while (_fresh.Exists(step => _specs.GetValueOrDefault(step.Name)?.HasHealthCheck() == true)
            && context.Clock.GetElapsedTime(began) < timeout)
        {
            var (services, tasks) = await PollAsync([], cancellation);
            if (StartingIn(services, tasks).FirstOrDefault(service => service.Spec.HasHealthCheck()) is not { } starting)
                return;
            context.Progress.Waiting($"waiting until {starting.Spec.Name} is healthy");
            await leases.PauseAsync(cancellation);
        }
    }

    /// <param name="readiness">Null for the end of the deployment. See <see cref="ServiceWatch.Observe"/>.</param>
    /// <exception cref="ServiceFailedException">One does not become ready.</exception>
    public async Task UntilReadyAsync(IEnumerable<ServiceStep> steps, Readiness? readiness, CancellationToken cancellation)
    {
        var open = steps.Where(step => step is { Wanted.IsScheduled: false, IsStranded: false, IsSkipped: false }).ToList();
        open.ForEach(step => _watches[step.Name].Restart());
        var (progressedAt, mostRunning) = (context.Clock.GetTimestamp(), new Dictionary<string, int>());
        while (open.Count > 0)
        {
            var (services, tasks) = await PollAsync(open, cancellation);
            var starting = StartingIn(services, tasks);
            foreach (var step in open.ToList())
            {
                var service = services.FirstOrDefault(service => service.Spec.Name == step.Name)
                    ?? throw new ServiceFailedException(step, $"somebody has removed {step.Name} during the deployment");
                var watch = _watches[step.Name];
                // It may crash because the name of a service that is still starting does not resolve yet.
                if (watch.Progress.Failed.Count > 0 && starting.Exists(other => other.ID != service.ID))
                    watch.Restart();
                var isReady = watch.Observe(service, tasks[service.ID], cluster, context.Clock.GetElapsedTime(_began), readiness);
                // An add-on is updated node by node, however many there are.
                if (plan.Release.IsAddon && watch.Progress.Running.Count > mostRunning.GetValueOrDefault(step.Name))
                    (mostRunning[step.Name], progressedAt) = (watch.Progress.Running.Count, context.Clock.GetTimestamp());
                var isChanged = ProjectWriter.IsChanged(_specs.GetValueOrDefault(step.Name) ?? step.Spec, service.Spec, cluster);
                if (watch.HasFailed || (isChanged && service.IsRolledBack()))
                    throw await FailureAsync(step, service, tasks[service.ID], "", cancellation);
                if (isChanged)
                    throw new ServiceFailedException(step, $"somebody else has changed {step.Name} during the deployment");
                if (isReady)
                {
                    open.Remove(step);
                    progressedAt = context.Clock.GetTimestamp();
                    if (readiness is null)
                    {
                        _fresh.Remove(step);
                        context.Progress.Report(OutcomeOf(step, service, watch.Progress));
                    }
                }
                else if (context.Clock.GetElapsedTime(progressedAt) > timeout && !watch.Progress.IsReady)
                {
                    throw await FailureAsync(step, service, tasks[service.ID],
                        $" within the timeout of {timeout.TotalSeconds:0} s", cancellation);
                }
            }
            if (open.Count == 0)
                return;
            context.Progress.Waiting(string.Join("; ", open.Select(step => StateOf(step, _watches[step.Name].Progress))));
            await leases.PauseAsync(cancellation);
        }
    }

    private List<Types.Service> StartingIn(IReadOnlyList<Types.Service> services, ILookup<string, Types.Task> tasks) =>
        [.. Fresh(services).Select(fresh => fresh.Service).Where(service => ServiceProgress.Of(service, tasks[service.ID], cluster).IsStarting)];

    private IEnumerable<(ServiceStep Step, Types.Service Service)> Fresh(IReadOnlyList<Types.Service> services) =>
        _fresh.Where(step => _specs.ContainsKey(step.Name))
            .Join(services, step => step.Name, service => service.Spec.Name, (step, service) => (step, service));

    /// <summary>Also stops each one-shot service that has completed, before the managers start it again.</summary>
    private async Task<(IReadOnlyList<Types.Service>, ILookup<string, Types.Task>)> PollAsync(
        List<ServiceStep> steps, CancellationToken cancellation)
    {
        var names = steps.Concat(_fresh.Where(step => _specs.ContainsKey(step.Name))).Select(step => step.Name).ToHashSet();
        if (untried?.IsWatching == true)
            names.UnionWith(plan.Services.Select(step => step.Name));
        var (services, tasks) = await ReadAsync(names, cancellation);
        if (untried is not null)
            await untried.CheckAsync(services, tasks);
        var completed = Fresh(services).Where(fresh => OneShots.MayBeOne(fresh.Step)
            && ServiceProgress.Of(fresh.Service, tasks[fresh.Service.ID], cluster) is { Desired: > 0 } progress
            && progress.Completed >= progress.Desired).ToList();
        foreach (var (step, service) in completed)
        {
            await writer.UpdateAsync(service, _specs[step.Name] = OneShots.Completed(service.Spec), restartsTasks: false, cluster, cancellation);
            _fresh.Remove(step);
        }
        return completed.Count == 0 ? (services, tasks) : await ReadAsync(names, cancellation);
    }

    private async Task<(IReadOnlyList<Types.Service>, ILookup<string, Types.Task>)> ReadAsync(
        HashSet<string> names, CancellationToken cancellation)
    {
        for (var poller = new Poller(context.Clock) { Interval = TimeSpan.FromSeconds(1) }; ; await poller.NextAsync(cancellation))
        {
            try
            {
                return await _reader.ServicesAsync(service => names.Contains(service.Spec.Name), cancellation);
            }
            catch (CommandException e) when (e is not DockerException { Status: < 500 }
                && poller.Elapsed < OutageTimeout)
            {
                context.Progress.Waiting($"retrying: {e.Message}");
            }
        }
    }

    private static string StateOf(ServiceStep step, ServiceProgress progress) => step.Wanted.IsJob
        ? $"{step.Name}: {progress.Completed}/{progress.Desired} completed"
        : $"{step.Name}: {progress.Running.Count}/{progress.Desired} running"
            + (progress.Running.Count >= progress.Desired ? ", monitoring" : "");

    private static string OutcomeOf(ServiceStep step, Types.Service service, ServiceProgress progress) => (step.Wanted.IsJob, progress) switch
    {
        _ when OneShots.IsCompleted(service.Spec) =>
            $"{step.Name} has exited with code 0, and runs again when it changes. If it is a server, set restart: always",
        (true, { IsReady: true }) => $"{step.Name} has completed",
        (true, _) when !step.IsServer =>
            $"{step.Name} is still running, and nothing waits for it. Check its result later: docker service ps {step.Name}",
        (false, { Completed: > 0 }) => $"warning: {step.Name} exited with code 0. If it is a one-off job, set restart: \"no\"",
        (false, { Desired: 0 }) => $"{step.Name} has no tasks, so this version of it has not been tried",
        _ => $"{step.Name} is ready",
    };

    private async Task<ServiceFailedException> FailureAsync(
        ServiceStep step, Types.Service service, IEnumerable<Types.Task> tasks, string when, CancellationToken cancellation)
    {
        var progress = _watches[step.Name].Progress;
        var what = $"{step.Name} did not {(step.Wanted.IsJob ? "complete" : "become ready")}{when}";
        if (when.Length > 0 && progress.Failed.Count == 0
            && tasks.FirstOrDefault(task => task.IsWanted() && task.Status.State == TaskState.Starting) is { } starting)
            return new(step, $"{what}: {NotHealthy}") { Details = await TaskLog.TailAsync(context, starting.ID) };
        // The failures of earlier versions would explain nothing.
        if (when.Length > 0 && progress.Failed.Count == 0
            && !tasks.Any(task => task.IsWanted() && task.Status.State is TaskState.New or TaskState.Pending))
            return new(step, $"{what}: {StateOf(step, progress)[(step.Name.Length + 2)..]}");

        var hasCleanExits = progress.Failed.Any(task => task.Status.State == TaskState.Complete);
        if (hasCleanExits && !progress.Failed.Any(task => task.HasFailed()))
            return new(step, $"{what}: {CleanExits}");

        var reasons = await ReasonsAsync(service, tasks, cancellation);
        var error = tasks.OrderByDescending(task => task.CreatedAt?.ToDateTimeOffset())
            .Select(task => task.Status.Err).FirstOrDefault(text => text.Length > 0);
        // Most remedies are to roll back, which happens now anyway.
        var remedies = reasons.Where(reason =>
            reason.Cause == Cause.RegistryUnavailable || (plan.Release.IsAddon && reason.Cause == Cause.MountNotShared))
            .Select(reason => $"To fix it: {reason.Remedy}.").Distinct();
        var why = reasons.Count > 0 ? string.Join(' ', reasons.Select(reason => reason.Text).Concat(remedies))
            : error ?? $"its tasks stop without an error, perhaps because a health check fails. See: docker service ps {step.Name}";
        // Engines report every failed pull like this. The registry has told the manager more.
        if (TaskErrors.Classify(error ?? "") == TaskError.NoSuchImage
            && cluster.Images.GetValueOrDefault(ServiceSpecs.WithoutDigest(step.Spec.Image())) is { Digest: null } answer)
        {
            why = $"{why.TrimEnd('.')}. Looking it up in its registry failed: {answer.Error}. If it is private, "
                + $"run 'docker login {View.ImageName.RegistryOf(step.Spec.Image())}' and deploy again";
        }
        // One task that an engine failed to start must not hide why the others ended.
        if (hasCleanExits)
            why = $"{CleanExits}. Also: {why}";
        return new(step, $"{what}: {why}")
        {
            Details = [.. reasons.SelectMany(reason => reason.LastWords ?? [])],
            HasCrashed = tasks.ExceptBy(cluster.Tasks[service.ID].Select(task => task.ID), task => task.ID)
                .Any(task => task.HasFailed() && task.Error() == TaskError.NonZeroExit),
        };
    }

    /// <summary>What skep why says, without what concerns earlier deployments or the managers' own rollback.</summary>
    private async Task<List<Problem>> ReasonsAsync(
        Types.Service service, IEnumerable<Types.Task> tasks, CancellationToken cancellation)
    {
        // A reason names its task only if that had a container.
        var earlier = cluster.Tasks[service.ID].Where(task => task.HasFailed()).ToList();
        var errors = tasks.ExceptBy(earlier.Select(task => task.ID), task => task.ID).Select(task => task.Status.Err).ToList();
        bool IsEarlier(Problem reason) => reason.LogOf is { } id
            ? earlier.Exists(task => task.ID == id)
            : earlier.Exists(task => task.Status.State == TaskState.Rejected && !errors.Contains(task.Status.Err));
        try
        {
            var view = await ClusterViews.OpenAsync(context.Api, cancellation);
            var reasons = (await view.WhyAsync(service.ID, "", cancellation)).Skip(1).Select(reason => reason.WhileItLasted())
                .Where(reason => reason is { Severity: not Severity.Good, IsAboutData: false } && !IsEarlier(reason))
                .ToList();
            var crashes = reasons.FindAll(reason => reason.LogOf is not null);
            return crashes.Count > 0 && service.IsRolledBack() ? crashes : reasons;
        }
        catch (CommandException)
        {
            // The tasks' own errors remain.
            return [];
        }
    }
}
