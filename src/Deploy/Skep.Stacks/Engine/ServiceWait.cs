using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>Waits for the services of a plan, and shows how far they are.</summary>
/// <param name="timeout">How long each may take.</param>
internal sealed class ServiceWait(
    DeployContext context, DeployPlan plan, ClusterFacts cluster, ProjectWriter writer, Leases leases, TimeSpan timeout,
    UntriedVolumes? untried)
{
    /// <summary>A wait that holds up other services begins with quick polls.</summary>
    private static readonly TimeSpan QuickPoll = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan QuickPollTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan SlowCheckTime = TimeSpan.FromSeconds(15);

    private readonly Dictionary<string, TimeSpan> _nextProbes = [];
    private readonly ClusterReader _reader = new(context, plan.Project);
    private readonly NodeStates _nodes = new(context, cluster);
    private readonly HashSet<string> _failedPulls = [];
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
        var wait = new TaskWait(context, timeout, leases);
        while (_fresh.Exists(step => _specs.GetValueOrDefault(step.Name)?.HasHealthCheck() == true) && !wait.HasTimedOut)
        {
            var (services, tasks) = await wait.NextAsync(() => PollAsync([], cancellation), cancellation);
            if (StartingIn(services, tasks).FirstOrDefault(service => service.Spec.HasHealthCheck()) is not { } starting)
                return;
            context.Progress.Waiting($"waiting until {starting.Spec.Name} is healthy");
        }
    }

    /// <summary>Polls once, and leaves the judgment of failures to <see cref="UntilReadyAsync"/>.</summary>
    public async Task<List<(ServiceStep, Readiness)>> FindReadyAsync(
        List<(ServiceStep Step, Readiness Readiness)> awaited, CancellationToken cancellation)
    {
        if (awaited.Count == 0)
            return [];
        HashSet<string> names = [.. awaited.Select(one => one.Step.Name)];
        var (services, tasks) = await new TaskWait(context, timeout).NextAsync(() => ReadAsync(names, cancellation), cancellation);
        return awaited.FindAll(one => services.FirstOrDefault(service => service.Spec.Name == one.Step.Name) is { } service
            && !IsChanged(one.Step, service)
            && new ServiceWatch(one.Step, isAwaited: true).Observe(service, tasks[service.ID], cluster, TimeSpan.Zero, one.Readiness));
    }

    /// <param name="meanwhile">Given if other steps wait for these. It runs between the polls.</param>
    /// <param name="readiness">Null for the end of the deployment. See <see cref="ServiceWatch.Observe"/>.</param>
    /// <exception cref="ServiceFailedException">One does not become ready.</exception>
    public async Task UntilReadyAsync(
        IEnumerable<ServiceStep> steps, Readiness? readiness, CancellationToken cancellation, Func<Task>? meanwhile = null)
    {
        var open = steps.Where(step => step is { Wanted.IsScheduled: false, IsStranded: false, IsSkipped: false }).ToList();
        open.ForEach(step => _watches[step.Name].Restart());
        var (wait, mostRunning) = (new TaskWait(context, timeout, leases), new Dictionary<string, int>());
        while (open.Count > 0)
        {
            var (services, tasks) = await wait.NextAsync(() => PollAsync(open, cancellation), cancellation);
            var starting = StartingIn(services, tasks);
            foreach (var step in open.ToList())
            {
                var service = services.FirstOrDefault(service => service.Spec.Name == step.Name)
                    ?? throw new ServiceFailedException(step, $"somebody has removed {step.Name} during the deployment");
                var watch = _watches[step.Name];
                // It may crash because the name of a service that is still starting does not resolve yet.
                if (watch.Progress.Failed.Count > 0 && starting.Exists(other => other.ID != service.ID))
                    watch.Restart();
                var (isReady, recovery) = await ObserveAsync(step, service, tasks[service.ID], readiness, cancellation);
                // An add-on is updated node by node, however many there are.
                if (plan.Release.IsAddon && watch.Progress.Running.Count > mostRunning.GetValueOrDefault(step.Name))
                {
                    mostRunning[step.Name] = watch.Progress.Running.Count;
                    wait.Restart();
                }
                var isChanged = IsChanged(step, service);
                if (recovery != UpdateRecovery.None && !wait.HasTimedOut && (!isChanged || service.IsRolledBack()))
                {
                    if (recovery == UpdateRecovery.Repeat)
                        await RepeatAsync(step, service, cancellation);
                    continue;
                }
                Task<ServiceFailedException> FailureAsync(string when) => new ServiceFailure(context, plan, _nodes.Cluster, step,
                        watch.Progress, [.. starting.Select(other => other.Spec.Name).Except([step.Name])])
                    .ExplainAsync(service, tasks[service.ID], when, cancellation);
                if (watch.HasFailed || (isChanged && service.IsRolledBack()))
                    throw await FailureAsync("");
                if (isChanged)
                    throw new ServiceFailedException(step, $"somebody else has changed {step.Name} during the deployment");
                if (isReady)
                {
                    open.Remove(step);
                    wait.Restart();
                    if (readiness != Readiness.Started)
                        writer.Ready.Add(step.Name);
                    if (readiness is null)
                    {
                        _fresh.Remove(step);
                        context.Progress.Report(OutcomeOf(step, service, watch.Progress));
                    }
                }
                else if (wait.HasTimedOut && !watch.Progress.IsReady)
                {
                    throw await FailureAsync($" within the timeout of {timeout.TotalSeconds:0} s");
                }
                else if (wait.Elapsed > SlowCheckTime && watch.Progress.Running.Count == 0)
                {
                    await ReportSlowCheckAsync(step, tasks[service.ID]);
                }
            }
            if (open.Count == 0)
                return;
            context.Progress.Waiting(StateOf(open));
            await (meanwhile?.Invoke() ?? Task.CompletedTask);
            wait.Interval = meanwhile is not null && wait.Elapsed < QuickPollTime ? QuickPoll : Poller.DefaultInterval;
        }
    }

    /// <summary>Reports the unchanged services that have lost a node since the plan, and waits until each has a task again.</summary>
    /// <exception cref="ServiceFailedException">One stays down.</exception>
    public async Task UntilUnchangedRunAsync(CancellationToken cancellation)
    {
        var unwatched = plan.Services.SelectMany(step => LostTasks.Unwatched(step, cluster), (step, task) => (step, task)).ToList();
        await _nodes.RefreshAsync(unwatched.Select(one => one.task), cancellation);
        var lost = (from one in unwatched
                    let node = _nodes.Cluster.FindNode(one.task.NodeID)
                    where node?.Status.State == NodeState.Down
                    select (Step: one.step, Host: node.Description.Hostname)).ToList();
        foreach (var tasks in lost.GroupBy(one => (one.Step.Name, one.Host)))
        {
            var what = tasks.Count() == 1 ? "its task" : "its tasks";
            context.Progress.Report($"warning: {tasks.Key.Name} has lost {what} on {tasks.Key.Host}, which is down");
        }
        // No deployment waits for a job that an earlier one has left running, or for a service that yields its room.
        var needed = lost.Select(one => one.Step).DistinctBy(step => step.Name)
            .Where(step => (!step.Wanted.IsJob || step.IsServer) && PriorityLabel.Of(step.Spec.Labels) >= 0);
        await UntilReadyAsync(needed, Readiness.Started, cancellation);
    }

    /// <summary>Reads what can explain the tasks that have ended, and judges the service.</summary>
    private async Task<(bool IsReady, UpdateRecovery Recovery)> ObserveAsync(
        ServiceStep step, Types.Service service, IEnumerable<Types.Task> tasks, Readiness? readiness, CancellationToken cancellation)
    {
        var (watch, spec) = (_watches[step.Name], _specs.GetValueOrDefault(step.Name) ?? step.Spec);
        var written = new Types.Service { Spec = spec, JobStatus = service.JobStatus };
        var own = tasks.Where(task => SpecDiff.IsCurrent(task, written, cluster)).ToList();
        await _nodes.RefreshAsync(own.Where(NodeOutages.NeedsNode), cancellation);
        // An add-on has a grace period of its own, and survives on its other nodes.
        var recovers = step.IsChange && !plan.Release.IsAddon;
        var failedPulls = own.Where(NodeOutages.AwaitsRegistry).Select(task => task.ID).ToList();
        if (recovers && !watch.Outages.HasImage && !_failedPulls.IsSupersetOf(failedPulls))
        {
            _failedPulls.UnionWith(failedPulls);
            var answers = await new Registries(context).ResolveAsync([spec.Image()], cancellation);
            watch.Outages.HasImage = answers[spec.Image()].Digest is not null;
        }
        var now = context.Clock.GetElapsedTime(_began);
        var recovery = recovers ? watch.Outages.Observe(service, own, _nodes.Cluster, now) : UpdateRecovery.None;
        var isReady = watch.Observe(service, tasks, _nodes.Cluster, now, readiness);
        return (isReady, isReady ? UpdateRecovery.None : recovery);
    }

    /// <summary>Any write continues a paused update. Managers ignore one that changes nothing in an update that is stuck.</summary>
    private async Task RepeatAsync(ServiceStep step, Types.Service service, CancellationToken cancellation)
    {
        var watch = _watches[step.Name];
        var isForced = service.IsRolledBack() ? step.ForcesRestart : !watch.Progress.IsPaused;
        await writer.UpdateAsync(service, _specs[step.Name], isForced, cluster, cancellation);
        if (await context.Api.Services.FindAsync(service.ID, cancellation) is { } written)
            Expect(written);
        watch.Restart();
        context.Progress.Report($"{step.Name} was interrupted because a node was not available. Trying again");
    }

    private bool IsChanged(ServiceStep step, Types.Service service) =>
        SpecDiff.IsChanged(_specs.GetValueOrDefault(step.Name) ?? step.Spec, service.Spec, cluster);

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

    private Task<(IReadOnlyList<Types.Service>, ILookup<string, Types.Task>)> ReadAsync(
        HashSet<string> names, CancellationToken cancellation) =>
        _reader.ServicesAsync(service => names.Contains(service.Spec.Name), cancellation);

    /// <summary>Shows a health check that keeps failing once, so that nobody must wait for the timeout to see why.</summary>
    private async Task ReportSlowCheckAsync(ServiceStep step, IEnumerable<Types.Task> tasks)
    {
        var now = context.Clock.GetElapsedTime(_began);
        if (plan.Release.IsAddon || now < _nextProbes.GetValueOrDefault(step.Name)
            || tasks.FirstOrDefault(task => task.IsWanted() && task.Status.State == TaskState.Starting) is not { } slow)
            return;
        var lines = await new HealthProbe(context, plan).DescribeAsync(slow, onlyIfRun: true);
        _nextProbes[step.Name] = lines.Count > 0 ? TimeSpan.MaxValue : now + SlowCheckTime;
        foreach (var line in lines)
            context.Progress.Report($"{step.Name}: {line}");
        await leases.KeepAsync(CancellationToken.None);
    }

    private string StateOf(List<ServiceStep> steps) => string.Join("; ", steps
        .GroupBy(step => _watches[step.Name].Progress.Describe(step.Wanted.IsJob), step => step.Name)
        .Select(names => $"{string.Join(", ", names)}: {names.Key}"));

    private static string OutcomeOf(ServiceStep step, Types.Service service, ServiceProgress progress) => (step.Wanted.IsJob, progress) switch
    {
        _ when OneShots.IsCompleted(service.Spec) =>
            $"{step.Name} has exited with code 0, and runs again when it changes. "
            + "If it should keep running, set restart: always",
        (true, { IsReady: true }) => $"{step.Name} has completed",
        (true, _) when !step.IsServer =>
            $"{step.Name} is still running, and the deployment does not wait for it. "
            + $"Check its result later: docker service ps {step.Name}",
        (false, { Completed: > 0 }) => $"warning: {step.Name} exited with code 0. If it is a one-off job, set restart: \"no\"",
        (false, { WithoutRoom: > 0 }) =>
            $"warning: {step.Name} runs {progress.Running.Count} of {progress.Desired} tasks. "
            + $"The others wait for room, as before the deployment. See: skep why {step.Name}",
        (false, { Desired: 0 }) => $"{step.Name} has no tasks, so this version of it has not been tried",
        _ => $"{step.Name} is ready",
    };
}
