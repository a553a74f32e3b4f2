using Microsoft.Extensions.Logging.Abstractions;
using Skep.Errands.Load;
using Skep.Leader;
using Skep.Manager;
using Skep.Simulation.Clients;
using Skep.Simulation.Engine;
using Skep.Simulation.Managers;
using Skep.State;
using TaskState = Skep.Wire.TaskState;

namespace Skep.Simulation;

/// <summary>
/// A run of the leader alone: its loop, rules and errands, without Raft, disks and networks. So hours of rebalancing, schedules and scaling pass quickly, with updates, drains, namespaces, lost nodes,
/// failing tasks, and times without a leader.
/// </summary>
internal sealed class LoneLeader : IProposer, IProposalSequence
{
    private const string Self = "lone";

    private static readonly TimeSpan Length = TimeSpan.FromSeconds(20_000);

    private readonly StateStore _store = new();
    private readonly World _world;
    private readonly Random _random;
    private readonly ManagerService _service;
    private int _calls;

    public LoneLeader(RunOptions options)
    {
        _world = new World(options) { AutomationRests = false };
        _random = _world.NewRandom(Self);
        var time = new MachineClock(_world.Loop, 1).ForProcess(() => true);
        var loads = new SimulatedLoads(_world, _random, time);
        _service = new(new(Self, Self), _store, this, ManagerRules.Create, () => [.. Enumerable.Range(0, 32).Select(_ => (byte)_random.Next(256))], time, NullLogger<ManagerService>.Instance,
            errands: () => [new Rebalance(loads, time), new EmptyNodes(loads, time), new FollowLoad(loads, time)]);
        _service.Failed += fault => _world.Loop.Fail("managers do not stop by themselves", $"{fault}");
    }

    public bool NeedsReadBarrier => false;

    private ClusterState Truth => _world.Witness.State;

    public RunResult Go()
    {
        _world.Loop.Start(RunAsync);
        _world.Loop.Run(Length);
        return new(_world.Options.Seed, 1, 0, _world.Loop.Failure, _world.Loop.Now, _world.Loop.Steps, _calls, _world.Witness.Index, _world.Trace.Hash, _world.Faults);
    }

    public IProposalSequence BeginSequence() => this;

    public Task ReadBarrierAsync(CancellationToken cancellation) => Task.CompletedTask;

    public Task ProposeAsync(ReadOnlyMemory<byte> entry, BatchChanges? made, CancellationToken cancellation)
    {
        _world.Witness.Advance(_world.Witness.Index + 1, entry, 0);
        _store.Apply(Batch.Parser.ParseFrom(entry.Span));
        return Task.CompletedTask;
    }

    private async Task RunAsync()
    {
        _service.StartLeading();
        var spec = Leader.Control.ClusterSpecs.Complete(new());
        await SubmitAsync(new InitCluster(new() { Id = Self, Spec = spec, RootCa = new() { JoinTokens = new() } }, new() { Id = Self, RaftId = 1, Addr = "10.0.0.1:2377", Run = Self, FormatRun = Self, Format = ClusterState.Format }));
        _world.NetworkId = ((Wire.CreateNetworkResponse)await SubmitAsync(new ControlCall(new Wire.CreateNetworkRequest { Spec = NetworkOf("net") }))).Network.Id;
        foreach (var agent in _world.Agents)
        {
            await SubmitAsync(new CertificateIssued(agent.NodeId, new() { Cn = agent.NodeId }, Wire.NodeSpec.Types.Availability.Active));
            await ArriveAsync(agent.NodeId);
        }
        var client = new AutomationClient(_world);
        var teams = _world.Options.MovingAgents > 0 ? new NamespaceClient(_world) : null;
        var placement = _world.Options.Seed % 3 == 2 ? new PlacementClient(_world) : null;
        var pauses = _world.Options.Seed % 3 == 0 ? new PauseClient(_world) : null;
        while (true)
        {
            await _world.Loop.Delay(TimeSpan.FromSeconds(6) * _random.NextDouble());
            await ReportAsync();
            if (_random.Next(40) == 0 && client.Next(Truth) is { } request)
                await CallAsync(new(request));
            if (teams is not null && _random.Next(60) == 0)
                await CallAsync(new(teams.Next(Truth)));
            if (placement is not null && _random.Next(30) == 0)
                await CallAsync(new(placement.NextWithPacking(Truth)));
            if (pauses is not null && _random.Next(5) == 0)
                await CallAsync(new(pauses.Next(Truth)));
            if (_random.Next(100) == 0)
                await BreakAsync();
        }
    }

    private static Wire.NetworkSpec NetworkOf(string name) => new() { Annotations = new() { Name = name }, DriverConfig = new() { Name = "overlay" } };

    private Task<T> SubmitAsync<T>(Input<T> input) => _service.SubmitAsync(input, CancellationToken.None);

    private async Task ArriveAsync(string node) =>
        await SubmitAsync(new NodeArrived(node, new() { Hostname = node, Resources = new() { NanoCpus = 4_000_000_000, MemoryBytes = 8L << 30 } }, "10.0.1.1", Self, node));

    private async Task CallAsync(ControlCall call)
    {
        _calls++;
        try
        {
            await SubmitAsync(call);
        }
        catch (ControlException refusal)
        {
            _world.Faults.Add($"refused: {refusal.Error}");
        }
    }

    private async Task BreakAsync()
    {
        if (_random.Next(4) == 0)
        {
            _world.Faults.Add("new terms");
            await _service.StopLeadingAsync();
            await _world.Loop.Delay(TimeSpan.FromSeconds(200) * _random.NextDouble());
            _service.StartLeading();
        }
        else if (_world.Agents.FirstOrDefault(agent => !IsReady(agent.NodeId)) is { } lost)
        {
            await ArriveAsync(lost.NodeId);
        }
        else
        {
            _world.Faults.Add("lost nodes");
            var node = _world.Agents[_random.Next(_world.Agents.Count)].NodeId;
            await SubmitAsync(new NodeLost(node, node, "heartbeat failure"));
        }
    }

    private bool IsReady(string node) => Truth.Nodes[node].Status.State == Wire.NodeStatus.Types.State.Ready;

    /// <summary>The engines bring each task to its desired state. Some fail at their start.</summary>
    private Task ReportAsync() => Task.WhenAll(Truth.Tasks.All.Where(task => task is { State: >= TaskState.Assigned, IsTerminal: false } && task.State < task.DesiredState && IsReady(task.NodeId)).ToList().Select(task =>
        (Task)SubmitAsync(new TaskStatusReport(task.NodeId, [new(task.Id, new() { State = !task.IsWanted ? TaskState.Shutdown : _random.Next(50) == 0 ? TaskState.Failed : task.DesiredState })]))));
}
