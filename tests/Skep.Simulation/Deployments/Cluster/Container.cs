using Skep.Leader;
using Skep.State;
using TaskState = Skep.Wire.TaskState;

namespace Skep.Simulation.Deployments.Cluster;

/// <summary>What a container's program does before it is healthy.</summary>
/// <param name="Finish">Returns false for a crash.</param>
internal sealed record Startup(double Seconds, Func<bool> Finish);

/// <summary>A task on its host. It takes time to start and to stop, and writes to its volumes while it runs.</summary>
internal sealed class Container(SimulatedCluster cluster, SimulatedHost host, TaskRecord task)
{
    private readonly string _nodeId = host.NodeId;
    private TaskState _desired = task.DesiredState;
    private string _error = "";

    /// <summary>Counts the scheduled transitions. Only the last one happens.</summary>
    private int _transition;

    public TaskRecord Task => task;

    public SimulatedHost Host => host;

    public string Service => task.Spec.ServiceAnnotations.Name;

    public TaskState State { get; private set; } = TaskState.Assigned;

    public List<VolumeCopy> Volumes { get; } = [];

    /// <summary>What it runs, with the digest that its node pulled. Set when it starts.</summary>
    public TaskShape Shape { get; private set; } = null!;

    /// <summary>True until the process has exited, also while it is stopping.</summary>
    public bool IsRunning => State == TaskState.Running;

    public bool IsWanted => _desired <= TaskState.Complete;

    public bool HasEnded => State > TaskState.Running;

    public bool IsGlobal => task.Slot == 0;

    private Wire.ContainerSpec Spec => task.Spec.Spec.Container;

    public override string ToString() => $"{Service}.{task.Id[..5]} on {host.Name}";

    public void SetDesiredState(TaskState desired)
    {
        var (wasWanted, wasWaiting) = (IsWanted, State == TaskState.Ready && _desired < TaskState.Running);
        if (desired <= _desired)
            return;
        _desired = desired;
        if (wasWanted && !IsWanted && IsRunning)
            cluster.OnStopping(this);
        if (wasWanted && (!IsWanted || wasWaiting))
            Advance();
    }

    public void Kill()
    {
        _transition++;
        if (!HasEnded)
            (State, _error) = (TaskState.Failed, "task: non-zero exit (255)");
    }

    /// <summary>Its host shuts down in order, and the engine still reports the end.</summary>
    public void Terminate()
    {
        if (IsRunning)
            Become(TaskState.Failed, "task: non-zero exit (143)");
    }

    /// <summary>Schedules the next transition, if there is one.</summary>
    public void Advance()
    {
        _transition++;
        if (HasEnded)
            return;
        if (!IsWanted)
            After(0.05, IsRunning && cluster.Random.Next(3) == 0 ? 10 : 0.5, () => Become(TaskState.Shutdown));
        else if (State == TaskState.Assigned)
            After(0.05, 1.5, Prepare);
        else if (State == TaskState.Ready && _desired >= TaskState.Running)
            After(0.1, 0.8, Boot);
        else if (IsRunning)
            ScheduleExit();
    }

    public void Report()
    {
        if (State == TaskState.Failed)
            Volumes.ForEach(copy => copy.HasSeenCrash = true);
        var now = SwarmTime.ToWire(cluster.Clock.Wall);
        var status = new Wire.TaskStatus { State = State, Err = _error, Timestamp = now, Message = Shape is null ? "" : "started" };
        cluster.Loop.Start(() => cluster.Manager.SubmitAsync(new TaskStatusReport(_nodeId, [new(task.Id, status)])));
    }

    private void Prepare()
    {
        var missing =
            Spec.Mounts.FirstOrDefault(mount => mount.Type == Wire.Mount.Types.Type.Bind && !host.HasPath(mount.Source));
        if (missing is not null)
        {
            Become(TaskState.Rejected,
                $"invalid mount config for type \"bind\": bind source path does not exist: {missing.Source}");
        }
        else if (!Registry.CanRun(Spec.Image))
        {
            Become(TaskState.Rejected, Registry.PullErrorOn(host.Name, Spec.Image));
        }
        else if (!host.CanPull(Spec.Image))
        {
            Become(TaskState.Rejected, $"No such image: {Spec.Image}");
        }
        else
        {
            var mounts = Spec.Mounts.Where(
                mount => mount.Type == Wire.Mount.Types.Type.Volume || cluster.HostFolders.Contains(host.Resolve(mount.Source)));
            Volumes.AddRange(mounts.Select(mount => host.EnsureVolume(Expand(host.Resolve(mount.Source)))));
            Become(TaskState.Ready);
        }
    }

    private string Expand(string source) => task.Spec.ServiceAnnotations.Labels
        .Select(label => (Template: $"index .Service.Labels `{label.Key}`", label.Value))
        .Concat([(".Task.Slot", $"{task.Slot}"), (".Service.Name", Service)])
        .Aggregate(source, (text, field) => text.Replace($"{{{{{field.Item1}}}}}", field.Item2, StringComparison.Ordinal));

    /// <summary>An engine kills a container whose health check has not passed in time.</summary>
    private void Boot()
    {
        if (cluster.StartupOf(this) is not { } startup)
        {
            Start();
            return;
        }
        Become(TaskState.Starting);
        var limit = Spec.Healthcheck is { Interval: not null } check
            ? (check.StartPeriod?.Seconds ?? 0) + (check.Interval.Seconds * check.Retries)
            : long.MaxValue;
        var seconds = Math.Min(limit, startup.Seconds);
        After(seconds, seconds, () =>
        {
            if (startup.Seconds > limit)
                Become(TaskState.Failed, "task: non-zero exit (137): dockerexec: unhealthy container");
            else if (startup.Finish())
                Start();
            else
                Become(TaskState.Failed, "task: non-zero exit (1)");
        });
    }

    private void Start()
    {
        if (Registry.RepositoryOf(Spec.Image) == Registry.CrashesAtOnce)
        {
            Become(TaskState.Failed, "task: non-zero exit (127)");
            return;
        }
        var shape = TaskShape.Of(task.Spec.Spec, cluster.State);
        Shape = shape with { Digest = shape.Digest ?? cluster.Registry.DigestOf(shape.Tag) };
        cluster.OnStarting(this);
        Volumes.ForEach(copy => copy.Writes.Add(task.Id));
        Become(TaskState.Running);
    }

    private void ScheduleExit()
    {
        switch (Registry.RepositoryOf(Spec.Image))
        {
            case Registry.CrashesLater: After(2, 2, () => Become(TaskState.Failed, "task: non-zero exit (1)")); break;
            case Registry.FailingJob: After(0.2, 4, () => Become(TaskState.Failed, "task: non-zero exit (1)")); break;
            case Registry.Job: After(0.2, 8, () => Become(TaskState.Complete)); break;
        }
    }

    private void Become(TaskState state, string error = "")
    {
        (State, _error) = (state, error);
        if (cluster.Trace.IsWritten)
            cluster.Trace.Write($"        {this}: {state} {error} {string.Join(' ', Volumes.Select(copy => copy.Name))}");
        Report();
        Advance();
    }

    private void After(double minSeconds, double maxSeconds, Action action)
    {
        var transition = _transition;
        cluster.Loop.After(cluster.Between(minSeconds, maxSeconds), () =>
        {
            if (transition == _transition)
                action();
        });
    }
}
