using Skep.Leader.Automation;
using Skep.Leader.Rebalancing;
using Skep.Leader.Scaling;
using static Skep.Wire.AutomationLabels;

namespace Skep.Errands.Load;

/// <summary>Reads the loads of the services that are scaled by them, and sets their replicas. A load that is not known takes no replica away.</summary>
public sealed class FollowLoad(ILoadSource source, TimeProvider time) : IErrand
{
    /// <summary>Services whose addresses are asked side by side.</summary>
    private const int AtOnce = 32;

    /// <summary>The history tells of a load that was not known so often in a row. Agents take a minute to tell of a new task.</summary>
    private const int Patience = 15;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly long _began = time.GetTimestamp();
    private Dictionary<string, Watch> _watches = [];

    public string Name => "scaling";

    public bool IsWokenBy(Change change) => change is ClusterChange || (change is ServiceChange service && ScalePolicy.IsAskedFor(service.New) && !ScalePolicy.IsAskedFor(service.Old));

    public async Task<TimeSpan> RunAsync(ErrandRun run)
    {
        var services = run.Store.Read(state => state.Cluster.IsPaused() ? [] : state.Services.Values.Where(ScalePolicy.IsAskedFor).ToList());
        // An update judges its own tasks, and what tasks use while they start says nothing of the load.
        _watches = services.Where(service => !service.IsUpdating() && !service.IsStoppedForData()).ToDictionary(service => service.Id, service => _watches.GetValueOrDefault(service.Id) ?? new());
        var figures = new Figures(new(() => source.UsageAsync(run.Store, run.Ending)), new(() => source.RequestsAsync(run.Store, run.Ending)));
        var watched = services.FindAll(service => _watches.ContainsKey(service.Id));
        foreach (var some in watched.Chunk(AtOnce))
        {
            foreach (var decision in some.Select(service => DecideAsync(run, service, _watches[service.Id], figures)).ToList())
            {
                if (await decision is { } input)
                    await run.SubmitAsync(input);
            }
        }
        run.Tell(string.Join("; ", watched.Where(service => _watches[service.Id].Failures > 0).Take(3).Select(service =>
            $"no autoscaling metrics for {service.Spec.Annotations.Name}: {_watches[service.Id].Fault}")));
        return services.Count == 0 ? Timeout.InfiniteTimeSpan : Interval;
    }

    private async Task<ScaleService?> DecideAsync(ErrandRun run, Wire.Service service, Watch watch, Figures figures)
    {
        (int Replicas, string Why)? decision = null;
        watch.Fault = null;
        try
        {
            var (policy, readings) = (ScalePolicy.Of(service.Spec)!, new List<LoadReading>());
            var replicas = (int)Math.Min(service.Spec.Replicated.Replicas, int.MaxValue);
            // Otherwise somebody has stopped it.
            if (replicas > 0 || policy.Least == 0)
            {
                foreach (var target in policy.Targets)
                    readings.Add(await ReadAsync(run, service, policy, target, watch, figures));
                decision = watch.Scaler.Decide(policy, replicas, readings, time.GetElapsedTime(_began));
            }
        }
        catch (FormatException e)
        {
            watch.Fault = e.Message; // an older manager has taken the labels
        }
        watch.Failures = watch.Fault is null ? 0 : watch.Failures + 1;
        return decision is var (wanted, why) ? new(service, wanted, why) : watch.Failures == Patience ? new(service, null, watch.Fault!) : null;
    }

    private async Task<LoadReading> ReadAsync(ErrandRun run, Wire.Service service, ScalePolicy policy, LoadTarget target, Watch watch, Figures figures)
    {
        try
        {
            if (target.Address is not null)
                return new(target, await source.AskAsync(target, run.Ending));
            if (target.Kind == LoadKind.Requests)
                return (await figures.Requests.Value).TryGetValue(service.Spec.Annotations.Name, out var rate) ? new(target, rate) : throw new ErrandException(
                    "the reverse proxy reports no requests for it (skep edge up)");
            var used = await figures.Usage.Value;
            var tasks = run.Store.Read(state => state.Tasks.OfService(service.Id).Where(task => task is { IsWanted: true, State: Wire.TaskState.Running }).ToList());
            var now = time.GetUtcNow();
            var measured = tasks.FindAll(task => used.ContainsKey(task.Id) && policy.IsWarm(now - task.UpdatedAt));
            return tasks.Exists(task => used.ContainsKey(task.Id)) || service.Spec.Replicated.Replicas == 0
                ? new(target, measured.Sum(task => target.In(used[task.Id])), measured.Count == tasks.Count)
                : throw new ErrandException("no monitoring agent reports its usage (skep monitor up)");
        }
        catch (ErrandException e)
        {
            watch.Fault = e.Message;
            return new(target, 0, IsComplete: false);
        }
    }

    /// <summary>What is read once for all services, and only if one needs it.</summary>
    private sealed record Figures(Lazy<Task<IReadOnlyDictionary<string, Amount>>> Usage, Lazy<Task<IReadOnlyDictionary<string, double>>> Requests);

    private sealed class Watch
    {
        public Scaler Scaler { get; } = new();

        public string? Fault { get; set; }

        public int Failures { get; set; }
    }
}
