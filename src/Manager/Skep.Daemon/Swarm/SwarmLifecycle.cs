using Grpc.Core;
using Skep.Daemon.Swarm.Stock;
using Skep.Dispatch.Logs;
using Skep.Leader;
using Skep.Manager.Life;
using Skep.Security.Keys;

namespace Skep.Daemon.Swarm;

/// <summary>
/// Does what the operator asks of this host: docker swarm init, join, leave and unlock, and the start of skepd. The engine beside skepd is always a worker, and
/// joins and leaves together with skepd. <see cref="HostLife"/> does what the cluster asks for.
/// </summary>
internal sealed class SwarmLifecycle : ISwarmLifecycle, IAsyncDisposable
{
    private const string Locked = "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm unlock\" to unlock it.";

    internal const string NotManager = "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run this command on a manager node or promote the current node to a manager.";

    private const string AlreadyInSwarm = "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and join another one.";

    /// <summary>Stock's time limit.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(20);

    /// <summary>How often the engine is asked for its part in a swarm while this host has none.</summary>
    private static readonly TimeSpan EngineInterval = TimeSpan.FromSeconds(5);

    /// <summary>How soon a cluster is taken up that was restored.</summary>
    private static readonly TimeSpan RestoreInterval = TimeSpan.FromSeconds(1);

    /// <summary>How long a host that leaves waits until the other managers have removed it.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long a manager that leaves waits until the others go on without it.</summary>
    private static readonly TimeSpan StepDownTimeout = TimeSpan.FromSeconds(20);

    private readonly string _dataDirectory;
    private readonly LocalEngine _engine;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ManagersClient _client;
    private readonly SkepdHost _host;
    private readonly HostLife _life;
    private readonly Stock.Exchange _exchange;
    private readonly EngineWatch _engineWatch;
    private volatile CancellationTokenSource _underWay = new(); // cancelled by a leave with --force, which does not wait for an init or a join
    private volatile SwarmStatus _engineStatus = SwarmStatus.Inactive;

    public SwarmLifecycle(string dataDirectory, LocalEngine engine, ManagerOptions options, TimeProvider time, ILoggerFactory loggers)
    {
        (_dataDirectory, _engine, _time) = (dataDirectory, engine, time);
        _logger = loggers.CreateLogger<SwarmLifecycle>();
        _engineWatch = new EngineWatch(time, _logger);
        _client = new ManagersClient(CertificateDirectory, time);
        _host = new SkepdHost(dataDirectory, engine, _client, options, time, loggers);
        _life = new HostLife(_host, time, loggers.CreateLogger<HostLife>());
        _exchange = new Stock.Exchange(dataDirectory, _host, _life, engine, time, loggers);
        Exchange = new ManagerExchange(this, _life, engine, _engineWatch, _exchange, time, _logger);
        _life.Changed += () => Changed?.Invoke();
        _host.LeaderChanged += () => Changed?.Invoke();
        _host.Failed += fault => Failed?.Invoke(fault);
    }

    /// <summary>Raised when the manager cannot go on (its disk failed). The daemon must end with this error.</summary>
    public event Action<Exception>? Failed;

    public event Action? Changed;

    public SwarmStatus Status
    {
        get
        {
            var (stage, notes) = (_life.Stage, _life.Notes);
            if (stage == HostStage.None || notes is null)
                return _engineStatus;
            var file = notes.Present;
            var (nodeId, address) = (file.NodeId, HostOf(file.AdvertiseAddr));
            var status = stage switch
            {
                HostStage.Member => new SwarmStatus(LocalNodeState.Active, nodeId, address, file.ManagerId, Running?.Member.LeaderManagerId ?? ""),
                HostStage.Standby => new SwarmStatus(LocalNodeState.Active, nodeId, address),
                HostStage.Locked => new SwarmStatus(LocalNodeState.Locked, NodeAddr: address),
                HostStage.Pending => new SwarmStatus(LocalNodeState.Pending, nodeId, address),
                _ => new SwarmStatus(LocalNodeState.Error, nodeId, address, Error: _life.Error),
            };
            return status with { IsManagedBySkepd = true };
        }
    }

    /// <summary>Exchanges this manager with the engine's own.</summary>
    public IManagerExchange Exchange { get; }

    public IManager? Manager => Running?.Manager;

    /// <summary>This manager's certificate; null while this host is no manager.</summary>
    public ManagerCertificate? Certificate => Running is null ? null : _host.Certificate;

    /// <summary>Reads the logs of the cluster's tasks; null while this host is no manager.</summary>
    public ILogReader? Logs => Running?.Logs;

    internal RunningManager? Running => (RunningManager?)_life.Member;

    private string CertificateDirectory => DataDirectory.CertificatesOf(_dataDirectory);

    /// <summary>Continues where the last run ended. Without a cluster it only follows the engine's part in a swarm.</summary>
    public async Task StartAsync(CancellationToken cancellation)
    {
        System.IO.Directory.CreateDirectory(_dataDirectory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        var found = SwarmFile.Read(_dataDirectory);
        await _exchange.ResumeAsync(hasData: found is not null).ConfigureAwait(false);
        if (found is not { } file)
        {
            FollowEngine();
            return;
        }
        await ContinueAsync(file).ConfigureAwait(false);
    }

    private async Task ContinueAsync(SwarmFile file)
    {
        await _life.BeginAsync(file).ConfigureAwait(false);
        try
        {
            await GoOnAsync(file, unlockKey: default).ConfigureAwait(false);
        }
        catch (ManagerLockedException)
        {
            await _life.LockAsync().ConfigureAwait(false);
            _logger.Locked();
        }
    }

    public Task<string> InitAsync(SwarmInit init, CancellationToken cancellation) => UnlessLeftAsync(token => InitCoreAsync(init, token), cancellation);

    public Task JoinAsync(SwarmJoin join, CancellationToken cancellation) => UnlessLeftAsync(token => JoinCoreAsync(join, token), cancellation);

    public async Task<IReadOnlyDictionary<ulong, ManagerProgress>> ProgressAsync(CancellationToken cancellation) =>
        Running is { } running ? await running.ProgressAsync(cancellation).ConfigureAwait(false) : new Dictionary<ulong, ManagerProgress>();

    public async Task LookAtEngineAsync(CancellationToken cancellation)
    {
        if (_life.Stage != HostStage.None || !_engine.Exists)
            return;
        try
        {
            await ReadEngineAsync(cancellation).ConfigureAwait(false);
        }
        catch (Api.ApiException)
        {
            // An engine that is down manages nothing. What is asked of it says so.
        }
    }

    public async Task LeaveAsync(bool force, CancellationToken cancellation)
    {
        if (force)
        {
            await _underWay.CancelAsync().ConfigureAwait(false);
            using var patience = new CancellationTokenSource(StepDownTimeout, _time);
            await _life.StepDownAsync(patience.Token).ConfigureAwait(false);
        }
        await _life.ChangeAsync(() => LeaveCoreAsync(force, cancellation), cancellation).ConfigureAwait(false);
    }

    public Task UnlockAsync(string unlockKey, CancellationToken cancellation) => _life.ChangeAsync(() => UnlockCoreAsync(unlockKey), cancellation);

    public Task<string> GetUnlockKeyAsync(CancellationToken cancellation)
    {
        var key = Manager?.Store.Read(state => state.Cluster) is { } cluster ? Wire.UnlockKey.Of(cluster) : default;
        return Task.FromResult(key.IsEmpty ? "" : Wire.UnlockKey.Format(key.Span));
    }

    public async ValueTask DisposeAsync()
    {
        await _engineWatch.DisposeAsync().ConfigureAwait(false);
        await _life.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<string> InitCoreAsync(SwarmInit init, CancellationToken cancellation)
    {
        if (init.ForceNewCluster && SwarmFile.Read(_dataDirectory) is { } present)
            return await GoOnAloneAsync(present, init, cancellation).ConfigureAwait(false);
        ThrowIfInSwarm();
        var listen = SwarmAddresses.Listen(init.ListenAddr);
        var advertise = SwarmAddresses.Advertise(init.AdvertiseAddr, listen);
        await _engine.ThrowIfInSwarmAsync(cancellation).ConfigureAwait(false);
        var file = new SwarmFile
        {
            ManagerId = ClusterFactory.NewId(),
            RaftId = DataDirectory.NewRaftId(),
            ListenAddr = listen.ToString(),
            AdvertiseAddr = advertise.ToString(),
            DataPathAddr = SwarmAddresses.DataPath(init.DataPathAddr),
        };
        await _engineWatch.EndAsync().ConfigureAwait(false);
        // An earlier init may have been killed half-way and left files.
        Forget();
        await _life.BeginAsync(file).ConfigureAwait(false);
        try
        {
            (var cluster, _host.Certificate) = NewCluster.Make(init, file, CertificateDirectory, _time.GetUtcNow());
            await _life.OpenAsync(ReplicaStart.NewGroup, cluster).ConfigureAwait(false);
            await JoinEngineAsync(init.Availability, cancellation).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // An incomplete cluster is not kept: the user and the engine begin again from nothing.
            await _engine.LeaveAnyAsync(_logger).ConfigureAwait(false);
            await _life.LeaveAsync().ConfigureAwait(false);
            Forget();
            if (StartFailure.IsExpected(e))
                throw new SwarmLifecycleException(LifecycleError.Failed, $"manager stopped: {StartFailure.Describe(e)}", e);
            throw;
        }
        KeepEngineJoined();
        return Status.NodeId;
    }

    /// <summary>Does <c>docker swarm init --force-new-cluster</c> on a manager: it continues without the others, with everything that its log holds.</summary>
    private async Task<string> GoOnAloneAsync(SwarmFile file, SwarmInit init, CancellationToken cancellation)
    {
        if (_life.Stage == HostStage.Locked)
            throw new SwarmLifecycleException(LifecycleError.Unavailable, Locked);
        if (file.Standby)
            throw new SwarmLifecycleException(LifecycleError.Unavailable, NotManager);
        var (listen, advertise) = SwarmAddresses.Change(file.ListenAddr, file.AdvertiseAddr, init.ListenAddr, init.AdvertiseAddr);
        if (_life.Stage == HostStage.None)
            _host.Certificate = ManagerCertificate.Load(CertificateDirectory, unlockKey: default);
        await _life.BeginAsync(file).ConfigureAwait(false);
        try
        {
            var next = await Task.Run(() => LoneCluster.Continue(_dataDirectory, file, listen, advertise, _host.Certificate.Keys, _logger), cancellation).ConfigureAwait(false);
            _logger.GoesOnAlone(next.RaftId, advertise);
            await _life.BeginAsync(next).ConfigureAwait(false);
            await _life.OpenAsync(ReplicaStart.Existing).ConfigureAwait(false);
            await Running!.ChangeSpecAsync(init.SpecOver, cancellation).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _logger.ForceNewClusterFailed(StartFailure.Describe(e));
            await ResumeAsync().ConfigureAwait(false);
            throw StartFailure.IsExpected(e) ? new SwarmLifecycleException(LifecycleError.Failed, StartFailure.Describe(e), e) : e;
        }
        return Status.NodeId;
    }

    internal static ReadOnlyMemory<byte> KeyFrom(string unlockKey)
    {
        try
        {
            return unlockKey.Length == 0 ? default(ReadOnlyMemory<byte>) : Wire.UnlockKey.Parse(unlockKey);
        }
        catch (FormatException e)
        {
            throw new SwarmLifecycleException(LifecycleError.InvalidParameter, e.Message, e);
        }
    }

    /// <summary>Tries to continue with what swarm.json says. If that fails, the operator reads why in the status and can try something else.</summary>
    internal async Task ResumeAsync()
    {
        if (Running is not null || SwarmFile.Read(_dataDirectory) is not { } file)
            return;
        try
        {
            await _life.BeginAsync(file).ConfigureAwait(false);
            await _life.OpenAsync(DataDirectory.StartOf(_dataDirectory, file)).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            await _life.FailAsync(StartFailure.Describe(e)).ConfigureAwait(false);
        }
    }

    /// <summary>Continues in the role that this host had.</summary>
    /// <exception cref="ManagerLockedException">The unlock key does not open the manager's keys.</exception>
    private async Task GoOnAsync(SwarmFile file, ReadOnlyMemory<byte> unlockKey)
    {
        _host.Certificate = ManagerCertificate.Load(CertificateDirectory, unlockKey);
        _host.DeleteLogsBut(file);
        if (file.Standby)
            await _life.StandByAsync().ConfigureAwait(false);
        else
            await _life.OpenAsync(DataDirectory.StartOf(_dataDirectory, file)).ConfigureAwait(false);
        if (!_engine.Exists && Running is not null && _life.Notes!.Present.NodeId.Length == 0)
            await JoinEngineAsync(Wire.NodeSpec.Types.Availability.Active, CancellationToken.None).ConfigureAwait(false);
        KeepEngineJoined();
    }

    private async Task<bool> UnlockCoreAsync(string unlockKey)
    {
        if (_life is not { Stage: HostStage.Locked, Notes.Present: var file })
            throw new SwarmLifecycleException(LifecycleError.Conflict, "swarm is not locked");
        await _life.BeginAsync(file).ConfigureAwait(false);
        try
        {
            await GoOnAsync(file, Wire.UnlockKey.Parse(unlockKey)).ConfigureAwait(false);
            return true;
        }
        catch (Exception e)
        {
            await _life.LockAsync().ConfigureAwait(false);
            if (e is FormatException)
                throw new SwarmLifecycleException(LifecycleError.InvalidParameter, e.Message, e);
            if (e is ManagerLockedException)
                throw new SwarmLifecycleException(LifecycleError.Unauthorized, "swarm could not be unlocked: invalid key provided", e);
            if (!StartFailure.IsExpected(e))
                throw;
            _logger.UnlockedAndNotStarted(StartFailure.Describe(e));
            throw new SwarmLifecycleException(LifecycleError.Failed, $"swarm component could not be started: {StartFailure.Describe(e)}", e);
        }
    }

    /// <summary>Lets the engine join. Without an engine, this host becomes a node that runs nothing.</summary>
    private async Task JoinEngineAsync(Wire.NodeSpec.Types.Availability availability, CancellationToken cancellation)
    {
        var (manager, file) = (Running!.Member.Service, _life.Notes!.Present);
        var nodeId = file.ManagerId;
        if (_engine.Exists)
        {
            var token = manager.Store.Read(state => state.Cluster!.RootCa.JoinTokens.Worker);
            var joined = await _engine.JoinAsync(new EngineJoin(token, [SwarmAddresses.FromWithin(file.ListenAddr, file.AdvertiseAddr)], HostOf(file.AdvertiseAddr), file.DataPathAddr, availability.ToString().ToLowerInvariant()), cancellation).ConfigureAwait(false);
            nodeId = joined.NodeId;
        }
        else
        {
            await manager.SubmitAsync(new HostWithoutEngine(nodeId, Environment.MachineName, HostOf(file.AdvertiseAddr)), cancellation).ConfigureAwait(false);
        }
        await BecomeNodeAsync(nodeId, cancellation).ConfigureAwait(false);
    }

    internal async Task BecomeNodeAsync(string nodeId, CancellationToken cancellation)
    {
        var notes = _life.Notes!;
        await Running!.Member.Service.SubmitAsync(new ManagerReport(notes.Present.ManagerId, nodeId, notes.Present.AdvertiseAddr, Run: "", Format: 0), cancellation).ConfigureAwait(false);
        notes.Change(file => file with { NodeId = nodeId });
        _life.Tell();
        _logger.IsNode(nodeId);
    }

    private async Task<bool> JoinCoreAsync(SwarmJoin join, CancellationToken cancellation)
    {
        ThrowIfInSwarm();
        var listen = SwarmAddresses.Listen(join.ListenAddr);
        var advertise = join.AdvertiseAddr.Length == 0
            ? new System.Net.IPEndPoint(SwarmAddresses.Toward(join.RemoteAddrs[0]), listen.Port)
            : SwarmAddresses.Advertise(join.AdvertiseAddr, listen);
        // An engine that is a worker of this cluster stays one, with its containers. This skepd then stands beside it.
        var worker = await _engine.WorkerOfAsync(join.RemoteAddrs, cancellation).ConfigureAwait(false);
        await _engineWatch.EndAsync().ConfigureAwait(false);
        Forget();
        if (await _client.JoinAsync(join, advertise.ToString(), JoinTimeout, cancellation).ConfigureAwait(false) is not { } joined)
        {
            // Stock managers and join tokens with limits admit only engines.
            await _engine.JoinAsWorkerAsync(join, cancellation).ConfigureAwait(false);
            await ReadEngineAsync(cancellation).ConfigureAwait(false);
            return true;
        }
        var file = new SwarmFile
        {
            ManagerId = joined.Reply.ManagerId,
            RaftId = joined.Reply.RaftId,
            ListenAddr = listen.ToString(),
            AdvertiseAddr = advertise.ToString(),
            DataPathAddr = SwarmAddresses.DataPath(join.DataPathAddr),
            Standby = joined.Reply.RaftId == 0,
            Joining = joined.Reply.RaftId != 0,
            Peers = [.. joined.Reply.Peers.Select(peer => new SwarmPeer(peer.RaftId, peer.Addr))],
        };
        _host.Certificate = joined.Certificate;
        _host.Write(file);
        await _life.BeginAsync(file).ConfigureAwait(false);
        try
        {
            if (file.Standby)
                await JoinAsStandbyAsync(join, worker, cancellation).ConfigureAwait(false);
            else
                await JoinAsManagerAsync(join, worker, cancellation).ConfigureAwait(false);
        }
        catch
        {
            await LeaveClusterAsync(keepsEngine: worker is not null).ConfigureAwait(false);
            throw;
        }
        KeepEngineJoined();
        return true;
    }

    private async Task JoinAsManagerAsync(SwarmJoin join, EngineSwarm? worker, CancellationToken cancellation)
    {
        await _life.OpenAsync(ReplicaStart.Join).ConfigureAwait(false);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(JoinTimeout);
        try
        {
            await Running!.Member.JoinedAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new SwarmLifecycleException(LifecycleError.Unavailable,
                $"the other managers did not accept this one within {JoinTimeout.TotalSeconds} s. Check that they can "
                + $"reach {_life.Notes!.Present.AdvertiseAddr}");
        }
        if (worker is null)
            await JoinEngineAsync(join.Availability, cancellation).ConfigureAwait(false);
        else
            await BecomeNodeAsync(worker.NodeId, cancellation).ConfigureAwait(false);
    }

    private async Task JoinAsStandbyAsync(SwarmJoin join, EngineSwarm? worker, CancellationToken cancellation)
    {
        await _life.StandByAsync().ConfigureAwait(false);
        var engine = worker ?? await _engine.JoinAsWorkerAsync(join, cancellation).ConfigureAwait(false);
        await _host.ProveHostAsync(_life.Notes!.Change(file => file with { NodeId = engine.NodeId }), cancellation).ConfigureAwait(false);
        _life.Tell();
        _logger.IsStandbyNode(engine.NodeId);
    }

    private async Task<bool> LeaveCoreAsync(bool force, CancellationToken cancellation)
    {
        await _engineWatch.EndAsync().ConfigureAwait(false);
        try
        {
            if (_life.Stage == HostStage.None && SwarmFile.Read(_dataDirectory) is null)
            {
                // The engine may still be in a swarm, after an init or a leave that failed half-way.
                if (!_engine.Exists || await _engine.AskAsync(cancellation).ConfigureAwait(false) is { IsInactive: true })
                    throw new SwarmLifecycleException(LifecycleError.Unavailable, "This node is not part of a swarm");
                await _engine.LeaveAsync(force, cancellation).ConfigureAwait(false);
                await ReadEngineAsync(cancellation).ConfigureAwait(false);
                return true;
            }
            await LeaveClusterAsync().ConfigureAwait(false);
            _logger.HasLeft();
            return true;
        }
        finally
        {
            FollowEngine();
        }
    }

    /// <param name="keepsEngine">Whether the engine stays a node: it was one before this skepd came.</param>
    internal async Task LeaveClusterAsync(bool keepsEngine = false)
    {
        if (!keepsEngine)
            await _engine.LeaveAnyAsync(_logger).ConfigureAwait(false);
        await LetGoAsync().ConfigureAwait(false);
        await _life.LeaveAsync().ConfigureAwait(false);
        Forget();
    }

    /// <summary>Tells the other managers that this host leaves, so that their quorum does not count on it. If that fails, a warning says what to do.</summary>
    private async Task LetGoAsync()
    {
        using var timeout = new CancellationTokenSource(LeaveTimeout, _time);
        try
        {
            if (_life.Stage == HostStage.Standby)
                await _host.LeaveAsync(_life.Notes!.Present, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
            else if (Running is { Member: { Others.Count: > 0 } member })
                await member.LeaveAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RpcException or ControlException or OperationCanceledException)
        {
            _logger.OthersNotTold(e.Message);
        }
    }

    /// <summary>
    /// Lets the engine join after a start, if it has lost its part in the cluster (its data was wiped) or was not up yet.
    /// Otherwise this manager becomes the node that its engine is, as after a restore of either one's data.
    /// </summary>
    private Task KeepEngineJoinedAsync(CancellationToken closing) => _engine.UntilItAnswersAsync(async () =>
    {
        // The first report of this run names the former node, and must not arrive last.
        while (Running is { Member.HasReported: false })
            await Task.Delay(TimeSpan.FromMilliseconds(100), _time, closing).ConfigureAwait(false);
        var engine = await _engine.AskAsync(closing).ConfigureAwait(false);
        if (Running is not { } running)
            return;
        var own = _life.Notes!.Present.NodeId;
        if (engine.IsInactive)
            await JoinEngineAsync(Wire.NodeSpec.Types.Availability.Active, closing).ConfigureAwait(false);
        else if (own != engine.NodeId && running.Member.Store.Read(state => state.Nodes.ContainsKey(engine.NodeId)))
            await BecomeNodeAsync(engine.NodeId, closing).ConfigureAwait(false);
        else if (own.Length == 0)
            _logger.EngineElsewhere(engine.State);
    }, _time, _logger, closing);

    internal void KeepEngineJoined() => _engineWatch.Begin("the engine's part in the cluster", KeepEngineJoinedAsync);

    /// <summary>Begins what a host does that is in no cluster, if this one is in none.</summary>
    internal void FollowEngine()
    {
        if (_life.Stage == HostStage.None && _engineWatch.HasEnded)
            _engineWatch.Begin("the watch over the engine", FollowEngineAsync);
    }

    /// <summary>
    /// What a host without a cluster does: it shows the engine's part in a swarm, which may join, leave, or get another role without skepd. And it takes up a cluster that
    /// is restored into its data directory.
    /// </summary>
    private async Task FollowEngineAsync(CancellationToken closing)
    {
        var asked = _time.GetTimestamp();
        for (var isFirst = true; !closing.IsCancellationRequested; isFirst = false)
        {
            if (SwarmFile.Read(_dataDirectory) is not null)
            {
                await _life.ChangeAsync(TakeUpAsync, closing).ConfigureAwait(false);
                return;
            }
            if (isFirst || _time.GetElapsedTime(asked) > EngineInterval)
            {
                await LookAtEngineAsync(closing).ConfigureAwait(false);
                asked = _time.GetTimestamp();
            }
            await Pause.ForAsync(RestoreInterval, _time, closing).ConfigureAwait(false);
        }
    }

    private async Task<bool> TakeUpAsync()
    {
        if (_life.Stage != HostStage.None || SwarmFile.Read(_dataDirectory) is not { } file)
            return false;
        _logger.TakesUp(_dataDirectory);
        try
        {
            await ContinueAsync(file).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            await _life.FailAsync(StartFailure.Describe(e)).ConfigureAwait(false);
            if (!StartFailure.IsExpected(e))
                throw;
        }
        return true;
    }

    internal async Task ReadEngineAsync(CancellationToken cancellation)
    {
        var status = (await _engine.AskAsync(cancellation).ConfigureAwait(false)).Status;
        if (status == _engineStatus)
            return;
        _engineStatus = status;
        Changed?.Invoke();
    }

    internal void ThrowIfInSwarm()
    {
        if (_life.Stage != HostStage.None || SwarmFile.Read(_dataDirectory) is not null)
            throw new SwarmLifecycleException(LifecycleError.Unavailable, AlreadyInSwarm);
    }

    internal void Forget()
    {
        _engineStatus = SwarmStatus.Inactive;
        // swarm.json goes first: without it, the other files are no cluster.
        System.IO.File.Delete(SwarmFile.PathIn(_dataDirectory));
        _host.DeleteLogsBut(null);
        if (System.IO.Directory.Exists(CertificateDirectory))
            System.IO.Directory.Delete(CertificateDirectory, recursive: true);
    }

    private Task<T> UnlessLeftAsync<T>(Func<CancellationToken, Task<T>> action, CancellationToken cancellation) => _life.ChangeAsync(async () =>
    {
        _underWay = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            return await action(_underWay.Token).ConfigureAwait(false);
        }
        finally
        {
            FollowEngine();
        }
    }, cancellation);

    private static string HostOf(string address) => System.Net.IPEndPoint.Parse(address).Address.ToString();
}
