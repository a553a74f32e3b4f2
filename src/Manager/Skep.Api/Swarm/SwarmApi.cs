using Skep.Api.Swarm.Endpoints;
using Skep.Api.Swarm.Events;
using Skep.Api.Swarm.Logs;
using Skep.History;

namespace Skep.Api.Swarm;

/// <summary>
/// Swarm mode of the Docker Engine API: /swarm, /nodes, /services, /tasks, /secrets, /configs, and the cluster's part of /networks,
/// /events, /info and /_ping. Put <see cref="Info"/> and the mapped routes into the host's options.
/// </summary>
public sealed class SwarmApi : IDisposable
{
    private readonly SwarmAccess _swarm;
    private readonly HttpMessageInvoker _registry;
    private readonly SwarmEventLog _events;
    private readonly ViewEndpoints _views;
    private readonly BackupEndpoints? _backups;

    /// <param name="lifecycle">Joins and leaves clusters, and has the manager.</param>
    /// <param name="logs">The logs of tasks; null when there are none, and the calls get 501.</param>
    /// <param name="backups">Makes backups; null when /skep/backup is not served.</param>
    /// <param name="history">Gets the requests for changes; null when /skep/history is not served.</param>
    /// <param name="exchange">Exchanges stock managers for skepd and back; null when /skep/adopt and /skep/return are not served.</param>
    /// <param name="registry">Answers instead of the built-in registry's port.</param>
    /// <param name="servesRoles">Whether a client can log in with a role other than admin.</param>
    public SwarmApi(ISwarmLifecycle lifecycle, ApiRoutes routes, IServiceLogs? logs = null, TimeProvider? time = null, IBackups? backups = null, ClusterHistory? history = null, IManagerExchange? exchange = null,
        HttpMessageHandler? registry = null, Engine.INodeVolumes? volumes = null, bool servesRoles = true)
    {
        ArgumentNullException.ThrowIfNull(lifecycle);
        time ??= TimeProvider.System;
        var swarm = _swarm = new SwarmAccess(lifecycle, time, history);
        _registry = new(registry ?? RegistryConnections.Create());
        _events = new SwarmEventLog(lifecycle, time);
        _views = new ViewEndpoints(swarm, logs, history, time);
        Info = new SwarmInfo(swarm);
        // Each manager's answer includes all changes that any manager has acknowledged before the call.
        var fresh = routes.Around(handler => async context =>
        {
            await swarm.CatchUpAsync(context.Aborted).ConfigureAwait(false);
            await handler(context).ConfigureAwait(false);
        });
        // The engine beside skepd is a worker with its own swarm API, which clients must not reach.
        foreach (var part in (string[])["swarm", "nodes", "services", "tasks", "secrets", "configs"]) routes.Own(part);
        new ClusterEndpoints(swarm).Map(routes, fresh);
        new NodeEndpoints(swarm).Map(fresh);
        new NamespaceEndpoints(swarm).Map(fresh);
        new TokenEndpoints(swarm, time).Map(fresh);
        new ReplicaEndpoints(swarm).Map(fresh);
        new ServiceEndpoints(swarm).Map(fresh);
        new AdmissionEndpoints(swarm, servesRoles).Map(fresh);
        new NodeVolumeEndpoints(swarm, volumes).Map(fresh);
        new RegistryEndpoints(swarm, _registry).Map(fresh);
        _views.Map(routes);
        new TaskEndpoints(swarm).Map(fresh);
        new LogEndpoints(swarm, logs).Map(fresh);
        new SecretEndpoints(swarm).Map(fresh);
        new ConfigEndpoints(swarm).Map(fresh);
        new NetworkEndpoints(swarm, time).Map(fresh);
        new VolumeEndpoints(swarm).Map(routes);
        new ErrandEndpoints(swarm).Map(fresh);
        new RebalanceEndpoints(swarm, new(logs, time)).Map(fresh);
        new EventEndpoints(swarm, _events, time).Map(routes);
        _backups = backups is null ? null : new BackupEndpoints(swarm, backups);
        _backups?.Map(fresh);
        if (history is not null)
            new HistoryEndpoints(swarm, history).Map(routes);
        if (exchange is not null)
            new ExchangeEndpoints(exchange).Map(routes);
    }

    public ISwarmInfo Info { get; }

    public Engine.ITeamContainers ContainersThrough(Engine.IEngineTunnels tunnels) => new Access.TeamContainers(_swarm, tunnels);

    public void Dispose()
    {
        _registry.Dispose();
        _events.Dispose();
        _views.Dispose();
        _backups?.Dispose();
    }
}
