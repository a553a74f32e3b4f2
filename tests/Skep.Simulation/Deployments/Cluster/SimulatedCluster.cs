using Microsoft.Extensions.Logging.Abstractions;
using Skep.Docker;
using Skep.Leader;
using Skep.Manager;
using Skep.Simulation.Engine;
using Skep.State;

namespace Skep.Simulation.Deployments.Cluster;

/// <summary>One real leader with all its reconcilers and a log that commits at once, and a few simulated hosts.</summary>
internal sealed class SimulatedCluster : IProposer, IProposalSequence
{
    private const string Self = "manager";

    private readonly StateStore _store = new();

    public SimulatedCluster(EventLoop loop, Random random, Trace trace, int hosts = 3)
        : this(loop, random, trace, Enumerable.Range(1, hosts).Select(number => $"h{number}").ToList())
    {
    }

    public SimulatedCluster(EventLoop loop, Random random, Trace trace, IReadOnlyList<string> hosts)
    {
        (Loop, Random, Trace) = (loop, random, trace);
        Clock = new MachineClock(loop, 1);
        Inline = new InlineContext(loop);
        Hosts = [.. hosts.Select(name => new SimulatedHost(this, name))];
        Manager = new(new(Self, Self), _store, this, ManagerRules.Create, NewSeed, Clock.ForProcess(() => true),
            NullLogger<ManagerService>.Instance, errands: () => Errands);
        Manager.Failed += fault => loop.Fail("no exceptions", $"{fault}");
        _store.SubscriberFailed += fault => loop.Fail("no exceptions", $"{fault}");
        _store.Subscribe(OnChanges);
    }

    /// <summary>Raised before the container's first write.</summary>
    public event Action<Container>? ContainerStarting;

    /// <summary>Raised when a running container is told to stop.</summary>
    public event Action<Container>? ContainerStopping;

    public event Action<Wire.Config>? ConfigCreated;

    public EventLoop Loop { get; }

    public Random Random { get; }

    public Trace Trace { get; }

    public MachineClock Clock { get; }

    public InlineContext Inline { get; }

    public ManagerService Manager { get; }

    /// <summary>The leader's background jobs. Set them before it starts.</summary>
    public IReadOnlyList<Leader.Errands.IErrand> Errands { get; set; } = [];

    public Registry Registry { get; } = new();

    /// <summary>The first one is the manager's host, which never fails.</summary>
    public IReadOnlyList<SimulatedHost> Hosts { get; }

    /// <summary>Every container that has started, oldest first.</summary>
    public List<Container> Containers { get; } = [];

    /// <summary>Volumes on a file server, which are the same on every host.</summary>
    public Dictionary<string, VolumeCopy> SharedVolumes { get; } = [];

    /// <summary>The paths that every host has. A host keeps their contents among its volumes.</summary>
    public HashSet<string> HostFolders { get; } = [];

    /// <summary>Returns null for a container that is healthy at once.</summary>
    public Func<Container, Startup?> StartupOf { get; set; } = _ => null;

    /// <summary>A mutant's nodes deny that they have volumes.</summary>
    public bool DeniesVolumes { get; set; }

    /// <summary>Whether a host has ever left, so that its node ID is gone for good.</summary>
    public bool HasLostNodes { get; set; }

    /// <summary>There is one thread, so the state needs no lock.</summary>
    public ClusterState State => _store.Read(state => state);

    public bool NeedsReadBarrier => false;

    public IEnumerable<Wire.Service> ServicesOf(string stack) => State.Services.Values
        .Where(service => service.Spec.Annotations.Labels.GetValueOrDefault(DockerLabels.Stack) == stack)
        .OrderBy(service => service.Spec.Annotations.Name, StringComparer.Ordinal);

    public Wire.Service? FindService(string nameOrId) => State.Services.Values
        .FirstOrDefault(service => service.Id == nameOrId || service.Spec.Annotations.Name == nameOrId);

    public async Task StartAsync()
    {
        await StartLeaderAsync();
        foreach (var host in Hosts)
            await host.JoinAsync();
    }

    /// <summary>The cluster has no node yet.</summary>
    public async Task StartLeaderAsync()
    {
        Manager.StartLeading();
        var spec = Leader.Control.ClusterSpecs.Complete(new());
        await Manager.SubmitAsync(new InitCluster(
            new() { Id = Self, Spec = spec, RootCa = new() { JoinTokens = new() } },
            new() { Id = Self, RaftId = 1, Addr = "10.0.0.1:2377", Run = Self, FormatRun = Self, Format = ClusterState.Format }));
    }

    public byte[] SaveState()
    {
        using var stream = new MemoryStream();
        _store.Capture().WriteTo(stream);
        return stream.ToArray();
    }

    /// <param name="prepare">What a restore does to the state before a manager opens it.</param>
    public async Task RestoreStateAsync(byte[] saved, Action<StateStore> prepare)
    {
        await Manager.StopLeadingAsync();
        _store.Reset(StateSnapshot.Read(new MemoryStream(saved)));
        prepare(_store);
        Manager.StartLeading();
        foreach (var host in Hosts)
            await (host.IsUp ? host.ReconnectAsync() : LoseAsync(host.NodeId, "timeout"));
    }

    public Task ArriveAsync(string nodeId, int boots, Wire.NodeDescription description) =>
        Manager.SubmitAsync(new NodeArrived(nodeId, description, "10.0.1.1", Self, $"{nodeId}.{boots}"));

    public Task LoseAsync(string nodeId, string reason) =>
        Manager.SubmitAsync(new NodeLost(nodeId, State.Sessions.GetValueOrDefault(nodeId)?.SessionId ?? nodeId, reason));

    public void OnStarting(Container container)
    {
        Containers.Add(container);
        ContainerStarting?.Invoke(container);
    }

    public void OnStopping(Container container) => ContainerStopping?.Invoke(container);

    public TimeSpan Between(double minSeconds, double maxSeconds) =>
        TimeSpan.FromSeconds(minSeconds + ((maxSeconds - minSeconds) * Random.NextDouble()));

    public string NewId() => Random.GetString("abcdefghijklmnopqrstuvwxyz0123456789", 25);

    public IProposalSequence BeginSequence() => this;

    public Task ReadBarrierAsync(CancellationToken cancellation) => Task.CompletedTask;

    public Task ProposeAsync(ReadOnlyMemory<byte> entry, BatchChanges? made, CancellationToken cancellation)
    {
        if (made is null || !_store.TryTakeOver(made))
            _store.Apply(Batch.Parser.ParseFrom(entry.Span));
        return Task.CompletedTask;
    }

    private byte[] NewSeed()
    {
        var seed = new byte[32];
        Random.NextBytes(seed);
        return seed;
    }

    private void OnChanges(IReadOnlyList<Change> changes)
    {
        foreach (var change in changes)
        {
            if (change is TaskChange task)
                Hosts.FirstOrDefault(host => host.NodeId == task.Either.NodeId)?.Assign(task.Either.Id, task.New);
            else if (change is ConfigChange { Old: null, New: { } config })
                ConfigCreated?.Invoke(config);
        }
    }
}
