using Skep.Hosts;
using Skep.Simulation.Engine;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <param name="Failure">Null if no service has dropped below its replicas, and no machine was bought soon after one had gone.</param>
internal sealed record DayResult(Violation? Failure, double MachineHours, double IdealHours, int Bought, int Destroyed, int Moves)
{
    public double Excess => (MachineHours / IdealHours) - 1;

    /// <summary>That of the second half. In the first, machines are bought only when all are full, which beats the ideal.</summary>
    public double FallingExcess { get; init; }
}

/// <summary>
/// A day on which the load triples and falls again, with 3 % of noise. The ideal is, at each moment, the fewest machines
/// whose sum holds the reservations with the default headroom.
/// </summary>
/// <param name="length">A shorter day has a shorter idle time too.</param>
internal sealed class AutoscaledDay(int seed, TimeSpan length, bool consolidates, bool packs)
{
    /// <summary>The users rescale their services so often in a day.</summary>
    private const int Rescales = 288;

    private static readonly TimeSpan s_sample = TimeSpan.FromSeconds(1);

    private readonly Load[] _loads =
        [new(new("web", 0.5, 0.5), 12), new(new("api", 1, 1.5), 4), new(new("cache", 0.25, 1.5), 6), new(new("worker", 0.25, 0.25), 6)];

    private readonly AutoscaledCluster _cluster =
        new(seed) { Idle = TimeSpan.FromMinutes(10) * length.TotalDays, Consolidates = consolidates, Packs = packs };

    private double _machineHours, _idealHours;
    private (double Machine, double Ideal) _hoursAtNoon;
    private int _bought, _destroyed, _moves;

    private EventLoop Loop => _cluster.Loop;

    public DayResult Run()
    {
        _cluster.Cluster.Manager.Store.Subscribe(changes => _moves += changes.OfType<State.ServiceChange>().Sum(MovesIn));
        var failure = _cluster.Run(2 * length, LiveAsync);
        return new(failure, _machineHours, _idealHours, _bought, _destroyed, _moves)
        {
            FallingExcess = ((_machineHours - _hoursAtNoon.Machine) / (_idealHours - _hoursAtNoon.Ideal)) - 1,
        };
    }

    private static int MovesIn(State.ServiceChange change) =>
        change.New is null ? 0 : History.Decisions.Of(change.New, change.Old).Count(entry => entry.What == "moved");

    private async Task LiveAsync()
    {
        _cluster.StartWatch();
        await ScaleAsync(factor: 1);
        await Loop.Delay(TimeSpan.FromMinutes(5));
        Loop.Start(MeasureAsync);
        for (var step = 0; step < Rescales; step++)
        {
            if (step == Rescales / 2)
                _hoursAtNoon = (_machineHours, _idealHours);
            var noise = 1 + (0.06 * (_cluster.Cluster.Random.NextDouble() - 0.5));
            await ScaleAsync((2 - Math.Cos(2 * Math.PI * step / Rescales)) * noise);
            await Loop.Delay(length / Rescales);
        }
    }

    private async Task ScaleAsync(double factor)
    {
        foreach (var load in _loads)
        {
            var replicas = (int)Math.Round(load.BaseReplicas * factor);
            if (replicas == load.Replicas)
                continue;
            // As in Swarm, scaling down may keep a starting task rather than a running one.
            var mayKeepStarting = replicas < load.Replicas && load.Reached < load.Replicas;
            (load.Replicas, load.Reached) = (replicas, mayKeepStarting ? 0 : Math.Min(load.Reached, replicas));
            await _cluster.ScaleAsync(load.Service, replicas);
        }
    }

    private async Task MeasureAsync()
    {
        var (machines, lastDestroyed) = (_cluster.Cloud.Machines.Count, (TimeSpan?)null);
        while (true)
        {
            await Loop.Delay(s_sample);
            var change = _cluster.Cloud.Machines.Count - machines;
            (machines, _bought, _destroyed) = (machines + change, _bought + Math.Max(0, change), _destroyed + Math.Max(0, -change));
            if (change > 0 && Loop.Now - lastDestroyed < length / 8 && _cluster.Consolidates)
                Loop.Fail("no machine is bought and removed in a cycle", $"one is bought {Loop.Now - lastDestroyed} after one has gone");
            lastDestroyed = change < 0 ? Loop.Now : lastDestroyed;
            var needed = Math.Max(
                _loads.Sum(load => load.Replicas * load.Service.Cpus) / AutoscaledCluster.MachineCpus,
                _loads.Sum(load => load.Replicas * load.Service.GiB) / AutoscaledCluster.MachineGiB);
            _machineHours += machines * s_sample.TotalHours;
            _idealHours += Math.Ceiling(needed * 100 / (100 - MachineGroup.DefaultHeadroom)) * s_sample.TotalHours;
            Array.ForEach(_loads, CheckReplicas);
        }
    }

    private void CheckReplicas(Load load)
    {
        var running = _cluster.RunningOf(load.Service);
        if (running < load.Reached)
            Loop.Fail("no service drops below its replica count", $"{load.Service.Name} has {running} of {load.Reached} tasks");
        load.Reached = Math.Min(running, load.Replicas);
    }

    private sealed record Load(SizedService Service, int BaseReplicas)
    {
        public int Replicas { get; set; }

        /// <summary>The replicas that have run. New ones may wait for a machine.</summary>
        public int Reached { get; set; }
    }
}
