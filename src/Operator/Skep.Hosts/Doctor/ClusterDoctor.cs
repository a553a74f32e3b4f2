using System.Collections.Concurrent;
using Skep.Client.View;
using Skep.Planning.Nodes;
using Skep.Stacks.Nodes;

namespace Skep.Hosts.Doctor;

/// <summary>Looks at a cluster and its hosts, and makes the repairs that disturb nobody.</summary>
/// <param name="spec">What cluster.yaml says; null to ask only the managers.</param>
/// <param name="connect">Finds the managers where there is no cluster.yaml.</param>
public sealed class ClusterDoctor(ClusterSpec? spec, ISsh ssh, Func<DockerApi> connect) : IDisposable
{
    /// <summary>Lists of more tasks than this are not read: they would take minutes and gigabytes.</summary>
    private const long MostTasks = 50_000;

    private ManagerLink? _managers;

    /// <summary>See <see cref="Examination.LostMachines"/>.</summary>
    public IReadOnlyDictionary<string, string> LostMachines { get; init; } = new Dictionary<string, string>();

    public NodeGuard Guard { get; init; } = new();

    /// <summary>The manager that the last examination has asked.</summary>
    public DockerApi? Api => _managers?.Api;

    public async Task<Examination> ExamineAsync(CancellationToken cancellation)
    {
        var unseen = new List<string>();
        var silent = new ConcurrentDictionary<SshTarget, bool>();
        var (hosts, unreachable) = await LookAsync(silent, cancellation);
        var (cluster, silence) = await AskAsync(hosts, unseen, cancellation);
        if (spec is null && cluster is not null && (await Api!.PermitAsync(cancellation)).Project.Length > 0)
            throw new CommandException("a deployer sees only its own project, so it cannot check the cluster. Use: skep ps");
        if (spec is null)
            unseen.Add("the hosts, because no cluster.yaml was found (name one with -f, or create one with 'skep up')");
        var audit = cluster is { IsSkep: true } ? await AuditAsync(unseen, cancellation) : new();
        var seen = new Examination
        {
            Now = DateTimeOffset.UtcNow,
            Spec = spec,
            Cluster = cluster,
            Silence = silence,
            Hosts = hosts,
            Managers = [.. spec?.Managers.Select(host => host.Target) ?? []],
            LostMachines = LostMachines,
            Unreachable = unreachable,
            Silent = silent.Keys.ToHashSet(),
            Connections = await ConnectAsync(
                [.. hosts.Where(host => host is { HasWorkingEngine: true, Facts.Engine.IsActive: true, State.DeadTunnel: null })],
                cluster, cancellation),
            Overview = cluster is null ? null : await JudgeAsync(unseen, cancellation),
            Refusals = audit.Refusals,
            OverLimit = audit.OverLimit,
            SharedMounts = cluster is null ? [] : await SharedMountsAsync(hosts, cluster, unseen, cancellation),
            Unseen = unseen,
        };
        return await MeasureAsync(seen, unseen, cancellation);
    }

    /// <exception cref="CommandException">The repair failed. The message says why.</exception>
    public Task RepairAsync(Repair repair, CancellationToken cancellation) => repair switch
    {
        Repair.Run run => ssh.RunAsync(run.Host, run.Script, run.Arguments, cancellation: cancellation),
        Repair.Drain drain => new NodeDrain(_managers!.Api, Guard, TimeProvider.System, _ => { }).DrainAsync(drain.NodeId, isSpare: true, cancellation),
        _ => throw new InvalidOperationException($"Nobody does {repair}."),
    };

    public void Dispose() => _managers?.Dispose();

    private async Task<(List<SeenHost>, IReadOnlyDictionary<SshTarget, string>)> LookAsync(ConcurrentDictionary<SshTarget, bool> silent, CancellationToken cancellation)
    {
        var seen = new ConcurrentDictionary<SshTarget, SeenHost>();
        var specs = spec?.Hosts ?? [];
        var failures = await EachAsync(specs, host => host.Target, async (host, stop) =>
        {
            var began = DateTimeOffset.UtcNow;
            try
            {
                var output = await ssh.InspectAsync(host.Target, HostScript.InspectAll, stop);
                seen[host.Target] = new SeenHost(host, HostFacts.Parse(output), HostSigns.Parse(output, began, DateTimeOffset.UtcNow))
                {
                    State = Faults.HostState.Parse(output),
                };
            }
            catch (SshException e) when (e.IsSilent)
            {
                silent[host.Target] = true;
                throw;
            }
        }, cancellation);
        return ([.. specs.Where(host => seen.ContainsKey(host.Target)).Select(host => seen[host.Target])], failures);
    }

    private async Task<List<SharedMount>> SharedMountsAsync(
        List<SeenHost> hosts, ClusterFacts cluster, List<string> unseen, CancellationToken cancellation)
    {
        var mounts = new ConcurrentBag<SharedMount>();
        List<string> NamesOn(SeenHost host) => cluster.Shared.GetValueOrDefault(host.Facts.Engine.NodeId ?? "") ?? [];
        var failures = await EachAsync(hosts.Where(host => NamesOn(host).Count > 0), host => host.Target, async (host, stop) =>
        {
            var output = await ssh.RunAsync(host.Target, HostScript.FindSharedMounts, NamesOn(host), cancellation: stop);
            foreach (var mount in SharedMountChecks.Parse(host.Name, NamesOn(host), output))
                mounts.Add(mount);
        }, cancellation);
        unseen.AddRange(failures.Select(failure => $"the shared storage of {failure.Key}: {failure.Value}"));
        return [.. mounts];
    }

    private async Task<View.Overview?> JudgeAsync(List<string> unseen, CancellationToken cancellation)
    {
        try
        {
            var verdict = await (await ClusterViews.OpenAsync(Api!, cancellation, isFresh: true)).OverviewAsync(null, cancellation);
            unseen.AddRange(verdict.Unknown.Select(condition => $"{condition.Kind} {condition.Subject}: {condition.Evidence.TrimEnd('.')}"));
            return verdict;
        }
        catch (CommandException e)
        {
            unseen.Add($"the health of applications: {e.Message}");
            return null;
        }
    }

    /// <summary>Takes the same measurements as skep status.</summary>
    private async Task<Examination> MeasureAsync(Examination seen, List<string> unseen, CancellationToken cancellation)
    {
        if (spec is null || seen is not { Overview: { } verdict, Cluster: { } cluster })
            return seen;
        try
        {
            var search = new Faults.FaultSearch(spec, verdict, cluster.Nodes, cluster.Services);
            var closed = await search.TryFromOutsideAsync(Api!, cancellation);
            var reports = await search.MeasureAsync(new(spec, ssh, TimeProvider.System), seen.Reports, closed, cancellation);
            return seen with { ClosedPorts = closed, Reports = reports, Healthy = search.Healthy };
        }
        catch (CommandException e)
        {
            unseen.Add($"the proxy's ports: {e.Message}");
            return seen;
        }
    }

    private async Task<Types.AdmissionResult> AuditAsync(List<string> unseen, CancellationToken cancellation)
    {
        try
        {
            return await Api!.AuditAsync(cancellation);
        }
        catch (CommandException e)
        {
            unseen.Add($"project isolation: {e.Message}");
            return new();
        }
    }

    private async Task<ILookup<string, LocalData>?> DataOnManagersAsync(IEnumerable<Types.Node> nodes, List<string> unseen, CancellationToken cancellation)
    {
        try
        {
            var active = nodes.Where(node => node.Spec.IsManager() && node.Spec.Availability != "drain");
            var costs = await Guard.CostsAsync(_managers!.Api, active.ToDictionary(node => node.ID, _ => NodeAction.Drain), cancellation);
            return costs.SelectMany(cost => cost.Data, (cost, data) => (cost.Node.ID, Data: data)).ToLookup(one => one.ID, one => one.Data);
        }
        catch (CommandException e)
        {
            unseen.Add($"the data on the managers: {e.Message}");
            return null;
        }
    }

    private async Task<(ClusterFacts? Cluster, string? Silence)> AskAsync(List<SeenHost> hosts, List<string> unseen, CancellationToken cancellation)
    {
        try
        {
            _managers?.Dispose();
            _managers = null;
            _managers = spec is null ? new ManagerLink(connect())
                : await ManagerLink.FindAsync(spec, ssh, hosts.ToDictionary(host => host.Target, host => host.Facts), cancellation) is { } found ? found.Link
                : throw new CommandException(Idle(hosts));
            var api = _managers.Api;
            // A manager that answers this one has a leader.
            var nodes = await api.Nodes.ListAsync(cancellation);
            var services = await ReadAsync("the services", api.Services.ListWithStatusAsync(cancellation));
            var count = services?.Sum(service => (long)(service.ServiceStatus?.DesiredTasks ?? 0)) ?? 0;
            if (count > MostTasks)
                unseen.Add($"the tasks, because there are too many ({count})");
            var version = await ReadAsync("the managers' version", api.VersionAsync(cancellation));
            var tasks = count > MostTasks ? null : await ReadAsync("the tasks", api.Tasks.ListAsync(cancellation));
            var secrets = await ReadAsync("the backups", api.Secrets.ListAsync(cancellation));
            var data = tasks is null ? null : await DataOnManagersAsync(nodes, unseen, cancellation);
            var networks = await ReadAsync("the networks", api.Networks.ListAsync(cancellation));
            var swarm = await ReadAsync("the swarm's settings", api.Swarm.GetAsync(cancellation));
            return (ClusterFacts.From(nodes, services, tasks, networks, swarm, data) with
            {
                IsSkep = version?.Components?.Exists(component => component.Name == "Skep") == true,
                Access = spec?.Tls is not (null or TlsPlaces.None) && await new Access.ClusterUsers(_managers.Api).ReadAsync(cancellation) is { } users
                    ? Access.HostAccess.Of(users.Authority, key: null, users.List, DateTimeOffset.UtcNow)
                    : null,
                Backups = ClusterFacts.BackupsIn(secrets),
                ClusterBackup = secrets?.FirstOrDefault(secret => secret.Spec.Name == VolumeLabels.KeySecret) is { } key
                    ? View.BackupState.OfCluster(key.Spec.Labels)
                    : null,
            }, null);
        }
        catch (CommandException e)
        {
            return (null, e.Message);
        }

        async Task<T?> ReadAsync<T>(string what, Task<T> request)
            where T : class
        {
            try
            {
                return await request;
            }
            catch (CommandException e)
            {
                unseen.Add($"{what}: {e.Message}");
                return null;
            }
        }
    }

    /// <summary>Why none of the hosts is a manager that works.</summary>
    private string Idle(List<SeenHost> hosts)
    {
        var managers = hosts.Where(host => host.Spec.Role == HostRole.Manager).Select(host => (host.Name, Swarm: spec!.HasStockManagers ? host.Facts.Engine : host.Facts.Skepd))
            .Select(manager => $"{manager.Name} {(manager.Swarm.State.Length == 0 ? "is not responding" : $"reports \"{manager.Swarm.State}\"")}").ToList();
        return managers.Count > 0 ? string.Join(", ", managers) : "none of the managers in cluster.yaml is reachable";
    }

    /// <summary>Lets hosts try each other's ports.</summary>
    private async Task<IReadOnlyList<Connection>> ConnectAsync(List<SeenHost> hosts, ClusterFacts? cluster, CancellationToken cancellation)
    {
        if (hosts.Count < 2)
            return [];
        var largest = cluster?.Networks.Max(network => (int?)network.Mtu);
        var dataPort = cluster?.DataPort ?? Observation.DefaultDataPort;
        var connections = new ConcurrentBag<Connection>();
        var senders = new ConcurrentDictionary<SshTarget, bool>();
        static string AddressOf(SeenHost host) => host.Signs.Advertised ?? HostWork.AddressOf(host.Spec, host.Facts);
        int SizeOf(int index) => new[] { largest, hosts[index].Signs.Mtu, hosts[(index + 1) % hosts.Count].Signs.Mtu }.Min() ?? 0;
        await EachAsync(hosts.Index(), host => host.Item.Target, async (host, stop) =>
        {
            var tried = Connections.For(host.Index, hosts).Select(port => (port.To, port.Port, Place: $"{AddressOf(port.To)}:{port.Port}")).ToList();
            var neighbour = AddressOf(hosts[(host.Index + 1) % hosts.Count]);
            var times = Connections.Parse(await ssh.RunAsync(host.Item.Target, HostScript.TryConnections,
                [neighbour, $"{dataPort}", $"{SizeOf(host.Index)}", .. tried.Select(port => port.Place)], cancellation: stop));
            senders[host.Item.Target] = times.Keys.Any(place => place != Connections.FullSize);
            if (times.TryGetValue(Connections.FullSize, out var fullSize))
                connections.Add(new Connection(host.Item, hosts[(host.Index + 1) % hosts.Count], Connections.FullSize, fullSize));
            foreach (var (to, port, place) in tried.Where(port => times.ContainsKey(port.Place)))
                connections.Add(new Connection(host.Item, to, $"{port}/tcp", times[place]));
        }, cancellation);
        await EachAsync(hosts.Index(), host => host.Item.Target, async (host, stop) =>
        {
            var sender = hosts[(host.Index + hosts.Count - 1) % hosts.Count];
            var output = await ssh.InspectAsync(host.Item.Target, HostScript.CountPackets, stop);
            var packets = HostSigns.Parse(output, default, default).Packets;
            // A busy network may lose some packets, so half of them are enough.
            if (senders.GetValueOrDefault(sender.Target) && packets - host.Item.Signs.Packets is { } arrived)
                connections.Add(new(sender, host.Item, $"{dataPort}/udp", arrived >= Connections.Burst / 2 ? TimeSpan.Zero : null));
        }, cancellation);
        return [.. connections];
    }

    /// <summary>Asks each host something, and returns why some did not answer.</summary>
    private static async Task<IReadOnlyDictionary<SshTarget, string>> EachAsync<T>(IEnumerable<T> hosts, Func<T, SshTarget> target, Func<T, CancellationToken, Task> ask, CancellationToken cancellation)
    {
        var failures = new ConcurrentDictionary<SshTarget, string>();
        await HostLoop.AskAsync(TimeProvider.System, hosts, target, ask, (host, reason) => failures[host] = reason, cancellation);
        return failures;
    }
}
