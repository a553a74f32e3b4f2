using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Engines;
using Skep.Lab.Experiments;
using Skep.Security;
using Skep.State;
using Skep.Stock;
using Skep.Storage;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Lab.Rehearsing;

/// <summary>Tries what skepd would do with a stock cluster: the real skepd runs on this machine with a copy of the state, and a simulated engine for each node that was there.</summary>
internal sealed class Rehearsal : IExecutor, IAgentObserver, IDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    /// <summary>The manager's rules act within a second. What they have not done by then, they will not do.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-rehearsal-");
    private readonly CancellationTokenSource _end = new();
    private readonly HeartbeatClock _heartbeats = new(TimeProvider.System);
    private Process? _skepd;

    /// <summary>Returns the tasks that ran in the stock cluster, and those of them that would not stay as they are.</summary>
    public async Task<(int Running, IReadOnlyList<string> Disturbed)> RunAsync(StockCluster cluster, CancellationToken cancellation)
    {
        using var saved = cluster.ToSaved();
        var (nodes, running) = saved.Store.Read(state =>
        {
            var ready = state.Nodes.Values.Where(node => node.Status.State == Wire.NodeStatus.Types.State.Ready).ToList();
            var ids = ready.Select(node => node.Id).ToHashSet();
            return (ready, state.Tasks.All
                .Where(task => task is { IsWanted: true, State: Wire.TaskState.Running } && ids.Contains(task.NodeId)).ToList());
        });
        using var api = await StartAsync(saved, cluster.Cluster, cancellation);
        await JoinAsync(nodes, cluster.Cluster, cancellation);
        await Task.Delay(Settling, cancellation);
        var now = (await api.Tasks.ListAsync(cancellation)).ToDictionary(task => task.ID);
        return (running.Count, [.. running.Where(task => !IsSame(task, now.GetValueOrDefault(task.Id))).Select(task => $"{task.Name} on {nodes.First(node => node.Id == task.NodeId).Description?.Hostname}")]);
    }

    public void Dispose()
    {
        _end.Cancel();
        if (_skepd is { HasExited: false })
        {
            _skepd.Kill();
            _skepd.WaitForExit();
        }
        _skepd?.Dispose();
        _heartbeats.Dispose();
        _end.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>Each task has its container already, which runs until it is told to stop.</summary>
    public Outcome? Begin(Operation operation) => operation.Kind == TaskOperation.Wait ? null : Outcome.Done;

    public void Remove(string taskId)
    {
        // There is no container.
    }

    private static bool IsSame(TaskRecord task, Types.Task? now) => now?.IsRunning() == true && now.NodeID == task.NodeId;

    private async Task<DockerApi> StartAsync(SavedCluster saved, Cluster cluster, CancellationToken cancellation)
    {
        var address = $"{IPAddress.Loopback}:{FreePort()}";
        var (data, socket, log) = (Path.Combine(_folder.FullName, "data"), Path.Combine(_folder.FullName, "skep.sock"), Path.Combine(_folder.FullName, "log"));
        LoneCluster.Restore(saved, data, address, address, TimeProvider.System.GetUtcNow(), NullLogger.Instance);
        string[] skepd = [LabSkepd.Find(), .. LabSkepd.OptionsIn(_folder.FullName, socket)];
        _skepd = ChildProcess.Start(new("sh", ["-c", """exec "$@" >"$0" 2>&1""", log, .. skepd]));
        var api = DockerApi.Connect($"unix://{socket}", retry: RetryPolicy.NoWait);
        for (var start = Stopwatch.StartNew(); ; await Task.Delay(Poll, cancellation))
        {
            try
            {
                if (await api.IsSkepAsync(cancellation))
                    break;
            }
            catch (CommandException) when (start.Elapsed < StartLimit && !_skepd.HasExited)
            {
                // It is still starting.
            }
            catch (CommandException)
            {
                api.Dispose();
                throw new CommandException(
                    "skepd failed to start: "
                    + $"{(File.Exists(log) ? File.ReadLines(log).LastOrDefault() : "it is not installed on this machine")}");
            }
        }
        if (UnlockKey.Of(cluster) is { IsEmpty: false } key)
            await api.Swarm.UnlockAsync(UnlockKey.Format(key.Span), cancellation);
        return api;
    }

    private async Task JoinAsync(List<Node> nodes, Cluster cluster, CancellationToken cancellation)
    {
        var manager = SwarmFile.Read(Path.Combine(_folder.FullName, "data"))!.AdvertiseAddr;
        using var root = RootCertificateAuthority.Load(cluster.RootCa.CaCert, cluster.RootCa.CaKey);
        var roots = ClusterRoots.Parse(cluster.RootCa.CaCert.Span);
        List<NodeAgent> agents = [];
        foreach (var node in nodes)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var certificate = root.Sign(new PublicKey(key), new NodeIdentity(node.Id, NodeRole.Worker, cluster.Id), ClusterFactory.NodeCertificateLifetime(cluster.Spec), TimeProvider.System.GetUtcNow());
            var agent = new NodeAgent(new NodeCredentials(certificate.Span, key, roots), [manager], new AgentSettings { Description = node.Description }, _heartbeats, this, this, new Random(agents.Count), TimeProvider.System);
            agents.Add(agent);
            _ = agent.RunAsync(_end.Token);
        }
        try
        {
            await Task.WhenAll(agents.Select(agent => agent.Registered)).WaitAsync(StartLimit, cancellation);
        }
        catch (TimeoutException)
        {
            throw new CommandException(
                $"only {agents.Count(agent => agent.Registered.IsCompleted)} of {agents.Count} simulated engines "
                + "reconnected to skepd");
        }
    }

    private static int FreePort()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }
}
