using Google.Protobuf;
using Grpc.Core;
using Skep.Dispatch;
using Skep.Docker;
using Skep.Leader;
using Skep.Leader.Replicas;
using Skep.Replication;
using Skep.Simulation.Agents;
using Skep.Simulation.Engine;
using Skep.Simulation.Faults;
using Skep.Simulation.Invariants;
using Skep.State;
using Skep.UnitTests.Replication;

namespace Skep.Simulation.Replicas;

/// <summary>A replicated volume on three servers. Each has a manager, an engine, the real agent and a model of DRBD.</summary>
internal sealed class ReplicaRun : DrbdHosts, IStateInvariant
{
    public const string VolumeName = "data";

    private const int Rounds = 4;

    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, int> _attempts = [];
    private readonly RestoredVolume _restore = new();
    private long _epoch;

    public ReplicaRun(int seed, AgentMutant mutant = AgentMutant.None, TextWriter? trace = null)
        : base(mutant)
    {
        Cluster = new(RunOptions.For(seed, managers: 3) with { Agents = 3, Seams = _restore, TraceTo = trace });
        Cluster.Witness.Invariants.Add(this);
    }

    public World Cluster { get; }

    public string Name => "epochs never repeat, and tasks are assigned only to the owner";

    /// <summary>As it is committed.</summary>
    public Wire.ReplicatedVolume? Volume => Cluster.Witness.State.Replicas.ByName(VolumeName);

    private bool IsWhole => IsWriting && World.Link is not null
        && ReplicaRecords.StatusesIn(Cluster.Witness.State).Single().Status.State == ReplicationState.InSync;

    /// <summary>It returns with the volume in sync, on a with the standby b.</summary>
    public void Begin()
    {
        Cluster.Loop.RunToEnd(CreateAsync, TimeSpan.FromMinutes(2));
        Cluster.Loop.Start(RunKernelsAsync);
        RunUntilWhole();
    }

    public ReplicaRun Go()
    {
        Begin();
        var (managers, hosts) = (new FaultPlan(Cluster), new ReplicaFaults(this, _restore));
        for (var round = 0; round < Rounds && Cluster.Loop.Failure is null; round++)
        {
            managers.Begin();
            hosts.Begin();
            Cluster.Loop.Run(Cluster.Options.FaultTime);
            Cluster.Loop.RunToEnd(async () =>
            {
                await hosts.SettleAsync();
                await managers.EndAsync();
                await hosts.RepairAsync();
            }, TimeSpan.FromMinutes(30));
            RunUntilWhole();
        }
        return this;
    }

    public SimulatedAgent EngineOf(string node) => Cluster.Agents[Array.IndexOf(ReplicaWorld.Nodes, node)];

    public override void Note(string line) => Cluster.Trace.Note(line);

    public override bool RunsTask(string node) => EngineOf(node).Tasks.All.Any(task => task.IsRunning);

    /// <summary>Like the real link, it turns to the next manager after a failure.</summary>
    public override async Task<Wire.ReplicaAnswer?> DeliverAsync(SimulatedReplicaHost host, Wire.ReplicaReport report)
    {
        var (agent, engine) = (host.Agent, EngineOf(host.Node));
        var manager = Cluster.Managers[(engine.Number + _attempts.GetValueOrDefault(host.Node)) % Cluster.Managers.Count];
        Wire.ReplicaAnswer? answer = null;
        if (manager.Process is { } process)
        {
            var connection = Cluster.Connect(engine.Number, manager, process);
            try
            {
                answer = await connection.CallAsync(ended => new ReplicasService(process.Service, process.Time)
                    .Report(report.Clone(), new NodeCall(engine.NodeId, ended)), s_callTimeout);
            }
            catch (Exception e) when (e is ConnectionLostException or RpcException { StatusCode: not StatusCode.Internal })
            {
                Note($"{host.Node} gets no answer from {manager.Name}: {e.Message}");
            }
            connection.Break();
        }
        else
        {
            await Cluster.Loop.Delay(s_callTimeout);
        }
        // An agent that was killed meanwhile does not continue.
        if (host.Agent != agent)
            await new TaskCompletionSource().Task;
        if (answer is null)
            _attempts[host.Node] = _attempts.GetValueOrDefault(host.Node) + 1;
        return answer?.Clone();
    }

    /// <returns>False if it was refused, or got no answer.</returns>
    public async Task<bool> AskAsync(IMessage request)
    {
        try
        {
            if (Cluster.Leader?.Process is not { } leader)
                return false;
            await Cluster.Loop.Within(leader.Service.SubmitAsync(new ControlCall(request), CancellationToken.None), s_callTimeout);
            return true;
        }
        catch (Exception e) when (e is ConnectionLostException or ControlException { Error: not ControlError.Internal })
        {
            Note($"the admin's request fails: {e.Message}");
            return false;
        }
    }

    public Task<bool> UpdateNodeAsync(string id, Action<Wire.NodeSpec> change)
    {
        var node = Cluster.Witness.State.Nodes[id].Clone();
        change(node.Spec);
        return AskAsync(new Wire.UpdateNodeRequest { NodeId = id, NodeVersion = node.Meta.Version, Spec = node.Spec });
    }

    public string? Check(ClusterState state, IReadOnlyList<Change> changes)
    {
        var volume = state.Replicas.ByName(VolumeName);
        foreach (var change in changes)
        {
            if (change is ReplicaChange { Old: { } old, New: { RestoredAt: 0 } next } && old.Pairing != next.Pairing)
            {
                if (next.Epoch <= _epoch)
                    return $"the epoch {next.Epoch} follows {_epoch}";
                _epoch = next.Epoch;
                if (next.Owner.NodeId != old.Owner.NodeId)
                    Cluster.Faults.Add(next.State == Wire.ReplicatedVolume.Types.State.Paired ? "handovers" : "takeovers");
                if (next.Formed != old.Formed)
                    Cluster.Faults.Add("new standbys");
            }
            if (change is TaskChange { Old.State: < Wire.TaskState.Assigned, New: { State: Wire.TaskState.Assigned } task }
                && volume is { HasData: true, RestoredAt: 0 } && task.NodeId != volume.Owner.NodeId
                && state.Tasks.OnNode(task.NodeId).Any(present => present.Id == task.Id && present.IsWanted))
                return $"{task.Name} is assigned to {task.NodeId}, but the owner is {volume.Owner.NodeId}";
        }
        return null;
    }

    protected override bool IsCut(string one, string other) => base.IsCut(one, other)
        || Cluster.Network.IsCut(EngineOf(one).Number, EngineOf(other).Number)
        || Cluster.Network.IsCut(EngineOf(other).Number, EngineOf(one).Number);

    private void RunUntilWhole()
    {
        if (!Cluster.Loop.Run(Cluster.Options.RecoveryTime, () => IsWhole))
            Cluster.Loop.Fail("the volume becomes whole", $"{Volume}\n{World}");
    }

    private async Task CreateAsync()
    {
        await new Beginning(Cluster).RunAsync();
        foreach (var engine in Cluster.Agents)
        {
            engine.Start();
            await Cluster.Loop.Delay(TimeSpan.FromSeconds(5));
            await UpdateNodeAsync(engine.NodeId, spec => (spec.Annotations ??= new()).Labels.Add(
                new Dictionary<string, string> { [ReplicaLabels.Host] = "true", [ReplicaLabels.Address] = engine.Address }));
        }
        var (owner, standby) = (EngineOf("a").NodeId, EngineOf("b").NodeId);
        var mount = new Wire.Mount { Type = Wire.Mount.Types.Type.Volume, Source = VolumeName, Target = "/data" };
        var task = new Wire.TaskSpec
        {
            Container = new() { Image = "db", Mounts = { mount } },
            Placement = new() { Constraints = { NodeConstraint.Pin(owner) } },
        };
        await AskAsync(new Wire.CreateServiceRequest
        {
            Spec = new() { Annotations = new() { Name = "db" }, Task = task, Replicated = new() { Replicas = 1 } },
        });
        await AskAsync(new Wire.ReplicateVolumeRequest { Name = VolumeName, Size = 1L << 30, OwnerId = owner, StandbyId = standby });
    }

    private async Task RunKernelsAsync()
    {
        while (Violation is null)
        {
            await Cluster.Loop.Delay(TimeSpan.FromMilliseconds(200));
            RunKernels();
            foreach (var host in Hosts.Where(host => host is { IsOn: true, Agent: null }))
            {
                if (Volume is { } volume && (host.Stored is not null || volume.ReplicaOn(EngineOf(host.Node).NodeId) is not null))
                    StartAgent(host, volume.Id);
            }
        }
        Cluster.Loop.Fail("no acknowledged write is lost", $"{Violation}\n{World}");
    }

    private void StartAgent(SimulatedReplicaHost host, string volume)
    {
        var time = new MachineClock(Cluster.Loop, rate: 1).ForProcess(() => true);
        var agent = host.Agent = new(EngineOf(host.Node).NodeId, volume, host, time);
        Cluster.Loop.Start(async () =>
        {
            while (host.Agent == agent)
            {
                await Cluster.Loop.Delay(await agent.StepAsync(CancellationToken.None) ? CopyAgent.Interval / 10 : CopyAgent.Interval);
                if (agent.HasEnded && host.Agent == agent)
                    host.Agent = null;
            }
        });
    }
}
