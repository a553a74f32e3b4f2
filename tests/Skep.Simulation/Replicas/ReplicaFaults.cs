using Skep.Leader.Volumes;
using Skep.Replication;
using Skep.Simulation.Disk;
using Skep.UnitTests.Replication;
using Availability = Skep.Wire.NodeSpec.Types.Availability;

namespace Skep.Simulation.Replicas;

/// <summary>What happens to the servers of a replicated volume, beside the faults of the managers and the network.</summary>
internal sealed class ReplicaFaults(ReplicaRun run, RestoredVolume restore)
{
    private readonly World _world = run.Cluster;
    private readonly Random _random = run.Cluster.NewRandom("replicas");
    private Wire.ReplicatedVolume _saved = run.Volume!;
    private bool _isActive;
    private Task _faults = Task.CompletedTask;

    public void Begin()
    {
        var done = new TaskCompletionSource();
        (_isActive, _faults) = (true, done.Task);
        _world.Loop.Start(async () =>
        {
            while (_isActive)
            {
                await InjectAsync(run.Hosts[_random.Next(run.Hosts.Count)]);
                await _world.Loop.Delay(TimeSpan.FromSeconds(30) * _random.NextDouble());
            }
            done.SetResult();
        });
    }

    /// <summary>Injects no more. A host that is off or cut off may then stay away until a third one replaces it.</summary>
    public async Task SettleAsync()
    {
        _isActive = false;
        await _faults;
    }

    public async Task RepairAsync()
    {
        if (_random.Next(4) == 0)
            await _world.Loop.Delay(CopyFacts.ReplacementDelay + TimeSpan.FromMinutes(1));
        run.CutOff.Clear();
        foreach (var host in run.Hosts)
        {
            if (host.IsDiskBroken)
                PowerOff(host);
            PowerOn(host);
        }
        foreach (var engine in _world.Agents)
        {
            while (!await run.UpdateNodeAsync(engine.NodeId, spec => spec.Availability = Availability.Active))
                await _world.Loop.Delay(TimeSpan.FromSeconds(1));
        }
    }

    public void PowerOff(SimulatedReplicaHost host)
    {
        _world.Faults.Add("power cuts");
        run.Note($"{host.Node} loses power");
        host.LoseDevice();
        (host.IsOn, host.Agent) = (false, null);
        run.EngineOf(host.Node).Kill(containersToo: true);
        ManagerOf(host).Kill(CrashKind.UnsyncedTorn);
    }

    private void PowerOn(SimulatedReplicaHost host)
    {
        run.Note($"{host.Node} is on");
        (host.IsDiskBroken, host.IsOn) = (host.IsOn && host.IsDiskBroken, true);
        run.EngineOf(host.Node).Start();
        ManagerOf(host).Start();
    }

    private Managers.ManagerHost ManagerOf(SimulatedReplicaHost host) => _world.Managers[Array.IndexOf(ReplicaWorld.Nodes, host.Node)];

    private async Task InjectAsync(SimulatedReplicaHost host)
    {
        var engine = run.EngineOf(host.Node);
        switch (_random.Next(12))
        {
            case < 6 when !host.IsOn:
                PowerOn(host);
                break;
            case < 3 when _world.DamagedDisks.Count == 0:
                PowerOff(host);
                break;
            case 3 when !run.CutOff.Remove(host.Node):
                run.Note($"{host.Node} loses its links to the other hosts");
                run.CutOff.Add(host.Node);
                break;
            case 4 or 5 when host.IsConfigured && host.Model.IsUpToDate:
                FailDisk(host);
                break;
            case 6:
                host.Agent = null;
                break;
            case 7 or 8:
                await run.AskAsync(run.Volume!.ReplicaOn(engine.NodeId) is null
                    ? new Wire.MoveReplicaRequest { Name = ReplicaRun.VolumeName, StandbyId = engine.NodeId }
                    : new Wire.MoveReplicaRequest { Name = ReplicaRun.VolumeName, NodeId = engine.NodeId });
                break;
            case 9:
                await run.UpdateNodeAsync(engine.NodeId, spec =>
                    spec.Availability = spec.Availability == Availability.Drain ? Availability.Active : Availability.Drain);
                break;
            case 10 when run.Volume is { RestoredAt: 0 } volume:
                _saved = volume;
                break;
            case 11:
                await RestoreAsync();
                break;
        }
    }

    /// <summary>Sometimes all power fails after one more write, and only this host starts again.</summary>
    private void FailDisk(SimulatedReplicaHost host)
    {
        _world.Faults.Add("failed disks");
        run.Note($"{host.Node} loses its disk");
        (host.IsDiskBroken, host.Model) = (true, host.Model with { Disk = DiskState.Diskless });
        if (_random.Next(3) > 0 || _world.DamagedDisks.Count > 0)
            return;
        run.RunKernels();
        foreach (var other in run.Hosts)
            PowerOff(other);
        PowerOn(host);
        foreach (var manager in _world.Managers)
            manager.Start();
    }

    private async Task RestoreAsync()
    {
        _world.Faults.Add("restores");
        run.Note($"the cluster is restored to epoch {_saved.Epoch}");
        restore.Begin(RestoredRecords.Restored(_saved, new Engine.MachineClock(_world.Loop, rate: 1).Wall));
        await run.UpdateNodeAsync(_world.Agents[0].NodeId, spec => spec.Annotations.Labels["written"] = $"{_world.Loop.Ticks}");
        foreach (var manager in _world.Managers)
            manager.Kill(CrashKind.ProcessKilled);
        restore.End();
        foreach (var manager in _world.Managers)
            manager.Start();
    }
}
