using System.Security.Cryptography;
using Grpc.Core;
using Skep.Dispatch;
using Skep.Dispatch.Leader;
using Skep.Dispatch.Logs;
using Skep.Log.Transport;
using Skep.Manager;
using Skep.Raft;
using Skep.Rpc.Server;
using Skep.Wire;
using LogBroker = Skep.Dispatch.Logs.LogBroker;

namespace Skep.Daemon.Swarm;

/// <summary>The cluster port (2377). Engines join here, hold their sessions and get their tasks, and managers talk to each other.</summary>
internal sealed class ClusterServer : IAsyncDisposable
{
    /// <summary>A status report of 10,000 tasks is some 3 MB.</summary>
    private const int MaxMessageBytes = 16 << 20;

    /// <summary>A log line has at most 16 KB with stock's drivers, and up to 1 MB with others.</summary>
    private const int MaxLogMessageBytes = 2 << 20;

    private readonly RpcServer _server;
    private readonly ClusterSecurity _security;
    private readonly LogBroker _logs;
    private readonly ManagerCertificateRenewal _renewal;
    private readonly BackgroundWork _work;

    public ClusterServer(SwarmFile file, ClusterMember member, ManagerPeers peers, Replica replica, ManagerCertificate certificate, DispatchOptions options,
        History.RequestCopier? requests, TimeProvider time, ILoggerFactory loggers)
    {
        var manager = member.Service;
        var random = new Random(RandomNumberGenerator.GetInt32(int.MaxValue));
        _logs = new LogBroker(manager.Store, options, time, new Random(random.Next()), peers, loggers.CreateLogger<LogBroker>());
        _security = new ClusterSecurity(manager, certificate, id => replica.Membership.Contains(id), time, loggers)
        {
            IsLeaderBehind = () => member.Nodes.IsLeaderBehind,
        };
        var methods = _security.AddTo(new MethodTable())
            .Add(binder => DispatcherBase.BindService(binder, member.Nodes.Dispatcher), MaxMessageBytes)
            .Add(binder => Wire.ResourceAllocator.BindService(binder, new ResourceAllocatorService(manager, time, loggers.CreateLogger<ResourceAllocatorService>())), MaxMessageBytes)
            .Add(binder => Wire.LogBroker.BindService(binder, new LogBrokerService(_logs)), MaxLogMessageBytes)
            .Add(binder => Dispatch.LogSharing.ManagerLogs.BindService(binder, new ManagerLogsService(manager, _logs, options, time)), MaxMessageBytes)
            .Add(binder => Wire.Replicas.BindService(binder, new ReplicasService(manager, time)), ReplicasService.MaxMessageBytes)
            .Add(binder => Wire.Health.BindService(binder, new HealthService()), MaxMessageBytes)
            .Add(binder => Wire.Control.BindService(binder, new ControlService()), MaxMessageBytes)
            .Add(binder => Log.Transport.Raft.BindService(binder, new RaftService(replica, file.RaftId, RefuseSender, loggers.CreateLogger<RaftService>())), RaftService.MaxMessageBytes)
            .Add(binder => Dispatch.Leader.Leader.BindService(binder, new LeaderService(manager)), MaxMessageBytes);
        if (requests is not null)
            methods.Add(binder => Dispatch.HistorySharing.ManagerHistory.BindService(binder, new ManagerHistoryService(requests)), MaxMessageBytes);
        _server = _security.Serve(IPEndPoint.Parse(file.ListenAddr), methods);
        _work = new BackgroundWork(time, loggers.CreateLogger<ClusterServer>());
        _renewal = new ManagerCertificateRenewal(certificate, file.RaftId, manager, _security.Signer, time, new Random(random.Next()), loggers.CreateLogger<ManagerCertificateRenewal>());

        string? RefuseSender(ServerCallContext call, Message message)
        {
            var refusal = member.RefusalOf(call.GetNode(), message);
            if (refusal is not null)
                _security.Refusals.Call(call.Method, call.Peer, call.GetNode().NodeId, $"{message.Type} as {message.From:x}: {refusal}");
            return refusal;
        }
    }

    /// <summary>Reads the logs of tasks, from engines that are connected to this manager or to others.</summary>
    public ILogReader Logs => _logs;

    /// <inheritdoc cref="ClusterPort.IsBehind"/>
    public bool IsBehind => _security.IsBehind;

    /// <exception cref="IOException">The port is taken.</exception>
    public void Start()
    {
        _server.Start();
        _work.Keep("renewing this manager's certificate", _renewal.RunAsync);
    }

    public async ValueTask DisposeAsync()
    {
        await _work.DisposeAsync().ConfigureAwait(false);
        // This ends the streams, so that the server can close without waiting for them.
        _logs.Dispose();
        await _server.DisposeAsync().ConfigureAwait(false);
        _security.Dispose();
    }
}
