namespace Skep.Lab.Experiments;

/// <summary>Scales the service and measures until all its tasks run. Meanwhile small clients work beside it, and the leader may be killed.</summary>
/// <param name="plan">Says how many tasks there are, and whether the leader is killed.</param>
/// <param name="clock">Returns the seconds since the experiment began.</param>
internal sealed class Burst(ExperimentPlan plan, LabManagers managers, Timeline timeline, Func<double> clock, Narrator narrator)
{
    private const string Service = "web";

    /// <summary>The leader is killed when this share of the tasks runs: many run, most do not.</summary>
    private const double KillAtShare = 0.3;

    /// <summary>The time until the killed leader is started again, the same as a system's service manager waits.</summary>
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    /// <summary>All tasks must still run this long after all ran for the first time.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private const int PublishedPort = 8080;

    private readonly ServiceProbe _service = new("probe");

    /// <summary>The other probe may be waiting for a task whose node lost its session with the kill.</summary>
    private readonly ServiceProbe _afterKill = new("after-kill");

    public ListProbe Lists { get; } = new(Service, timeline, clock);

    public WriteProbe Writes { get; } = new(clock);

    /// <summary>When the scale command was given, in seconds since the experiment began; null before.</summary>
    public double? ScaledAt { get; private set; }

    /// <summary>How long the scale command took.</summary>
    public double? ScaleMilliseconds { get; private set; }

    public double? KilledAt { get; private set; }

    public long? KilledAtRunning { get; private set; }

    public double? ProbeLongest => _service.Longest;

    public double? ProbeAfterKillLongest => _afterKill.Longest;

    public int Probes => _service.Count;

    /// <summary>How many tasks ran, and a moment later did not.</summary>
    public long MissingTasks { get; private set; }

    /// <summary>The services whose creation was acknowledged and that do not exist.</summary>
    public IReadOnlyList<string> MissingWrites { get; private set; } = [];

    /// <summary>Returns when all tasks run and everything has been checked.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        await managers.Api.CreateServiceAsync(Service, replicas: 0, cancellation, port: plan.Networks > 0 ? PublishedPort : null);
        narrator.Say("service created", $"{Service}, 0 replicas{(plan.Networks > 0 ? $", behind port {PublishedPort}" : "")}");
        ScaledAt = clock();
        timeline.AddRunning(ScaledAt.Value, 0);
        await managers.Api.ScaleAsync(Service, plan.Tasks, cancellation);
        ScaleMilliseconds = (clock() - ScaledAt) * 1000;
        narrator.Say("scaled", $"to {plan.Tasks:#,##0}; the command took {ScaleMilliseconds:0} ms");

        using var watching = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var watchers = new List<Task>
        {
            Lists.ListServicesAsync(() => managers.Api, plan.Tasks, watching.Token),
            Lists.ListNodesAsync(() => managers.Api, watching.Token),
        };
        var probe = _service.RunAsync(() => managers.Api, () => Lists.ReachedAt is null, cancellation);
        if (plan.KillsLeader)
        {
            watchers.Add(Writes.RunAsync(() => managers.Api, watching.Token));
            var start = await KillAsync(cancellation);
            watchers.Add(Writes.ResumeAsync(() => managers.Api, watching.Token));
            probe = Task.WhenAll(probe, ProbeAfterAsync(KilledAt!.Value, cancellation));
            await Task.Delay(RestartDelay, cancellation);
            await start();
            narrator.Say("started again", $"answers {clock() - KilledAt:0.0} s after the kill");
        }
        while (Lists.ReachedAt is null)
            await Task.Delay(Poll, cancellation);
        narrator.Say("all RUNNING", $"{Lists.ReachedAt - ScaledAt:0.0} s after the scale command");
        await probe;
        narrator.Say("small services meanwhile", $"{_service.Count}, each of one replica; the slowest ran after {_service.Longest:0.00} s");
        await watching.CancelAsync();
        await Task.WhenAll(watchers);
        await CheckAsync(cancellation);
    }

    /// <returns>A function that starts the killed leader again.</returns>
    private async Task<Func<Task>> KillAsync(CancellationToken cancellation)
    {
        while (Lists.Running < plan.Tasks * KillAtShare)
            await Task.Delay(Poll, cancellation);
        var start = await managers.KillLeaderAsync(cancellation);
        (KilledAt, KilledAtRunning) = (clock(), Lists.Running);
        narrator.Say("leader killed", $"at {KilledAtRunning:#,##0} RUNNING");
        return start;
    }

    private async Task ProbeAfterAsync(double killedAt, CancellationToken cancellation)
    {
        while (Writes.FirstAfter(killedAt) is null)
            await Task.Delay(Poll, cancellation);
        narrator.Say("writes resume", $"first acknowledged {Writes.FirstAfter(killedAt):0.00} s after the kill");
        await _afterKill.RunAsync(() => managers.Api, () => Lists.ReachedAt is null, cancellation);
        narrator.Say("small services since", $"ran after {string.Join(", ", _afterKill.Seconds.Select(time => $"{time:0.0}"))} s");
    }

    private async Task CheckAsync(CancellationToken cancellation)
    {
        await managers.WholeAsync(cancellation);
        await Task.Delay(Settling, cancellation);
        var services = await managers.Api.RunningAsync(cancellation);
        MissingTasks = Math.Max(0, plan.Tasks - services.GetValueOrDefault(Service));
        MissingWrites = Writes.Missing(services);
        narrator.Say("checked", $"{services.GetValueOrDefault(Service):#,##0} RUNNING" + (plan.KillsLeader ? $"; {MissingWrites.Count} of {Writes.Acknowledged} acknowledged writes lost" : ""));
    }
}
