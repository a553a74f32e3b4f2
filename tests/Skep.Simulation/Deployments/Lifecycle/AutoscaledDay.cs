using System.Text.Json.Nodes;
using Skep.Errands.Load;
using Skep.Hosts;
using Skep.Leader.Rebalancing;
using Skep.Operations.Autoscaling;
using Skep.Operations.Clusters;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Engine;
using Skep.Stacks;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <param name="Failure">Null if no service has dropped below its replicas, and no machine was bought soon after one had gone.</param>
internal sealed record DayResult(Violation? Failure, double MachineHours, double IdealHours, int Bought, int Destroyed, int Moves)
{
    public double Excess => (MachineHours / IdealHours) - 1;
}

/// <summary>
/// A day on which the load triples and falls again, under the real skep apply --watch and the real leader. The ideal is, at
/// each moment, the fewest machines whose sum holds the reservations with the default headroom.
/// </summary>
internal sealed class AutoscaledDay
{
    private const int MinMachines = 2;
    private const int MaxMachines = 16;
    private const double MachineCpus = 4;
    private const double MachineGiB = 8;

    /// <summary>The users rescale their services so often in a day.</summary>
    private const int Rescales = 288;

    private static readonly TimeSpan s_sample = TimeSpan.FromSeconds(1);

    private readonly Load[] _loads = [new("web", 0.5, 0.5, 12), new("api", 1, 1.5, 4), new("cache", 0.25, 1.5, 6), new("worker", 0.25, 0.25, 6)];
    private readonly EventLoop _loop = new();
    private readonly Releases _releases = new();
    private readonly SimulatedCluster _cluster;
    private readonly Datacenter _datacenter;
    private readonly Cloud _cloud;
    private double _machineHours, _idealHours;
    private int _bought, _destroyed, _moves;
    private bool _hasEnded;

    public AutoscaledDay(int seed, TextWriter? trace = null)
    {
        var machines = Enumerable.Range(1, MaxMachines).Select(number => $"{Datacenter.Group}{number}");
        _cluster = new(_loop, new Random(seed), new Trace(_loop, trace), ["h1", .. machines]);
        _datacenter = new(_cluster, (invariant, message) => _loop.Fail(invariant, message));
        _cloud = new(_datacenter);
        _cluster.Errands = [new EmptyNodes(new NoAgents(), _cluster.Clock.ForProcess(() => true))];
        _cluster.Manager.Store.Subscribe(changes => _moves += changes.OfType<State.ServiceChange>().Sum(MovesIn));
        _datacenter.Servers[0].IsOn = true;
    }

    /// <summary>A shorter day has a shorter idle time too.</summary>
    public TimeSpan Length { get; init; } = TimeSpan.FromDays(1);

    public bool Consolidates { get; init; } = true;

    public bool Packs { get; init; }

    private TimeSpan Idle => TimeSpan.FromMinutes(10) * Length.TotalDays;

    public DayResult Run()
    {
        using var releases = _releases;
        _loop.Start(LiveAsync);
        if (!_loop.Run(2 * Length, () => _hasEnded))
            _loop.Fail("commands end", "the day has not ended");
        return new(_loop.Failure, _machineHours, _idealHours, _bought, _destroyed, _moves);
    }

    private static int MovesIn(State.ServiceChange change) =>
        change.New is null ? 0 : History.Decisions.Of(change.New, change.Old).Count(entry => entry.What == "moved");

    private async Task LiveAsync()
    {
        await _cluster.StartLeaderAsync();
        var manager = new HostSpec(_datacenter.Servers[0].Target, HostRole.Manager) { Availability = "drain" };
        File.WriteAllText(_releases.ClusterFile, ClusterFile.Write(new() { Name = "day", Hosts = [manager] }) + $"""
            machines: skep-day-1
            private-network: false
            packing: {Packs}
            workers:
              name: {Datacenter.Group}
              driver: digitalocean
              count: {MinMachines}
              max: {MaxMachines}
              idle: {Idle.TotalSeconds:0}s
              consolidate: {Consolidates}

            """);
        var options = new HostRequest(_releases.ClusterFile) { Packages = _releases.FolderOf(SystemImage.Version) };
        await RunAsync(async context => (await ApplyOperation.RunAsync(
            context, ApplyRequest.Of(options, ClusterFile.Open(options.File), []), default)).ThrowIfFailed());
        _loop.Start(() => RunAsync(context => new NodeAutoscaler(context, options, ClusterFile.Open(options.File), _ => { }).RunAsync(default)));
        await ScaleAsync(factor: 1);
        await _loop.Delay(TimeSpan.FromMinutes(5));
        _loop.Start(WatchAsync);
        for (var step = 0; step < Rescales; step++)
        {
            var noise = 1 + (0.06 * (_cluster.Random.NextDouble() - 0.5));
            await ScaleAsync((2 - Math.Cos(2 * Math.PI * step / Rescales)) * noise);
            await _loop.Delay(Length / Rescales);
        }
        _hasEnded = true;
    }

    private async Task RunAsync(Func<Operations.OperationContext, Task> operation)
    {
        var process = new OperatorProcess(_datacenter, _cloud, new(), new());
        if (await process.RunAsync(operation) != Users.Outcome.Succeeded)
            _loop.Fail("commands succeed", process.Message);
    }

    private async Task ScaleAsync(double factor)
    {
        foreach (var load in _loads)
        {
            var (replicas, present) = ((int)Math.Round(load.BaseReplicas * factor), _cluster.FindService(load.Name));
            if (replicas == load.Replicas)
                continue;
            // As in Swarm, scaling down may keep a starting task rather than a running one.
            var mayKeepStarting = replicas < load.Replicas && load.Reached < load.Replicas;
            (load.Replicas, load.Reached) = (replicas, mayKeepStarting ? 0 : Math.Min(load.Reached, replicas));
            var path = present is null ? "/services/create" : $"/services/{present.Id}/update?version={present.Meta.Version.Index}";
            if (await _datacenter.Api.SendAsync(new("POST", path, load.Spec().ToJsonString())) is { IsSuccess: false } refusal)
                _loop.Fail("commands succeed", refusal.Body);
        }
    }

    private async Task WatchAsync()
    {
        var (machines, lastDestroyed) = (_cloud.Machines.Count, (TimeSpan?)null);
        while (true)
        {
            await _loop.Delay(s_sample);
            var change = _cloud.Machines.Count - machines;
            (machines, _bought, _destroyed) = (machines + change, _bought + Math.Max(0, change), _destroyed + Math.Max(0, -change));
            if (change > 0 && _loop.Now - lastDestroyed < Length / 8)
                _loop.Fail("no machine is bought and removed in a cycle", $"one is bought {_loop.Now - lastDestroyed} after one has gone");
            lastDestroyed = change < 0 ? _loop.Now : lastDestroyed;
            var needed = Math.Max(
                _loads.Sum(load => load.Replicas * load.Cpus) / MachineCpus, _loads.Sum(load => load.Replicas * load.GiB) / MachineGiB);
            _machineHours += machines * s_sample.TotalHours;
            _idealHours += Math.Ceiling(needed * 100 / (100 - MachineGroup.DefaultHeadroom)) * s_sample.TotalHours;
            Array.ForEach(_loads, CheckReplicas);
        }
    }

    private void CheckReplicas(Load load)
    {
        var running = _cluster.Containers.Count(container => container is { IsRunning: true, IsWanted: true } && container.Service == load.Name);
        if (running < load.Reached)
            _loop.Fail("no service drops below its replica count", $"{load.Name} has {running} of {load.Reached} tasks");
        load.Reached = Math.Min(running, load.Replicas);
    }

    private sealed class NoAgents : ILoadSource
    {
        public Task<IReadOnlyDictionary<string, Amount>> UsageAsync(State.StateStore store, CancellationToken cancellation) =>
            Task.FromResult<IReadOnlyDictionary<string, Amount>>(new Dictionary<string, Amount>());

        public Task<IReadOnlyDictionary<string, double>> RequestsAsync(State.StateStore store, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<double> AskAsync(Leader.Scaling.LoadTarget target, CancellationToken cancellation) => throw new NotSupportedException();
    }

    private sealed record Load(string Name, double Cpus, double GiB, int BaseReplicas)
    {
        public int Replicas { get; set; }

        /// <summary>The replicas that have run. New ones may wait for a machine.</summary>
        public int Reached { get; set; }

        public JsonNode Spec() => JsonNode.Parse($$"""
            {
              "Name": "{{Name}}",
              "Mode": { "Replicated": { "Replicas": {{Replicas}} } },
              "TaskTemplate": {
                "ContainerSpec": { "Image": "{{Registry.Server}}:1" },
                "Resources": { "Reservations": { "NanoCPUs": {{(long)(Cpus * 1e9)}}, "MemoryBytes": {{(long)(GiB * (1 << 30))}} } }
              }
            }
            """)!;
    }
}
