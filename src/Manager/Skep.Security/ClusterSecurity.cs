using System.Runtime.Versioning;
using Skep.Leader.Nodes;
using Skep.Rpc.Server;
using Skep.Security.Managers;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Security;

/// <summary>The security of the cluster port: the check of connections, the check of calls, and the services that issue certificates.</summary>
[SupportedOSPlatform("linux")]
public sealed class ClusterSecurity(IManager manager, ManagerCertificate certificate, Func<ulong, bool> isRaftMember, TimeProvider time, ILoggerFactory loggers) : IDisposable
{
    /// <summary>The messages hold a signing request, a token and little else.</summary>
    private const int MaxMessageBytes = 64 * 1024;

    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(1);

    private readonly ClusterTrust _trust = new(certificate, time);
    private readonly BackgroundWork _work = new(time, loggers.CreateLogger<ClusterSecurity>());
    private IDisposable? _watching;
    private ClusterPort? _port;

    /// <inheritdoc cref="ClusterPort.IsBehind"/>
    public bool IsBehind => _port?.IsBehind == true;

    /// <inheritdoc cref="ClusterPort.IsLeaderBehind"/>
    public Func<bool> IsLeaderBehind { get; init; } = () => false;

    /// <summary>The log of refused connections, calls and certificate requests on this port.</summary>
    public RefusalLog Refusals { get; } = new(time, loggers.CreateLogger<RefusalLog>());

    /// <summary>Signs the certificates that the services issue.</summary>
    public CertificateSigner Signer { get; } = new(certificate, time);

    /// <summary>Adds SwarmKit's two CA services and the managers' own service.</summary>
    public MethodTable AddTo(MethodTable methods)
    {
        ArgumentNullException.ThrowIfNull(methods);
        return methods
            .Add(binder => CA.BindService(binder, new CertificateAuthorityService(manager)), MaxMessageBytes)
            .Add(binder => NodeCA.BindService(binder, new NodeCertificateService(manager, Signer, time, Refusals, loggers.CreateLogger<NodeCertificateService>())), MaxMessageBytes)
            .Add(binder => Managers.Managers.BindService(binder, new ManagersService(manager, isRaftMember, Signer, time, Refusals, loggers.CreateLogger<ManagersService>())), MaxMessageBytes);
    }

    /// <summary>Creates the server of the cluster port, which checks the certificate of each connection and the role of each call.</summary>
    public RpcServer Serve(System.Net.IPEndPoint listen, MethodTable methods)
    {
        var port = _port = new ClusterPort(certificate, _trust, IsLockedOut, Refusals, loggers.CreateLogger<ClusterPort>())
        {
            IsManagerAddress = IsManagerAddress,
            IsLeaderBehind = IsLeaderBehind,
        };
        var authorization = new CallAuthorization(_trust, manager, isRaftMember, Refusals, loggers.CreateLogger<CallAuthorization>());
        // The server uses real time to find out whether a caller is still connected, because the network knows no other time.
        var server = new RpcServer(listen, port.AdmitAsync, methods, authorization.AuthorizeAsync, TimeProvider.System, loggers.CreateLogger<RpcServer>());
        _watching = manager.Store.Subscribe(changes =>
        {
            foreach (var change in changes)
            {
                if (change is ManagerChange { Old: { IsMember: true } former, New: not { IsMember: true } })
                    _work.Start("closing a former manager's connections", ending => CutOffAsync(server, former, ending));
            }
        }, () => _work.Start("closing the connections of former managers", _ =>
        {
            server.CloseConnectionsOf(IsFormerManager, "its manager was demoted or removed");
            return Task.CompletedTask;
        }));
        return server;
    }

    public void Dispose()
    {
        _watching?.Dispose();
        _work.End();
        Signer.Dispose();
    }

    /// <summary>Closes a former manager's connections: calls are checked only when they begin. While the Raft group needs it, it connects again.</summary>
    private async Task CutOffAsync(RpcServer server, State.Manager former, CancellationToken ending)
    {
        // The manager may have asked for its own removal, and still waits for the answer.
        await Task.Delay(Farewell, ending).ConfigureAwait(false);
        // A manager that has just joined applies old demotions, and the other manager may have been promoted again since.
        if (manager.Store.Read(state => state.Managers.GetValueOrDefault(former.Id) is { IsMember: true }))
            return;
        server.CloseConnectionsOf(peer => (peer as ClusterPeer)?.Verify(_trust)?.Identity?.NodeId == former.Id, "its manager was demoted or removed");
    }

    private bool IsFormerManager(RpcPeer peer) => (peer as ClusterPeer)?.Verify(_trust)?.Identity is { Role: NodeRole.Manager } node
        && manager.Store.Read(state => state.Managers.GetValueOrDefault(node.NodeId) is { IsMember: false } || LockedOut.Contains(state, node.NodeId));

    private bool IsManagerAddress(System.Net.IPAddress address) => manager.Store.Read(state => state.Managers.Values.Any(other =>
        System.Net.IPEndPoint.TryParse(other.Addr, out var known) && known.Address.Equals(address)));

    private bool IsLockedOut(NodeIdentity node) => manager.Store.Read(state => LockedOut.Contains(state, node.NodeId));
}
