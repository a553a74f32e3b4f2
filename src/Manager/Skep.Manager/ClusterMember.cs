using Skep.Dispatch.Leader;
using Skep.Raft;

namespace Skep.Manager;

/// <summary>
/// All parts of a manager but its log and its network: the state, the leader's loop, leadership, membership and the services for nodes. It starts and ends them in the right
/// order. skepd and the simulation both use this class, each with its own <see cref="MemberWorld"/>.
/// </summary>
/// <remarks>Create it before its log is opened, because opening the log fills <see cref="Store"/>. Then call <see cref="TakePart"/>, then <see cref="Serve"/>.</remarks>
public sealed class ClusterMember : IDisposable
{
    /// <summary>How often this manager repeats the report about itself until the leader has taken it.</summary>
    private static readonly TimeSpan ReportRetry = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan FormatReportInterval = TimeSpan.FromSeconds(30);

    private readonly MemberWorld _world;
    private readonly SwarmNotes _notes;
    private readonly ILogger _logger;
    private readonly ReplicaProposer _proposer = new();
    private readonly LeaderLink _link;
    private readonly BackgroundWork _reporting;
    private NodeServices? _nodes;

    /// <param name="notes">What this host has stored about its place in the cluster.</param>
    /// <param name="run">The id of this run of skepd, see <see cref="State.Manager.Run"/>.</param>
    public ClusterMember(SwarmNotes notes, string run, MemberWorld world)
    {
        ArgumentNullException.ThrowIfNull(notes);
        ArgumentNullException.ThrowIfNull(world);
        (_notes, _world) = (notes, world);
        _logger = world.Loggers.CreateLogger<ClusterMember>();
        _reporting = new BackgroundWork(world.Time, _logger);
        Leader = new CurrentLeader(notes.Present.RaftId, world.ChannelTo, world.Time);
        _link = new LeaderLink(Leader, world.Time, world.Loggers.CreateLogger<LeaderLink>());
        Service = new ManagerService(
            new ManagerSelf(notes.Present.ManagerId, run), Store, _proposer, () => ManagerRules.After(() => Leader.LastOther),
            () => world.NewBytes(32), world.Time, world.Loggers.CreateLogger<ManagerService>(), _link, world.LoopScheduler,
            () => world.Errands.Create(Replica, Leadership!, world.Time, world.Loggers));
        Leadership = new Leadership(Service, world.Time, world.Loggers.CreateLogger<Leadership>());
    }

    public StateStore Store { get; } = new();

    /// <summary>Takes requests that change the state.</summary>
    public ManagerService Service { get; }

    public Leadership Leadership { get; }

    public CurrentLeader Leader { get; }

    /// <summary>The log. It is available from <see cref="TakePart"/> on.</summary>
    public IReplica Replica => _proposer.Replica;

    /// <summary>The services for nodes. They are available from <see cref="Serve"/> on.</summary>
    public NodeServices Nodes => _nodes ?? throw new InvalidOperationException("this member does not serve nodes yet");

    /// <summary>This manager as the state records it; null before it was added and after it was removed.</summary>
    public State.Manager? Self => Store.Read(state => state.Managers.GetValueOrDefault(_notes.Present.ManagerId));

    /// <summary>The leader's manager id; empty when no leader is known.</summary>
    public string LeaderManagerId => Leader.RaftId is var leader && leader != 0 ? Store.Read(state => state.Managers.Values.FirstOrDefault(manager => manager.RaftId == leader))?.Id ?? "" : "";

    /// <summary>The other managers of the cluster, as the state records them.</summary>
    public IReadOnlyList<SwarmPeer> Others => Store.Read(state =>
        state.Managers.Values.Where(manager => manager.IsMember && manager.Id != _notes.Present.ManagerId).Select(manager => new SwarmPeer(manager.RaftId, manager.Addr)).ToList());

    /// <summary>Whether the state records this run of skepd.</summary>
    public bool HasReported => Self?.Run == Service.Self.Run;

    /// <summary>Begins to lead or follow in the Raft group. The log must be open, and <see cref="Store"/> must hold what is in it.</summary>
    public void TakePart(IReplica replica)
    {
        ArgumentNullException.ThrowIfNull(replica);
        _proposer.Replica = replica;
        Leadership.Start(replica);
    }

    /// <summary>Begins to serve nodes, and reports this run of skepd to the cluster: the sessions of an earlier run are gone.</summary>
    public void Serve()
    {
        _nodes = new NodeServices(Service, Leader, _world);
        _reporting.Keep("reporting this manager's address and version to the leader", ReportAsync);
    }

    /// <summary>Says why a Raft message must be refused; null when it may be taken in.</summary>
    public string? RefusalOf(Wire.NodeIdentity sender, Message message)
    {
        var group = new RaftGroup(Replica.LeaderId, Replica.Term, Replica.Membership);
        return Store.Read(state => RaftSenders.Refusal(state, sender, message, group));
    }

    /// <summary>Completes when this manager has a vote and the state records this run of it, so that it can serve nodes.</summary>
    public async Task JoinedAsync(CancellationToken cancellation)
    {
        while (!(Replica.Membership.IsVoter(_notes.Present.RaftId) && Self is { IsVoter: true } self && self.Run == Service.Self.Run))
            await Task.Delay(TimeSpan.FromMilliseconds(20), _world.Time, cancellation);
    }

    /// <summary>Has the leader demote this manager, as <c>docker node demote</c> does. It keeps its vote until the group has let it go, see <see cref="Life.RoleWatch"/>.</summary>
    /// <exception cref="ControlException">The others cannot go on without this manager, or there is no leader.</exception>
    public async Task StepDownAsync(CancellationToken cancellation)
    {
        while (Self is { IsMember: true } self && Store.Read(state => state.Nodes.GetValueOrDefault(self.HostNodeId)) is { } node)
        {
            var spec = node.Spec.Clone();
            spec.DesiredRole = Wire.NodeRole.Worker;
            try
            {
                await Service.CallAsync<Wire.UpdateNodeResponse>(new Wire.UpdateNodeRequest { NodeId = node.Id, NodeVersion = node.Meta.Version, Spec = spec }, cancellation);
            }
            catch (ControlException e) when (e.Error == ControlError.OutOfSequence)
            {
                // Somebody has changed the node meanwhile.
                await Task.Delay(ReportRetry, _world.Time, cancellation);
            }
        }
    }

    /// <summary>Removes this manager from the cluster, and waits up to 2 s until its own log shows that it is out of the Raft group.</summary>
    public async Task LeaveAsync(CancellationToken cancellation)
    {
        await Service.SubmitAsync(new RemoveManager(_notes.Present.ManagerId), cancellation);
        // The removal may need this manager's own vote, so it must not stop at once. It may never hear that the removal was committed, so it does not wait for long.
        var began = _world.Time.GetTimestamp();
        while (Replica.Membership.IsVoter(_notes.Present.RaftId) && _world.Time.GetElapsedTime(began) < TimeSpan.FromSeconds(2))
            await Task.Delay(TimeSpan.FromMilliseconds(20), _world.Time, cancellation);
    }

    /// <summary>Ends everything that needs the log; the caller closes the log next. A leader first passes the leadership on, which saves the others an election.</summary>
    /// <param name="closePort">Closes the port for nodes and other managers. It is called after the nodes were sent away, and before the rest ends.</param>
    public async Task StopAsync(Func<ValueTask> closePort)
    {
        ArgumentNullException.ThrowIfNull(closePort);
        await _reporting.DisposeAsync();
        await Leadership.PassOnAsync(CancellationToken.None);
        _nodes?.EndStreams();
        await closePort();
        if (_nodes is not null)
            await _nodes.DisposeAsync();
        await Leadership.DisposeAsync();
        await _link.DisposeAsync();
    }

    /// <summary>The caller must have closed the log.</summary>
    public void Dispose()
    {
        Leader.Dispose();
        Store.Dispose();
    }

    private async Task ReportAsync(CancellationToken ending)
    {
        while (!ending.IsCancellationRequested)
        {
            var file = _notes.Present;
            try
            {
                if (Self is { } self && (self.Run != Service.Self.Run || self.KnownFormat != ClusterState.Format))
                    await Service.SubmitAsync(new ManagerReport(self.Id, file.NodeId, file.AdvertiseAddr, Service.Self.Run, ClusterState.Format), ending);
                else if (Self is not null)
                    return;
            }
            catch (ControlException e)
            {
                _logger.NotReported(e.Message);
            }
            // During an upgrade, a leader of the older version records the run but not the format. The report is repeated until a newer leader records both.
            await Pause.ForAsync(HasReported ? FormatReportInterval : ReportRetry, _world.Time, ending);
        }
    }
}
