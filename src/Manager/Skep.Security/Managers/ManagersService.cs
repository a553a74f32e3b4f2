using System.Buffers.Binary;
using System.Net;
using Skep.Leader.Certificates;
using Skep.Leader.Trust;
using Skep.Rpc.Server;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Security.Managers;

/// <summary>The service by which other skepds join the cluster, renew their certificates and learn their role.</summary>
public sealed class ManagersService(
    IManager manager, Func<ulong, bool> isRaftMember, CertificateSigner signer, TimeProvider time, RefusalLog refusals, ILogger<ManagersService> logger) : Managers.ManagersBase
{
    /// <summary>The service polls, because the removal from the Raft group after a demotion does not change the state.</summary>
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(500);

    public override async Task<JoinReply> Join(JoinRequest request, ServerCallContext context)
    {
        var cluster = await manager.PresentClusterAsync(context.CancellationToken).ConfigureAwait(false);
        // Both tokens are always compared, so that the duration does not tell which one was nearly right.
        var isManager = JoinToken.AreSame(cluster.RootCa.JoinTokens.Manager, request.Token);
        var isWorker = JoinToken.AreSame(cluster.RootCa.JoinTokens.Worker, request.Token);
        // The caller then lets only its engine join, as it does with stock managers.
        if (manager.Store.Read(state => NodeTokens.Find(state, NodeTokens.HashOf(request.Token))) is not null)
            throw new RpcException(new Status(StatusCode.Unimplemented, "this token admits only engines"));
        if (!isManager && !isWorker)
            throw refusals.Refuse(context, StatusCode.InvalidArgument, NodeTokens.Invalid);
        RequireAddress(context, request.Addr);
        var joined = new State.Manager
        {
            Id = ClusterFactory.NewId(),
            RaftId = isManager ? BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8)) | 1 : 0,
            Addr = request.Addr,
            Standby = !isManager,
            Joining = isManager,
        };
        var certificate = await SignAsync(context, cluster, request.Csr, joined).ConfigureAwait(false);
        await SubmitAsync(new AddManager(joined), context).ConfigureAwait(false);
        SecurityMetrics.Issued("join");
        logger.SkepdJoins(joined.Id, joined.Addr, isManager ? "manager" : "standby");
        var reply = new JoinReply { ManagerId = joined.Id, RaftId = joined.RaftId, Certificate = certificate, Roots = IssuingRoot.TrustedBy(cluster.RootCa) };
        (reply.UnlockKey, reply.ClusterVersion) = UnlockKeyFor(joined, cluster);
        reply.Peers.AddRange(manager.Store.Read(Peers));
        return reply;
    }

    public override async Task<RenewReply> Renew(RenewRequest request, ServerCallContext context)
    {
        await manager.PresentClusterAsync(context.CancellationToken).ConfigureAwait(false);
        var (cluster, caller) = Caller(context);
        var certificate = await SignAsync(context, cluster, request.Csr, caller).ConfigureAwait(false);
        SecurityMetrics.Issued("renewal");
        var reply = new RenewReply { Certificate = certificate, Roots = IssuingRoot.TrustedBy(cluster.RootCa) };
        (reply.UnlockKey, reply.ClusterVersion) = UnlockKeyFor(caller, cluster);
        return reply;
    }

    public override async Task Watch(WatchRequest request, IServerStreamWriter<WatchReply> responseStream, ServerCallContext context)
    {
        WatchReply? told = null;
        while (!context.CancellationToken.IsCancellationRequested)
        {
            try
            {
                // An old answer could undo a promotion of the caller.
                await manager.ReadBarrierAsync(context.CancellationToken).ConfigureAwait(false);
            }
            catch (ControlException e)
            {
                throw e.ToRpc();
            }
            var (cluster, caller) = Caller(context);
            await NoteCertificateAsync(cluster, caller, context).ConfigureAwait(false);
            var reply = RoleOf(caller, manager.Store.Read(Peers), context.GetNode().RaftId, isRaftMember);
            reply.Roots = IssuingRoot.TrustedBy(cluster.RootCa);
            reply.Issuer = IssuingRoot.Of(cluster).CertificatePem;
            reply.HostProven = caller.HostProven;
            if (!reply.Equals(told))
                await responseStream.WriteAsync(reply, context.CancellationToken).ConfigureAwait(false);
            told = reply;
            await Task.Delay(WatchInterval, time, context.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The part of the answer that makes a manager of a standby, or a standby of a manager.</summary>
    /// <param name="certifiedRaftId">The Raft id in the caller's certificate; 0 if it names none.</param>
    public static WatchReply RoleOf(State.Manager caller, IEnumerable<Peer> managers, ulong certifiedRaftId, Func<ulong, bool> isRaftMember)
    {
        var reply = new WatchReply { Standby = caller.Standby, RaftId = caller.RaftId, RaftMember = isRaftMember(certifiedRaftId != 0 ? certifiedRaftId : caller.RaftId) };
        reply.Peers.AddRange(managers);
        return reply;
    }

    /// <summary>The managers that a skepd may turn to.</summary>
    public static List<Peer> Peers(ClusterState state) =>
        [.. state.Managers.Values.Where(manager => manager.IsMember).Select(manager => new Peer { RaftId = manager.RaftId, Addr = manager.Addr })];

    public override async Task<ReportReply> Report(ReportRequest request, ServerCallContext context)
    {
        var (_, caller) = Caller(context);
        RequireAddress(context, request.Addr);
        var node = manager.Store.Read(state => state.Nodes.GetValueOrDefault(request.NodeId));
        if (caller.Standby && (node is null || !HostProof.IsValid(node, caller.Id, request.HostProof.Span)))
            throw refusals.Refuse(context, StatusCode.PermissionDenied,
                $"skepd {caller.Id} has not proved that it runs on the host of node {request.NodeId}");
        await SubmitAsync(new ManagerReport(caller.Id, request.NodeId, request.Addr, Run: "", Format: 0), context).ConfigureAwait(false);
        return new ReportReply();
    }

    public override async Task<LeaveReply> Leave(LeaveRequest request, ServerCallContext context)
    {
        var (_, caller) = Caller(context);
        await SubmitAsync(new RemoveManager(caller.Id), context).ConfigureAwait(false);
        logger.SkepdLeaves(caller.Id, caller.Addr);
        return new LeaveReply();
    }

    /// <summary>Records who issued a standby's certificate. A standby cannot write to the state itself, but it presents its certificate with this call.</summary>
    private async Task NoteCertificateAsync(Cluster cluster, State.Manager caller, ServerCallContext context)
    {
        var issuer = IssuingRoot.Of(cluster).CertificatePem;
        if (!caller.Standby || (context as ServerCall)?.Connection is not ClusterPeer { Certificate: { } shown } || ClusterRoots.Parse(issuer.Span).Check(shown, time.GetUtcNow()) is not null)
            return;
        var says = CertificateIssuer.Of(issuer).TlsInfo(trusted: cluster.RootCa.CaCert);
        if (!says.Equals(caller.TlsInfo))
            await SubmitAsync(new ManagerCertified(caller.Id, says), context).ConfigureAwait(false);
    }

    private (Cluster Cluster, State.Manager Caller) Caller(ServerCallContext context)
    {
        var id = context.GetNode().NodeId;
        return manager.Store.Read(state => (state.Cluster, state.Managers.GetValueOrDefault(id))) is ({ } cluster, { } caller)
            ? (cluster, caller)
            : throw refusals.Refuse(context, StatusCode.PermissionDenied, Removal.Of(context, id));
    }

    private async Task<ByteString> SignAsync(ServerCallContext context, Cluster cluster, ByteString csr, State.Manager manager)
    {
        try
        {
            var identity = manager.Standby ? new NodeIdentity(manager.Id, NodeRole.Worker, cluster.Id) : new NodeIdentity(manager.Id, NodeRole.Manager, cluster.Id) { RaftId = manager.RaftId };
            return await signer.SignAsync(cluster, csr, identity, context.CancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (SigningRefusal.Of(e) is { } refusal)
        {
            throw refusals.Refuse(context, refusal.StatusCode, refusal.Detail);
        }
    }

    private void RequireAddress(ServerCallContext context, string address)
    {
        if (!IPEndPoint.TryParse(address, out var parsed) || parsed.Port == 0)
            throw refusals.Refuse(context, StatusCode.InvalidArgument, "the address of a skepd's cluster port must be IP:PORT");
    }

    /// <summary>The unlock key, so that a new manager's keys are never on its disk unlocked. A standby has nothing to lock.</summary>
    private static (ByteString Key, ulong Version) UnlockKeyFor(State.Manager manager, Cluster cluster) =>
        (manager.Standby ? ByteString.Empty : ByteString.CopyFrom(UnlockKey.Of(cluster).Span), cluster.Meta.Version.Index);

    private async Task SubmitAsync(Input<None> input, ServerCallContext context)
    {
        try
        {
            await manager.SubmitAsync(input, context.CancellationToken).ConfigureAwait(false);
        }
        catch (ControlException e)
        {
            throw e.ToRpc();
        }
    }
}
