using Skep.Leader;
using Skep.Simulation.Agents;
using Skep.Simulation.Disk;
using Skep.Simulation.Invariants;
using Xunit;
using NodeState = Skep.Wire.NodeStatus.Types.State;

namespace Skep.Simulation.Tests;

/// <summary>Managers that are slow or cut off do not blame their nodes, and nodes that are really gone are evicted.</summary>
public sealed class OverloadTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    [InlineData(3, 3)]
    [InlineData(4, 5)]
    public void Nodes_that_reconnect_to_slow_managers_keep_their_tasks(int seed, int managers)
    {
        var fleet = new Fleet(seed, managers, nodes: 24 * managers);
        // The nodes of one manager need over a minute, however many managers take them.
        foreach (var host in fleet.World.Managers)
            (host.Handshakes.Cost, host.DiskLatency) = (TimeSpan.FromSeconds(2.5 * managers), TimeSpan.FromMilliseconds(100));
        var leader = fleet.World.Leader!;
        leader.Kill(CrashKind.ProcessKilled);
        fleet.Run(1);
        leader.Start();
        fleet.Run(20);
        fleet.AwaitRecovery();
    }

    [Fact]
    public void A_node_whose_connection_breaks_while_others_join_is_awaited()
    {
        var fleet = new Fleet(seed: 1, managers: 1, nodes: 12);
        var handshakes = fleet.World.Managers[0].Handshakes;
        handshakes.Cost = TimeSpan.FromSeconds(90);
        fleet.World.Loop.Start(() => handshakes.ShakeAsync(fleet.World.Loop));
        fleet.Run(1);
        handshakes.Cost = TimeSpan.FromMilliseconds(10);
        fleet.World.Agents[0].Session!.End();
        fleet.Run(90);
        fleet.AwaitRecovery();
    }

    [Theory]
    [InlineData(1, 2, 2, 30)]
    [InlineData(1, 12, 12, 280)]
    [InlineData(3, 24, 24, 280)]
    [InlineData(3, 48, 24, 55)]
    public void Nodes_that_are_cut_off_together_keep_their_tasks(int managers, int nodes, int cut, int seconds)
    {
        var fleet = new Fleet(seed: nodes, managers, nodes);
        fleet.Cut(fleet.World.Agents.Take(cut));
        fleet.Run(seconds);
        fleet.World.Network.Heal();
        fleet.AwaitRecovery();
    }

    [Theory]
    [InlineData(1, 24, 1, 17)]
    [InlineData(3, 24, 1, 17)]
    [InlineData(3, 24, 8, 85)]
    [InlineData(3, 24, 18, 325)]
    public void Nodes_that_are_gone_are_evacuated(int managers, int nodes, int gone, int seconds)
    {
        var fleet = new Fleet(seed: gone, managers, nodes);
        var dead = fleet.World.Agents.Take(gone).ToList();
        fleet.Failed.UnionWith(dead.Select(agent => agent.NodeId));
        dead.ForEach(agent => agent.Kill(containersToo: true));
        fleet.Run(seconds);
        Assert.All(dead, agent => Assert.Equal(NodeState.Down, fleet.StateOf(agent)));
        fleet.Run(10);
        Assert.Equal(2 * nodes, fleet.World.Agents.Except(dead).Sum(agent => fleet.Running(agent, "web").Count));
    }

    [Fact]
    public void A_node_that_was_down_keeps_the_tasks_that_no_other_has_taken_over()
    {
        var fleet = new Fleet(seed: 1, managers: 3, nodes: 6);
        var away = fleet.World.Agents[0];
        string[] before = [.. fleet.Running(away, "edge"), .. fleet.Running(away, "db")];
        Assert.Equal(2, before.Length);
        Assert.NotEmpty(fleet.Running(away, "web"));
        fleet.Failed.Add(away.NodeId);
        fleet.Cut([away]);
        fleet.Run(60);
        Assert.Equal(NodeState.Down, fleet.StateOf(away));
        fleet.World.Network.Heal();
        fleet.AwaitRecovery();
        Assert.Equal(before, (string[])[.. fleet.Running(away, "edge"), .. fleet.Running(away, "db")]);
        Assert.Empty(fleet.Running(away, "web"));
    }

    /// <summary>A cluster with the global service edge, db on the first node, and two replicas of web for each node.</summary>
    private sealed class Fleet
    {
        public Fleet(int seed, int managers, int nodes)
        {
            // Odd seeds have no namespaces.
            World = new(RunOptions.For((2 * seed) + 1, managers) with { Agents = nodes, SnapshotInterval = 1000 });
            var isMade = false;
            World.Loop.Start(async () =>
            {
                await new Beginning(World).RunAsync();
                foreach (var agent in World.Agents)
                    agent.Start();
                // Engines begin with the first manager, which then spreads them.
                await World.Loop.Delay(TimeSpan.FromSeconds(2 * nodes));
                await CreateAsync("edge", replicas: null);
                await CreateAsync("db", replicas: 1, $"node.id=={World.Agents[0].NodeId}");
                await CreateAsync("web", replicas: 2 * nodes);
                isMade = true;
            });
            Assert.True(World.Loop.Run(TimeSpan.FromMinutes(10), () => isMade), World.Loop.Failure?.ToString());
            AwaitRecovery();
            World.Witness.Invariants.Add(new HealthyNodesStay(Failed));
        }

        public World World { get; }

        public HashSet<string> Failed { get; } = [];

        public NodeState StateOf(SimulatedAgent agent) => World.Witness.State.Nodes[agent.NodeId].Status.State;

        public List<string> Running(SimulatedAgent agent, string service) =>
            [.. agent.Tasks.All.Where(task => task.IsRunning && task.ServiceId == World.Witness.State.Services.Values.Single(one => one.Spec.Annotations.Name == service).Id)
                .Select(task => task.Id)];

        public void Cut(IEnumerable<SimulatedAgent> agents)
        {
            foreach (var (agent, manager) in agents.SelectMany(agent => World.Managers.Select(manager => (agent, manager))))
            {
                World.Network.Cut(agent.Number, manager.Number);
                World.Network.Cut(manager.Number, agent.Number);
            }
        }

        public void Run(double seconds)
        {
            World.Loop.Run(TimeSpan.FromSeconds(seconds));
            Assert.Null(World.Loop.Failure);
        }

        public void AwaitRecovery()
        {
            var convergence = new Convergence(World);
            for (var seconds = 0; seconds < 600 && convergence.Missing() is not null; seconds++)
                Run(1);
            Assert.Null(convergence.Missing());
        }

        private Task<Wire.CreateServiceResponse> CreateAsync(string name, int? replicas, params string[] constraints)
        {
            var spec = new Wire.ServiceSpec
            {
                Annotations = new() { Name = name },
                Task = new() { Container = new() { Image = "app:1" }, Placement = new() { Constraints = { constraints } } },
            };
            if (replicas is { } count)
                spec.Replicated = new() { Replicas = (ulong)count };
            else
                spec.Global = new();
            return World.Leader!.Process!.Service.CallAsync<Wire.CreateServiceResponse>(new Wire.CreateServiceRequest { Spec = spec });
        }
    }
}
