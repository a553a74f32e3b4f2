using System.Runtime;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Hosting.Systemd;
using Skep.Api.Engine;
using Skep.Api.Hosting;
using Skep.Api.Logging;
using Skep.Api.Routing;
using Skep.Api.Swarm.Figures;
using Skep.Api.Swarm.View;
using Skep.Daemon;
using Skep.Daemon.Alerts;
using Skep.Daemon.Swarm;
using Skep.Errands.Faults;
using Skep.History;

OpenFileLimit.Raise();
if (args is [StandIn.Command])
    return await StandIn.RunAsync();
return await new CommandLine().RunAsync(args, RunAsync, Console.Out, Console.Error);

static async Task<int> RunAsync(Options options, Func<Options> readAgain)
{
    MallocArenas.Few();
    // A blocking collection of a large state would delay heartbeats until the other managers call an election.
    GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
    // The default is one thread for each processor. Then a few long steps would hold up all short ones, even while processors are idle.
    ThreadPool.GetMinThreads(out var threads, out var completionThreads);
    ThreadPool.SetMinThreads(Math.Max(threads, 8), completionThreads);

    using var level = new LogLevelSwitch(options.LogLevel);
    using var logs = SkepLogging.CreateFactory(level, options.LogFormat);
    var log = logs.CreateLogger("skepd");

    var stop = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    void OnSignal(PosixSignalContext context)
    {
        context.Cancel = true; // skepd ends by itself, in order
        stop.TrySetResult();
    }
    using var term = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);
    using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);

    Exception? failure = null;
    try
    {
        await using var metrics = options.MetricsAddress is { } address ? new MetricsServer(address, logs) : null;
        if (metrics is not null) await metrics.StartAsync();
        using var memory = new IdleMemory(TimeProvider.System);
        using var engine = new EngineClient(options.Engine);
        await using var history = new ClusterHistory(DataDirectory.HistoryOf(options.DataDir), TimeProvider.System, logs.CreateLogger<ClusterHistory>());
        using var http = Receiver.CreateClient();
        SwarmLifecycle? manager = null;
        var serviceLogs = new ServiceLogs(() => manager?.Logs);
        var verdict = new CurrentHealth(() => manager, TimeProvider.System);
        var agents = new Skep.Api.Swarm.Automation.LoggedLoads(serviceLogs, TimeProvider.System);
        var alerts = new AlertSource(verdict.Get, agents, TaskWords.Of(serviceLogs, TimeProvider.System), TimeProvider.System);
        var faults = options.Receivers.Count == 0 ? null
            : new FaultOutlet(alerts, [.. options.Receivers.Select(receiver => new Receiver(receiver.Subscription, receiver.Url, http))]);
        history.Happened += entry =>
        {
            if (faults is not null && entry is { Kind: "task", What: "failed" })
                alerts.Failures.Note(entry.Name, entry.At);
        };
        using var loads = new LoadSource(agents);
        var (tls, users) = (options.Tls?.Load(), new Skep.Api.Access.ReplicatedUsers(() => manager?.Manager, TimeProvider.System));
        tls?.Users = users;
        var skep = new SkepProgram(options.Hosts.OfType<ListenAddress.Unix>().FirstOrDefault()?.ToString(),
            new Skep.Api.Access.Credentials(users, tls, TimeProvider.System).HasAccess);
        var managerOptions = new ManagerOptions
        {
            Errands = new(faults, loads, Repositories: skep, skep.ConfirmVolumesAsync, Recovery: skep),
            Requests = history.Copier,
        };
        await using var node = new SwarmLifecycle(options.DataDir, new LocalEngine(engine), managerOptions, TimeProvider.System, logs);
        manager = node;
        node.Failed += fault =>
        {
            failure = fault;
            stop.TrySetResult();
        };
        node.Changed += () => history.Follow(node.Manager?.Store);
        using var figures = metrics is null
            ? null
            : new ClusterMetrics(node, verdict, () => node.Certificate?.Life, TimeProvider.System);
        using var disk = metrics is null ? null : new DiskMetrics(options.DataDir);
        await node.StartAsync(CancellationToken.None);
        var routes = new ApiRoutes();
        await using var tunnels = new EngineTunnels(node, options.Engine, options.DataDir, logs.CreateLogger<EngineTunnels>());
        using var swarm = new SwarmApi(
            node, routes, serviceLogs, TimeProvider.System, new StateBackups(node, TimeProvider.System),
            history, node.Exchange, volumes: new NodeVolumes(tunnels),
            servesRoles: tls is not null
                || options.Hosts.Any(host => host is ListenAddress.Unix { Permit.Project.Length: > 0 }));
        await using var api = new ApiHost(
            new ApiHostOptions
            {
                Listen = [.. options.Hosts.UnionBy(InheritedSockets.Paths.Select(path => new ListenAddress.Unix(path)), listen => listen.ToString()), .. options.Dashboard is null ? [] : (ListenAddress[])[TeamDashboard.SocketOf(options.DataDir)]],
                Tls = tls,
                Engine = options.Engine,
                Routes = routes,
                Swarm = swarm.Info,
                Containers = swarm.ContainersThrough(tunnels),
            },
            logs);
        await api.StartAsync();
        await using var dashboard = options.Dashboard is { } page ? await TeamDashboard.TryStartAsync(page, options.DataDir, tls, logs) : null;
        await using var hooks = options.HookAddress is { } hookAddress ? new HookServer(hookAddress, () => node.Manager, logs) : null;
        if (hooks is not null) await hooks.StartAsync();
        var reload = new Reload(options, readAgain, level, tls, log);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, context =>
        {
            context.Cancel = true; // skepd runs on
            reload.Run();
        });
        log.Ready(ApiHost.ProductVersion);
        // This does nothing when skepd was not started by systemd.
        var systemd = new SystemdNotifier();
        systemd.Notify(ServiceState.Ready);
        await stop.Task;
        log.Stopping();
        systemd.Notify(ServiceState.Stopping);
        await api.StopAsync();
        if (failure is null) return 0;
        await StartFailure.ReportAsync(failure);
        return 1;
    }
    catch (Exception e) when (StartFailure.IsExpected(e))
    {
        await StartFailure.ReportAsync(e);
        return 1;
    }
}
