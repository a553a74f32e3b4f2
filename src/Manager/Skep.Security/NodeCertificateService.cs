using Skep.Leader.Nodes;
using Skep.Leader.Trust;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Security;

/// <summary>
/// SwarmKit's NodeCA service: new nodes get a certificate for a join token, and nodes renew theirs. A certificate is signed at once and stored with the node, so it
/// is committed before the node receives it.
/// </summary>
public sealed class NodeCertificateService(IManager manager, CertificateSigner signer, TimeProvider time, RefusalLog refusals, ILogger<NodeCertificateService> logger) : NodeCA.NodeCABase
{
    /// <summary>How long a status call may wait. Engines themselves ask again after 5 s.</summary>
    private static readonly TimeSpan LongestStatusWait = TimeSpan.FromSeconds(20);

    /// <summary>The most calls that may wait at the same time. It is limited because these calls need no certificate. Further calls are answered at once.</summary>
    private const int MaxStatusWaits = 1_000;

    /// <summary>The cost of one renewal in bytes, since a signature is more work than its size. A node may renew 16 times at once, then once in four seconds.</summary>
    private const int RenewalCost = 1 << 20;

    private readonly NodeAllowances _allowances = new();
    private int _statusWaits;

    public override async Task<IssueNodeCertificateResponse> IssueNodeCertificate(IssueNodeCertificateRequest request, ServerCallContext context)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(context);
        if (request.Csr.IsEmpty)
            throw refusals.Refuse(context, StatusCode.InvalidArgument, "a certificate signing request is needed");
        var cluster = await manager.PresentClusterAsync(context.CancellationToken).ConfigureAwait(false);
        // A valid certificate takes precedence over a token, as in stock, so the node keeps its id.
        return context.FindNode() is { } node
            ? await RenewAsync(request, context, cluster, node).ConfigureAwait(false)
            : await JoinAsync(request, context, cluster).ConfigureAwait(false);
    }

    public override async Task<NodeCertificateStatusResponse> NodeCertificateStatus(NodeCertificateStatusRequest request, ServerCallContext context)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(context);
        if (request.NodeId.Length == 0)
            throw new RpcException(new Status(StatusCode.InvalidArgument, "a node id is needed"));
        var node = FindNode(request.NodeId);
        if (!IsFinal(node))
            node = await WaitUntilFinalAsync(node, context.CancellationToken).ConfigureAwait(false);
        var certificate = node.Certificate ?? new Certificate { Status = new IssuanceStatus() };
        return new NodeCertificateStatusResponse { Status = certificate.Status, Certificate = certificate };
    }

    private async Task<IssueNodeCertificateResponse> JoinAsync(IssueNodeCertificateRequest request, ServerCallContext context, Cluster cluster)
    {
        // Both tokens are always compared, so that the duration does not tell which one was nearly right.
        var isManager = JoinToken.AreSame(cluster.RootCa.JoinTokens.Manager, request.Token);
        var isWorker = JoinToken.AreSame(cluster.RootCa.JoinTokens.Worker, request.Token);
        if (isManager)
            throw RefuseManager(context);
        var hash = isWorker ? ByteString.Empty : NodeTokens.HashOf(request.Token);
        var nodeId = isWorker ? ClusterFactory.NewId() : NodeTokens.NodeIdOf(hash, request.Csr);
        // The leader decides. This check keeps strangers from costing a signature.
        var refusal = manager.Store.Read(state =>
            isWorker || state.Nodes.ContainsKey(nodeId) ? null : NodeTokens.RefusalOf(state, hash, time.GetUtcNow()));
        if (refusal is not null)
            throw refusals.Refuse(context, StatusCode.InvalidArgument, refusal);
        await IssueAsync(context, cluster, request.Csr, new(nodeId, new(), request.Availability) { TokenHash = hash })
            .ConfigureAwait(false);
        SecurityMetrics.Issued("join");
        logger.NodeJoins(nodeId, context.Peer);
        return new IssueNodeCertificateResponse { NodeId = nodeId, NodeMembership = NodeSpec.Types.Membership.Accepted };
    }

    private async Task<IssueNodeCertificateResponse> RenewAsync(IssueNodeCertificateRequest request, ServerCallContext context, Cluster cluster, NodeIdentity caller)
    {
        await Task.Delay(_allowances.Spend(caller.NodeId, RenewalCost, time.GetElapsedTime(0)), time, context.CancellationToken).ConfigureAwait(false);
        // Only engines renew here, and they are workers. A skepd calls Managers/Renew. On a host without an engine, the node has the id of its skepd.
        var node = manager.Store.Read(state => state.Managers.ContainsKey(caller.NodeId) ? null : state.Nodes.GetValueOrDefault(caller.NodeId))
            ?? throw refusals.Refuse(context, StatusCode.NotFound, $"node {caller.NodeId} not found when attempting to renew certificate");
        await IssueAsync(context, cluster, request.Csr, new(node.Id, new(), node.Spec.Availability) { IsRenewal = true })
            .ConfigureAwait(false);
        SecurityMetrics.Issued("renewal");
        logger.NodeRenewed(node.Id, context.Peer);
        return new IssueNodeCertificateResponse { NodeId = node.Id, NodeMembership = node.Spec.Membership };
    }

    private async Task IssueAsync(ServerCallContext context, Cluster cluster, ByteString csr, CertificateIssued unsigned)
    {
        try
        {
            var certificate = await signer.IssueAsync(cluster, csr, unsigned.NodeId, context.CancellationToken).ConfigureAwait(false);
            await manager.SubmitAsync(unsigned with { Certificate = certificate }, context.CancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (SigningRefusal.Of(e) is { } refusal)
        {
            throw refusals.Refuse(context, refusal.StatusCode, refusal.Detail);
        }
        catch (ControlException e)
        {
            refusals.Certificate(context.Peer, e.Message);
            throw e.ToRpc();
        }
    }

    private RpcException RefuseManager(ServerCallContext context) => refusals.Refuse(context, StatusCode.FailedPrecondition,
        "managers of this cluster are hosts that run skepd, and this request came from a Docker engine: to add this host as a manager, install skepd "
        + "and join with 'docker -H unix:///run/skep.sock swarm join'; to add it as a worker, join with the token that 'docker swarm join-token worker' shows");

    private Node FindNode(string nodeId) =>
        manager.Store.Read(state => state.Nodes.GetValueOrDefault(nodeId)) ?? throw new RpcException(new Status(StatusCode.NotFound, $"node {nodeId} not found"));

    private static bool IsFinal(Node node) => node.Certificate?.Status?.State is
        IssuanceStatus.Types.State.Issued or IssuanceStatus.Types.State.Failed or IssuanceStatus.Types.State.Rotate;

    private async Task<Node> WaitUntilFinalAsync(Node node, CancellationToken cancellation)
    {
        try
        {
            return Interlocked.Increment(ref _statusWaits) > MaxStatusWaits ? node : await ChangeAsync(node.Id, cancellation).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _statusWaits);
        }
    }

    private async Task<Node> ChangeAsync(string nodeId, CancellationToken cancellation)
    {
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var subscription = manager.Store.Subscribe(changes =>
        {
            if (changes.OfType<NodeChange>().Any(change => change.New is { } node ? node.Id == nodeId && IsFinal(node) : change.Old!.Id == nodeId))
                changed.TrySetResult();
        }, () => changed.TrySetResult());
        // The node may have changed before the subscription began.
        if (FindNode(nodeId) is var now && IsFinal(now))
            return now;
        try
        {
            await changed.Task.WaitAsync(LongestStatusWait, time, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The present status is returned.
        }
        return FindNode(nodeId);
    }
}
