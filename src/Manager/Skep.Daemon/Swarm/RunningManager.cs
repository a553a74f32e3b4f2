using System.Security.Cryptography;
using Skep.Daemon.Swarm.Stock;
using Skep.Dispatch.Logs;
using Skep.Log.Transport;
using Skep.Leader;
using Skep.Manager;
using Skep.Manager.Life;
using Skep.Rpc;

namespace Skep.Daemon.Swarm;

/// <summary>A manager as it runs in skepd: a <see cref="ClusterMember"/> with its log on the disk, its keys, and the cluster port.</summary>
internal sealed class RunningManager : IOpenMember
{
    private readonly SwarmNotes _notes;
    private readonly ManagerCertificate _certificate;
    private readonly ManagerOptions _options;
    private readonly TimeProvider _time;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _logger;
    private readonly OwnThread _loopThread = new("skep-loop");
    private readonly BackgroundWork _work;
    private readonly LogKeys _keys;
    private readonly GrpcTransport _transport;
    private Replica? _replica;
    private IDisposable? _settings;
    private RootChange? _rootChange;
    private ClusterServer? _server;

    private RunningManager(SwarmNotes notes, ManagerCertificate certificate, ManagerOptions options, TimeProvider time, ILoggerFactory loggers)
    {
        (_notes, _certificate, _options, _time, _loggers) = (notes, certificate, options, time, loggers);
        _logger = loggers.CreateLogger<RunningManager>();
        _work = new BackgroundWork(time, _logger);
        _keys = new LogKeys(certificate.Keys, loggers.CreateLogger<LogKeys>());
        Member = new ClusterMember(notes, ClusterFactory.NewId(), new MemberWorld
        {
            Time = time,
            Loggers = loggers,
            NewBytes = RandomNumberGenerator.GetBytes,
            ChannelTo = raftId => Peers!.ChannelOf(raftId),
            LoopScheduler = _loopThread,
            HasTimeToSpare = new IdleTime().WasThere,
            IsBehind = () => _server?.IsBehind == true,
            Dispatch = options.Dispatch,
            Errands = options.Errands,
        });
        Peers = new ManagerPeers(notes.Present, Member.Store, certificate, new ClusterTrust(certificate, time));
        _transport = new GrpcTransport(Peers.ChannelOf, time, loggers.CreateLogger<GrpcTransport>());
        Manager = Member.Service;
        Member.Store.SubscriberFailed += fault => _logger.ListenerFailed(fault, fault.Message);
    }

    public ClusterMember Member { get; }

    /// <summary>The manager as the API uses it.</summary>
    public IManager Manager { get; private set; }

    public ManagerPeers Peers { get; }

    /// <summary>Ends the stock manager whose place this one takes; null if there is none.</summary>
    public RaftGuest? Guest { get; set; }

    /// <summary>Reads the logs of tasks; null until the cluster port is open.</summary>
    public ILogReader? Logs => _server?.Logs;

    /// <summary>Opens the log. If this manager is alone in its group, it leads when this returns.</summary>
    /// <param name="start">Whether the log exists, a new group begins, or this manager joins one.</param>
    /// <param name="options">How it works.</param>
    /// <param name="onFailed">Called when the log or the loop cannot go on (disk full, failing disk, a bug). The daemon must then end.</param>
    public static async Task<RunningManager> OpenAsync(
        SwarmNotes notes, string directory, ReplicaStart start, ManagerCertificate certificate, ManagerOptions options, Action<Exception> onFailed, Action onLeaderChanged, TimeProvider time, ILoggerFactory loggers)
    {
        var manager = new RunningManager(notes, certificate, options, time, loggers);
        try
        {
            await manager.OpenLogAsync(directory, start, onFailed, onLeaderChanged).ConfigureAwait(false);
            return manager;
        }
        catch
        {
            await manager.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public async Task OpenPortAsync()
    {
        if (Guest is not null)
            await Guest.SendAwayAsync().ConfigureAwait(false);
        _rootChange = new RootChange(_certificate, _time, _loggers.CreateLogger<RootChange>());
        Manager = new RootPreparation(Member.Service, _rootChange);
        _server = new ClusterServer(_notes.Present, Member, Peers, _replica!, _certificate, _options.Dispatch, _options.Requests, _time, _loggers);
        _options.Requests?.Sources = () => Peers.Others.Select(peer => ManagerHistoryService.SourceAt(peer.Channel));
        _server.Start();
        _logger.ClusterPortOpen(_notes.Present.ListenAddr);
    }

    /// <summary>See <see cref="ISwarmLifecycle.ProgressAsync"/>.</summary>
    public async Task<IReadOnlyDictionary<ulong, ManagerProgress>> ProgressAsync(CancellationToken cancellation)
    {
        try
        {
            var status = await _replica!.StatusAsync(cancellation).ConfigureAwait(false);
            return status.Peers.Count > 0
                ? status.Peers.ToDictionary(peer => peer.Id, peer => new ManagerProgress(peer.Match, _replica.RoundTripTo(peer.Id)))
                : new() { [status.Id] = new(status.LastIndex, null) };
        }
        catch (LogUnavailableException)
        {
            // The manager ends at this moment.
            return new Dictionary<ulong, ManagerProgress>();
        }
    }

    /// <summary>Changes the cluster's settings, after <c>docker swarm init --force-new-cluster</c> with other options.</summary>
    public async Task ChangeSpecAsync(Func<Wire.ClusterSpec, Wire.ClusterSpec> change, CancellationToken cancellation)
    {
        var cluster = Member.Store.Read(state => state.Cluster!);
        var spec = change(cluster.Spec);
        if (!spec.Equals(cluster.Spec))
            await Manager.CallAsync<Wire.UpdateClusterResponse>(new Wire.UpdateClusterRequest { ClusterId = cluster.Id, ClusterVersion = cluster.Meta.Version, Spec = spec }, cancellation).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _settings?.Dispose();
        _options.Requests?.Sources = () => [];
        await Member.StopAsync(async () =>
        {
            if (_server is not null)
                await _server.DisposeAsync().ConfigureAwait(false);
        }).ConfigureAwait(false);
        _rootChange?.Dispose();
        await _keys.DisposeAsync().ConfigureAwait(false);
        if (_replica is not null)
            await _replica.DisposeAsync().ConfigureAwait(false);
        await _work.DisposeAsync().ConfigureAwait(false);
        await _keys.ForgottenAsync().ConfigureAwait(false);
        await _transport.DisposeAsync().ConfigureAwait(false);
        Peers.Dispose();
        Member.Dispose();
        _loopThread.Dispose();
    }

    private async Task OpenLogAsync(string directory, ReplicaStart start, Action<Exception> onFailed, Action onLeaderChanged)
    {
        var self = _notes.Present.RaftId;
        var options = new ReplicaOptions
        {
            Directory = directory,
            NodeId = self,
            Start = start,
            LeadershipChanged = Member.Leadership.OnChanged,
            LeaderChanged = raftId =>
            {
                Member.Leader.OnChanged(raftId);
                onLeaderChanged();
            },
            MembershipChanged = (_, membership) => _work.Start("closing the connections to former managers", _ => _transport.KeepOnlyAsync(membership)),
            Cipher = _keys.Cipher,
            OlderCiphers = _keys.OlderCiphers,
            OlderCiphersUnused = _keys.OlderUnused,
        };
        var replica = _replica = await Replica.OpenAsync(options, new SwarmStateMachine(Member.Store), _time, _transport, _logger).ConfigureAwait(false);
        Member.Service.Failed += onFailed;
        _work.Start("running the Raft log", _ => replica.Stopped, onFailed);
        _settings = Member.Store.Subscribe(OnChanges, () => Configure(Member.Store.Read(state => state.Cluster)));
        Configure(Member.Store.Read(state => state.Cluster));
        _transport.Attach(replica);
        Member.TakePart(replica);
        _keys.Follow(Member.Store, replica, _time, _loggers);
        if (replica.Membership is { Voters: [var only], Learners.Count: 0 } && only == self)
            await Member.Leadership.Led.ConfigureAwait(false);
    }

    private void OnChanges(IReadOnlyList<Change> changes)
    {
        foreach (var change in changes.OfType<ClusterChange>())
            Configure(change.New);
    }

    /// <summary>Applies <c>docker swarm update --snapshot-interval</c> and <c>--max-snapshots</c> to the log.</summary>
    private void Configure(Wire.Cluster? cluster)
    {
        if (cluster?.Spec.Raft is { SnapshotInterval: > 0 } raft)
            _work.Start("applying new Raft snapshot settings", _ => _replica!.ConfigureAsync(
                raft.SnapshotInterval, (int)Math.Min(raft.KeepOldSnapshots, 100), raft.LogEntriesForSlowFollowers));
    }
}
