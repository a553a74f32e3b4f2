using System.Collections.Concurrent;

namespace Skep.Hosts;

/// <summary>
/// Exchanges all managers of a cluster, by ssh. All but the leader are demoted; then the leader is exchanged, and the others are promoted again. Meanwhile the others are paused
/// and count as managers for placement, so no container stops. A label on their nodes says so, and a run that was cut off is continued by the next one.
/// </summary>
/// <param name="hosts">The hosts of all managers.</param>
/// <param name="packages">The packages of skepd; null if there are none here.</param>
/// <param name="askUnlockKey">Is called once if the swarm is locked.</param>
/// <param name="confirm">Gets the plan before the first manager is demoted, and throws to cancel.</param>
/// <param name="tell">Gets a line for each step.</param>
public sealed class ClusterExchange(
    IReadOnlyList<SshTarget> hosts, Ssh ssh, PackageFolder? packages, Func<string> askUnlockKey,
    Action<Types.ExchangeReport> confirm, Action<string> tell)
{
    private const int ClusterPort = 2377;
    private const string RetryAdvice = "Check 'docker node ls', then run the same command again";

    /// <summary>The node's availability before the exchange. skepd knows this label (NodeRoles).</summary>
    private const string ExchangeLabel = "skep.exchange";

    private IReadOnlyDictionary<SshTarget, HostFacts> _facts = new Dictionary<SshTarget, HostFacts>();

    /// <summary>What starts or ends; known once the plan was read.</summary>
    public IReadOnlyList<Types.ExchangedAutomation> Automation { get; private set; } = [];

    public IReadOnlyList<Types.SocketHolder> Holders { get; private set; } = [];

    /// <summary>Lets skepd manage a stock swarm.</summary>
    public async Task AdoptAsync(bool isTrial, CancellationToken cancellation)
    {
        await LookAsync(cancellation);
        await AdoptManagersAsync(isTrial, cancellation);
        await ReportHoldersAsync(isAdoption: true, isTrial, cancellation);
    }

    /// <summary>Lets the engines manage the cluster again.</summary>
    public async Task ReturnAsync(bool isTrial, CancellationToken cancellation)
    {
        await LookAsync(cancellation);
        await ReturnManagersAsync(isTrial, cancellation);
        await ReportHoldersAsync(isAdoption: false, isTrial, cancellation);
    }

    private async Task AdoptManagersAsync(bool isTrial, CancellationToken cancellation)
    {
        if (FirstOf(facts => facts.Skepd) is not { } manager)
        {
            manager = FirstOf(facts => facts.Engine) ?? throw new CommandException(
                "none of these hosts is a swarm manager. See: docker node ls");
            manager = await LeaderAsync(manager, HostFacts.EngineSocket, cancellation);
            using var stock = LinkTo(manager, HostFacts.EngineSocket);
            var others = await OtherManagersAsync(stock, manager, cancellation);
            // skepd would refuse too, but only after it has been installed.
            if (await stock.ClusterVolumeRefusalAsync(cancellation) is { } refusal)
                throw new CommandException($"nothing was changed. {refusal}");
            foreach (var host in hosts.Where(host => _facts[host].SkepVersion is null))
                await InstallAsync(host, isTrial, cancellation);
            if (isTrial && _facts[manager].SkepVersion is null)
                return;
            using var api = DockerApi.Connect(ssh, manager, HostFacts.SkepSocket);
            var skepd = new ExchangedManager(api, "/skep/adopt", askUnlockKey);
            if (!CanExchange(await skepd.LookAsync(cancellation), isAdoption: true, isTrial))
                return;
            await DemoteAsync(stock, others, cancellation);
            await HostLoop.UntilAsync(TimeProvider.System,
                $"timed out waiting for the demoted managers to get worker certificates. {RetryAdvice}",
                async () => (await skepd.LookAsync(cancellation)).OtherManagers.Count == 0, cancellation);
            Tell(manager, await skepd.ExchangeAsync(cancellation), "skepd");
        }
        else
        {
            tell($"{manager} already runs skepd as its manager{(isTrial ? "; the other hosts would be promoted" : "")}");
            if (isTrial)
                return;
        }
        using var managers = LinkTo(manager, HostFacts.SkepSocket);
        foreach (var host in hosts.Where(host => host != manager))
            await StandByAsync(host, managers, cancellation);
        await PromoteAsync(managers, manager, redirects: null, cancellation);
    }

    private async Task ReportHoldersAsync(bool isAdoption, bool isTrial, CancellationToken cancellation)
    {
        foreach (var host in hosts)
        {
            var printed = await ssh.RunAsync(host, HostScript.SocketTakenAt, cancellation: cancellation);
            long? takenAt = long.TryParse(printed, CultureInfo.InvariantCulture, out var seconds) ? seconds : null;
            if (isAdoption && isTrial && _facts[host].SkepVersion is null)
                takenAt = long.MaxValue;
            using var api = DockerApi.Connect(ssh, host, HostFacts.EngineSocket);
            var holders = await SocketHolders.FindAsync(api, takenAt, isAdoption, cancellation);
            if (isAdoption && !isTrial)
                await SocketHolders.RestartOwnAsync(api, holders, cancellation);
            Holders = [.. Holders, .. holders.Select(holder => holder with { Host = $"{host}" })];
        }
        foreach (var holder in Holders)
            tell(ExchangeNotes.Of(holder, isAdoption));
    }

    private async Task ReturnManagersAsync(bool isTrial, CancellationToken cancellation)
    {
        await using var redirects = new JoinRedirects(ssh, _facts, tell);
        if (FirstOf(facts => facts.Skepd) is { } manager)
        {
            manager = await LeaderAsync(manager, HostFacts.SkepSocket, cancellation);
            using var managers = LinkTo(manager, HostFacts.SkepSocket);
            var others = await OtherManagersAsync(managers, manager, cancellation);
            using var api = DockerApi.Connect(ssh, manager, HostFacts.SkepSocket);
            var skepd = new ExchangedManager(api, "/skep/return", askUnlockKey);
            var plan = await skepd.LookAsync(cancellation);
            foreach (var host in hosts.Where(host => _facts[host].LacksIptables))
                tell($"warning: {host} has no iptables. Install iptables or restart Docker there first. "
                    + "Otherwise its engine may not become a manager");
            if (!CanExchange(plan, isAdoption: false, isTrial))
                return;
            await DemoteAsync(managers, others, cancellation);
            foreach (var host in hosts.Where(host => host != manager && _facts[host].SkepVersion is not null))
                await LetGoAsync(host, cancellation);
            // The other engines are promoted as soon as they reach the stock manager.
            await redirects.StartAsync(manager, plan.ManagerAddr);
            Tell(manager, await skepd.ExchangeAsync(cancellation), "the engine");
        }
        else
        {
            manager = FirstOf(facts => facts.Engine) ?? throw new CommandException(
                "none of these hosts is a swarm manager. See: docker node ls");
            if (isTrial)
                return;
            using var api = DockerApi.Connect(ssh, manager, HostFacts.EngineSocket);
            var node = await api.Nodes.GetAsync(_facts[manager].Engine.NodeId, cancellation);
            await redirects.StartAsync(manager, node.ManagerStatus?.Addr ?? $"{node.Status.Addr}:{ClusterPort}");
        }
        using var stock = LinkTo(manager, HostFacts.EngineSocket);
        await PromoteAsync(stock, manager, redirects, cancellation);
    }

    private ManagerLink LinkTo(SshTarget host, string socket) => new(DockerApi.Connect(ssh, host, socket), host);

    private async Task LookAsync(CancellationToken cancellation)
    {
        var failures = new ConcurrentDictionary<SshTarget, string>();
        _facts = await HostFacts.ReadAllAsync(ssh, TimeProvider.System, hosts, (host, reason) => failures[host] = reason, cancellation);
        if (!failures.IsEmpty)
            throw new CommandException(
                "cannot inspect all hosts, so nothing was changed: "
                + $"{string.Join("; ", failures.Select(failure => $"{failure.Key}: {failure.Value}"))}");
    }

    private SshTarget? FirstOf(Func<HostFacts, SwarmPart> part) => hosts.FirstOrDefault(host => part(_facts[host]) is { IsActive: true, IsManager: true });

    /// <summary>The host of the leader: a new leader would look at all services anew, while the others are no managers.</summary>
    private async Task<SshTarget> LeaderAsync(SshTarget manager, string socket, CancellationToken cancellation)
    {
        using var managers = LinkTo(manager, socket);
        var leader = (await managers.NodesAsync(cancellation)).FirstOrDefault(node => node.IsLeader);
        return hosts.FirstOrDefault(host => _facts[host].Engine.NodeId == leader?.Id) ?? manager;
    }

    /// <summary>The managers besides this one. Their hosts must be known, since skepd is needed there, or must leave.</summary>
    private async Task<List<NodeFacts>> OtherManagersAsync(ManagerLink managers, SshTarget host, CancellationToken cancellation)
    {
        var known = _facts.Values.Select(facts => facts.Engine.NodeId).ToHashSet();
        var others = (await managers.NodesAsync(cancellation)).Where(node => node.Role == HostRole.Manager && node.Id != _facts[host].Engine.NodeId).ToList();
        var missing = others.Where(node => !known.Contains(node.Id)).Select(node => node.Hostname).ToList();
        return missing.Count == 0 ? others : throw new CommandException(
            $"nothing was changed. Name all managers of the cluster; these are missing: {string.Join(", ", missing)}");
    }

    private async Task InstallAsync(SshTarget host, bool isTrial, CancellationToken cancellation)
    {
        if (packages is null)
            throw new CommandException(
                $"{host} needs skepd, but no packages were found on this machine. Pass --packages with an unpacked "
                + "release archive or the folder that ./package made");
        tell($"{host}: skepd is {(isTrial ? "not installed yet, so the dry run cannot check the migration" : "installed")}");
        if (isTrial)
            return;
        await using var package = packages.For(_facts[host]);
        await ssh.RunAsync(host, HostScript.InstallSkepd, input: package, cancellation: cancellation);
    }

    private bool CanExchange(Types.ExchangeReport plan, bool isAdoption, bool isTrial)
    {
        tell($"cluster {plan.ClusterID}: {Amounts.Say((plan.Services, "service"), (plan.Tasks, "task"), (plan.Nodes, "node"))}");
        Automation = plan.Automation;
        foreach (var line in ExchangeNotes.Of(plan, isAdoption))
            tell(line);
        if (plan.Obstacles.Count > 0)
            throw new CommandException($"nothing was changed. {string.Join(' ', plan.Obstacles)}");
        if (!isTrial)
            confirm(plan);
        return !isTrial;
    }

    private async Task DemoteAsync(ManagerLink managers, List<NodeFacts> others, CancellationToken cancellation)
    {
        foreach (var node in others)
        {
            await managers.UpdateAsync(node.Id, spec =>
            {
                spec.Role = SwarmRole.Worker;
                if ((spec.Labels ??= []).TryAdd(ExchangeLabel, spec.Availability) && spec.Availability == "active")
                    spec.Availability = "pause";
            }, cancellation);
            await HostLoop.UntilAsync(TimeProvider.System, $"timed out waiting for {node.Hostname} to be "
                + $"demoted. {RetryAdvice}", async () => (await managers.NodesAsync(cancellation))
                .Any(other => other.Id == node.Id && other.Reachability is null), cancellation);
            tell($"{node.Hostname}: temporarily demoted");
        }
    }

    private void Tell(SshTarget host, Types.ExchangeReport result, string newManager) =>
        tell(string.Create(CultureInfo.InvariantCulture,
            $"{host}: {newManager} now manages the cluster, after {result.AwaySeconds:0.0} s without a manager; the "
            + $"previous manager's files are in {result.Backup}"));

    /// <summary>Lets skepd stand by beside an engine that is a worker, so that it can be promoted.</summary>
    private async Task StandByAsync(SshTarget host, ManagerLink managers, CancellationToken cancellation)
    {
        var nodes = await managers.NodesAsync(cancellation);
        var node = nodes.FirstOrDefault(node => node.Id == _facts[host].Engine.NodeId) ?? throw new CommandException(
            $"{host} is not a node of this cluster. Run the same command without that host");
        using var api = DockerApi.Connect(ssh, host, HostFacts.SkepSocket);
        if (await api.HasPartAsync(cancellation))
            return; // An earlier run got this far.
        await api.Swarm.JoinAsync(new Types.JoinRequest
        {
            ListenAddr = $"0.0.0.0:{ClusterPort}",
            AdvertiseAddr = node.Address,
            RemoteAddrs = [$"{nodes.First(other => other.IsLeader).Address}:{ClusterPort}"],
            JoinToken = await managers.TokenAsync(HostRole.Worker, cancellation),
        }, cancellation);
    }

    /// <summary>Takes skepd out of the cluster on a host whose manager was demoted. The engine stays a worker.</summary>
    private async Task LetGoAsync(SshTarget host, CancellationToken cancellation)
    {
        if (!_facts[host].Skepd.IsActive)
            return;
        using var api = DockerApi.Connect(ssh, host, HostFacts.SkepSocket);
        var skepd = new ExchangedManager(api, "/skep/return", askUnlockKey);
        // Only managers name their cluster. This one hears of its demotion a moment later than the others.
        await HostLoop.UntilAsync(TimeProvider.System, $"timed out waiting for {host} to be demoted. {RetryAdvice}", async () =>
            (await skepd.LookAsync(cancellation)).ClusterID.Length == 0, cancellation);
        await skepd.ExchangeAsync(cancellation);
    }

    private async Task PromoteAsync(ManagerLink managers, SshTarget first, JoinRedirects? redirects, CancellationToken cancellation)
    {
        foreach (var id in hosts.Where(host => host != first).Select(host => _facts[host].Engine.NodeId))
        {
            await managers.UpdateAsync(id, spec => spec.Role = SwarmRole.Manager, cancellation);
            await HostLoop.UntilAsync(
                TimeProvider.System,
                $"timed out waiting for {hosts.First(host => _facts[host].Engine.NodeId == id)} to become a manager. "
                + RetryAdvice,
                () => IsManagerAsync(id), cancellation);
            await managers.UpdateAsync(id, spec =>
            {
                if (spec.Labels?.Remove(ExchangeLabel, out var before) == true)
                    spec.Availability = before;
            }, cancellation);
            tell($"{hosts.First(host => _facts[host].Engine.NodeId == id)}: promoted to manager again");
        }

        async Task<bool> IsManagerAsync(string id)
        {
            var nodes = await managers.NodesAsync(cancellation);
            if (redirects is not null)
                await redirects.ReleaseAsync(nodes);
            return nodes.Any(node => node.Id == id && node.Reachability == "reachable");
        }
    }
}
