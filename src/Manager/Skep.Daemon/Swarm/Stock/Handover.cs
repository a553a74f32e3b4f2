using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Client;
using Skep.Rpc.Server;
using Skep.Security.Managers;
using Skep.Stock;
using Skep.Wire;
using Skep.Wire.StockGroup;
using Peer = Skep.Wire.Peer;
using StockRaft = Skep.Wire.StockGroup.Raft;
using Task = System.Threading.Tasks.Task;

namespace Skep.Daemon.Swarm.Stock;

/// <summary>
/// Promotes the engine on this host as stock managers do: it is offered the role, gets its certificate, and joins what looks like a group of managers. From there it gets the
/// whole cluster, and the lead. The engine's part in the swarm goes on meanwhile. Other engines are turned away and come back later.
/// </summary>
internal sealed class Handover : IAsyncDisposable
{
    private const int MaxMessageBytes = 16 << 20;

    /// <summary>SwarmKit takes messages of 4 MB.</summary>
    private const int PartBytes = 3 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(300);

    /// <summary>The cluster port. It is freed when the engine is about to open it.</summary>
    private readonly RpcServer _port;

    /// <summary>Where the engine's manager finds the group.</summary>
    private readonly RpcServer _group;

    private readonly Members _members;
    private readonly Replies _replies = new();
    private readonly string _within;
    private readonly ManagerCertificate _certificate;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    /// <param name="port">The cluster port.</param>
    /// <param name="address">The host:port at which others reach the manager.</param>
    /// <param name="within">The host:port at which this host does.</param>
    /// <param name="certificate">skepd's, by which the engine knows a manager.</param>
    /// <param name="node">The engine's node.</param>
    public Handover(IPEndPoint port, string address, string within, ManagerCertificate certificate, Cluster cluster, Node node, TimeProvider time, ILoggerFactory loggers)
    {
        (_certificate, _time, _within) = (certificate, time, within);
        _logger = loggers.CreateLogger<Handover>();
        var door = new ClusterPort(certificate, new ClusterTrust(certificate, time), _ => false, new RefusalLog(time, loggers.CreateLogger<RefusalLog>()), loggers.CreateLogger<ClusterPort>());
        _members = new Members(certificate.Identity.NodeId, node.Id, address);
        var sessions = new Sessions(cluster, node, _members);
        // The engine may call at either address.
        var methods = new MethodTable()
            .Add(binder => Dispatcher.BindService(binder, sessions), MaxMessageBytes)
            .Add(binder => NodeCA.BindService(binder, new Certificates(cluster, node.Id, time)), MaxMessageBytes)
            .Add(binder => CA.BindService(binder, new UnlockKeys(cluster, () => _port!.StopListening())), MaxMessageBytes)
            .Add(binder => RaftMembership.BindService(binder, _members), MaxMessageBytes)
            .Add(binder => StockRaft.BindService(binder, _replies), MaxMessageBytes);
        RpcServer ServerAt(IPEndPoint at) =>
            new(at, door.AdmitAsync, methods, call => Authorize(call, node.Id), time, loggers.CreateLogger<RpcServer>());

        _group = ServerAt(new IPEndPoint(IPEndPoint.Parse(within).Address, 0));
        _group.Start();
        _members.Within = _group.EndPoint.ToString();
        _port = ServerAt(port);
    }

    /// <summary>Gives the engine's manager the cluster and the lead, as soon as it has joined.</summary>
    /// <param name="engine">Says when it manages.</param>
    /// <exception cref="IOException">It does not become a manager. It is a worker again then.</exception>
    public async Task RunAsync(State.StateStore store, LocalEngine engine)
    {
        try
        {
            await using var redirect = await RedirectAsync(engine).ConfigureAwait(false);
            _port.Start();
            await PromoteAsync(store, engine, redirect).ConfigureAwait(false);
        }
        catch when (_members.RaftId is not null)
        {
            _replies.SendAway = true;
            await RaftGuest.UntilFreeAsync(_within, _time).ConfigureAwait(false);
            throw;
        }
    }

    /// <returns>Null if that is not possible. An engine that has restarted since it joined does not need it.</returns>
    private async Task<JoinRedirect?> RedirectAsync(LocalEngine engine)
    {
        var directory = await engine.SwarmDirectoryAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            return await JoinRedirect.StartAsync(_members.Within, directory).ConfigureAwait(false);
        }
        catch (CommandException e)
        {
            _logger.JoinNotRedirected(e.Message);
            return null;
        }
    }

    private async Task PromoteAsync(State.StateStore store, LocalEngine engine, JoinRedirect? redirect)
    {
        GroupSnapshot? snapshot = null;
        for (var start = _time.GetTimestamp(); ; await Task.Delay(Interval, _time).ConfigureAwait(false))
        {
            if (await engine.AskAsync(CancellationToken.None).ConfigureAwait(false) is { IsManager: true, IsAtWork: true, Error: "" })
                return;
            if (_time.GetElapsedTime(start) > Patience)
                throw new IOException($"the engine did not become a manager within {Patience.TotalSeconds} s"
                    + (redirect is null ? ". Install iptables or restart Docker, and try again" : ""));
            if (_members.RaftId is not { } raftId)
                continue;
            // The rule may cover the engine's own port, to which the snapshot goes.
            if (redirect is not null)
                await redirect.DisposeAsync().ConfigureAwait(false);
            snapshot ??= store.Read(state => new GroupSnapshot
            {
                Data = ByteString.CopyFrom(ManagerContent.Of(state, raftId, _members.NodeId, _members.Address)),
                // Stock counts an object's versions by its log, so they go on from here. A service may be one ahead.
                Metadata = new GroupSnapshotMetadata
                {
                    Index = state.Version + 1,
                    Term = Members.Term,
                    State = new GroupState { Voters = { raftId } },
                },
            });
            try
            {
                // A manager that is not ready yet drops messages, and one that has them already does nothing.
                using var channel = ManagerChannel.Open(_members.Address, _certificate, new ClusterTrust(_certificate, _time));
                await SendAsync(new StockRaft.RaftClient(channel), snapshot, raftId).ConfigureAwait(false);
            }
            catch (RpcException)
            {
                // It still starts.
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _port.DisposeAsync().ConfigureAwait(false);
        await _group.DisposeAsync().ConfigureAwait(false);
    }

    private static async Task SendAsync(StockRaft.RaftClient manager, GroupSnapshot snapshot, ulong raftId)
    {
        RaftMessage Message(RaftMessage.Types.Kind kind) => new() { Type = kind, To = raftId, From = Members.FormerRaftId, Term = Members.Term };
        using (var call = manager.StreamRaftMessage())
        {
            for (var at = 0; at == 0 || at < snapshot.Data.Length; at += PartBytes)
            {
                var message = Message(RaftMessage.Types.Kind.Snapshot);
                message.Snapshot = new GroupSnapshot { Metadata = snapshot.Metadata, Data = UnsafeByteOperations.UnsafeWrap(snapshot.Data.Memory.Slice(at, Math.Min(PartBytes, snapshot.Data.Length - at))) };
                await call.RequestStream.WriteAsync(new ProcessRaftMessageRequest { Message = message }).ConfigureAwait(false);
            }
            await call.RequestStream.CompleteAsync().ConfigureAwait(false);
            await call.ResponseAsync.ConfigureAwait(false);
        }
        await manager.ProcessRaftMessageAsync(new ProcessRaftMessageRequest { Message = Message(RaftMessage.Types.Kind.TimeoutNow) }).ConfigureAwait(false);
    }

    /// <summary>Only the engine itself gets a manager's certificate here, and no other worker that happens to run on this host.</summary>
    private static ValueTask Authorize(ServerCall call, string nodeId) => call.Connection is { ReachedFromWithin: not null } caller && caller.NodeId == nodeId
        ? ValueTask.CompletedTask
        : throw new RpcException(new Status(StatusCode.Unavailable, "the manager is being migrated"));

    private sealed class Sessions(Cluster cluster, Node node, Members members) : Dispatcher.DispatcherBase
    {
        private static readonly TimeSpan Beat = TimeSpan.FromSeconds(5);

        public override async Task Session(SessionRequest request, IServerStreamWriter<SessionMessage> responseStream, ServerCallContext context)
        {
            var offered = node.Clone();
            offered.Role = offered.Spec.DesiredRole = NodeRole.Manager;
            var message = new SessionMessage { SessionId = node.Id, Node = offered, RootCA = cluster.RootCa.CaCert };
            // A new manager joins the others, and does not count itself. If nothing comes of it, the engine finds skepd where it was.
            foreach (var member in members.All)
                message.Managers.Add(new WeightedPeer { Peer = new Peer { NodeId = member.NodeId, Addr = member.Addr }, Weight = 1 });
            message.NetworkBootstrapKeys.Add(cluster.NetworkBootstrapKeys);
            await responseStream.WriteAsync(message).ConfigureAwait(false);
            await Task.Delay(Timeout.Infinite, context.CancellationToken).ConfigureAwait(false);
        }

        /// <summary>Sends nothing, so the engine goes on with the tasks that it has.</summary>
        public override Task Assignments(AssignmentsRequest request, IServerStreamWriter<AssignmentsMessage> responseStream, ServerCallContext context) => Task.Delay(Timeout.Infinite, context.CancellationToken);

        public override Task<HeartbeatResponse> Heartbeat(HeartbeatRequest request, ServerCallContext context) => Task.FromResult(new HeartbeatResponse { Period = Duration.FromTimeSpan(Beat) });

        /// <summary>Forgets the statuses: the engine reports all of them again to the next manager.</summary>
        public override Task<UpdateTaskStatusResponse> UpdateTaskStatus(UpdateTaskStatusRequest request, ServerCallContext context) => Task.FromResult(new UpdateTaskStatusResponse());
    }

    /// <summary>An engine asks for the unlock key just before it stores its certificate as a manager. Then it opens the port.</summary>
    private sealed class UnlockKeys(Cluster cluster, Action freePort) : CA.CABase
    {
        public override Task<GetUnlockKeyResponse> GetUnlockKey(GetUnlockKeyRequest request, ServerCallContext context)
        {
            freePort();
            return Task.FromResult(new GetUnlockKeyResponse { UnlockKey = ByteString.CopyFrom(UnlockKey.Of(cluster).Span), Version = cluster.Meta.Version });
        }
    }

    private sealed class Certificates(Cluster cluster, string nodeId, TimeProvider time) : NodeCA.NodeCABase
    {
        private Certificate? _issued;

        public override Task<IssueNodeCertificateResponse> IssueNodeCertificate(IssueNodeCertificateRequest request, ServerCallContext context)
        {
            using var root = RootCertificateAuthority.Load(cluster.RootCa.CaCert, cluster.RootCa.CaKey);
            _issued = new Certificate
            {
                Role = NodeRole.Manager,
                Csr = request.Csr,
                Cn = nodeId,
                Status = new IssuanceStatus { State = IssuanceStatus.Types.State.Issued },
                Certificate_ = root.Sign(SigningRequest.Parse(request.Csr.Span).PublicKey, new NodeIdentity(nodeId, NodeRole.Manager, cluster.Id), ClusterFactory.NodeCertificateLifetime(cluster.Spec), time.GetUtcNow()),
            };
            return Task.FromResult(new IssueNodeCertificateResponse { NodeId = nodeId, NodeMembership = NodeSpec.Types.Membership.Accepted });
        }

        public override Task<NodeCertificateStatusResponse> NodeCertificateStatus(NodeCertificateStatusRequest request, ServerCallContext context) =>
            Task.FromResult(new NodeCertificateStatusResponse { Status = _issued?.Status ?? new IssuanceStatus(), Certificate = _issued });
    }

    /// <summary>A group of one, the former manager, which takes in the engine's.</summary>
    private sealed class Members(string formerNodeId, string nodeId, string address) : RaftMembership.RaftMembershipBase
    {
        public const ulong FormerRaftId = 1;
        public const ulong Term = 1;

        private long _raftId;

        public string NodeId => nodeId;

        public string Address => address;

        /// <summary>Where the former manager is.</summary>
        public string Within { get; set; } = "";

        /// <summary>The member that has joined; null until then.</summary>
        public ulong? RaftId => Interlocked.Read(ref _raftId) is var id && id != 0 ? (ulong)id : null;

        public IEnumerable<GroupMember> All => [new() { RaftId = FormerRaftId, NodeId = formerNodeId, Addr = Within }, new() { RaftId = RaftId ?? 0, NodeId = nodeId, Addr = address }];

        public override Task<JoinGroupResponse> Join(JoinGroupRequest request, ServerCallContext context)
        {
            Interlocked.CompareExchange(ref _raftId, Random.Shared.NextInt64((long)FormerRaftId + 1, long.MaxValue), 0);
            return Task.FromResult(new JoinGroupResponse { RaftId = RaftId!.Value, Members = { All } });
        }
    }

    /// <summary>What the engine's manager sends to the former one needs no attention, unless it must end: see <see cref="RaftGuest"/>.</summary>
    private sealed class Replies : StockRaft.RaftBase
    {
        public bool SendAway { get; set; }

        public override Task<ProcessRaftMessageResponse> ProcessRaftMessage(ProcessRaftMessageRequest request, ServerCallContext context) =>
            SendAway ? throw new RpcException(RaftGuest.Removed) : Task.FromResult(new ProcessRaftMessageResponse());
    }
}
