using System.Collections.Concurrent;
using Skep.Docker.Grants;
using Skep.Hosts.Access;
using Skep.Hosts.Namespaces;
using Skep.Hosts.Network;
using Skep.Hosts.Nodes;
using Skep.Planning.Nodes;
using Skep.Stacks;
using Skep.Stacks.Nodes;

namespace Skep.Hosts;

/// <summary>
/// Makes the cluster that cluster.yaml describes: looks at the hosts, makes the first changes of the plan, and looks again, until there is nothing left to change. So it
/// may be cut off at any moment, and the next run goes on from what is there.
/// </summary>
/// <param name="guard">Keeps the changes from costing data.</param>
/// <param name="tell">Gets what was done on a host, or what will be done on many.</param>
/// <param name="machines">Machines that providers make for the cluster; null for none. They join as they come up.</param>
public sealed class ClusterMaker(
    ClusterSpec spec, ISsh ssh, TimeProvider clock, PackageFolder? packages, NodeGuard guard, Action<SshTarget?, string> tell,
    ClusterMachines? machines = null) : IDisposable
{
    /// <summary>How long sshd may take on a machine that was made a moment ago and counts as up.</summary>
    private static readonly TimeSpan BootLimit = TimeSpan.FromMinutes(2);

    /// <summary>How long a host may take to fetch packages. It may have to wait for its own updates first.</summary>
    private static readonly TimeSpan PackagesLimit = TimeSpan.FromMinutes(20);

    /// <summary>The leader can report a manager as unreachable for this long after its restart.</summary>
    private static readonly TimeSpan ReachabilityLag = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan FirstNews = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LaterNews = TimeSpan.FromMinutes(1);

    /// <summary>A change that had to be made more often than this has no lasting effect, and is given up.</summary>
    private const int MostRepeats = 3;

    /// <summary>How often managers are asked, a second apart, before they count as gone.</summary>
    private const int MostTries = 20;

    private readonly Poller _poller = new(clock) { Interval = TimeSpan.FromSeconds(1) };
    private readonly ConcurrentDictionary<SshTarget, HostFacts> _facts = new();
    private readonly ConcurrentDictionary<SshTarget, string> _failures = new();
    private readonly Dictionary<(SshTarget, Type, string), int> _made = [];
    private readonly Dictionary<SshTarget, long> _booting =
        spec.Hosts.Where(host => host.IsNew).ToDictionary(host => host.Target, _ => clock.GetTimestamp());
    /// <summary>Hosts that are no longer what <see cref="_facts"/> says.</summary>
    private readonly ConcurrentDictionary<SshTarget, bool> _changed = new();
    private readonly HashSet<SshTarget> _wanted = [.. spec.Hosts.Select(host => host.Target)];
    /// <summary>The hosts that have the packages for their upgrade.</summary>
    private readonly HashSet<SshTarget> _prepared = [];
    private readonly ConcurrentBag<SshTarget> _unreachable = [];
    private readonly HashSet<string> _agreed = [];
    private readonly HashSet<string> _noted = [];
    /// <summary>See <see cref="NodeDrain.Turn"/>.</summary>
    private readonly AsyncLock _moveTurn = new();
    private readonly WorkerTokens _tokens = new(clock);
    /// <summary>A service can wait for one of its nodes at a time.</summary>
    private readonly AsyncLock _dataTurn = new();
    private volatile bool _isStopped;
    private bool _hasSeenAll;
    /// <summary>When the last change that concerns the quorum has ended.</summary>
    private long? _quorumChanged;
    private ManagerLink? _managers;

    /// <summary>The hosts on which a change failed, with the reasons.</summary>
    public IReadOnlyDictionary<SshTarget, string> Failures => _failures;

    /// <summary>Asks the user before hosts are let go or managers demoted, and throws if he does not agree.</summary>
    public Action<IReadOnlyList<HostChange>, IReadOnlyList<NodeCost>> Agree { get; init; } = (_, _) => { };

    /// <summary>Asks whether the hosts' own firewalls may get these rules. False goes on without them.</summary>
    public Func<IReadOnlyList<HostChange.OpenPorts>, bool> ApprovePorts { get; init; } = _ => false;

    /// <summary>The hosts that were asked, and have not failed.</summary>
    public IEnumerable<SshTarget> Answering => _facts.Keys;

    /// <summary>The hosts that did not answer.</summary>
    public IEnumerable<SshTarget> Unreachable => _unreachable;

    /// <summary>
    /// Is called once, when the cluster exists and its hosts can be what is wanted. It gets the spec, with the
    /// cluster's id and what the user has approved, and the hosts that have answered.
    /// </summary>
    public Action<ClusterSpec, IReadOnlySet<SshTarget>> Settled { get; init; } = (_, _) => { };

    /// <summary>Whether a step failed that services notice, so that no further one was made.</summary>
    public bool IsStopped => _isStopped;

    /// <summary>How long each kind of work took.</summary>
    public Dictionary<Phase, TimeSpan> Times { get; } = [];

    /// <summary>Null if there is no cluster.</summary>
    public string? ClusterId { get; private set; }

    /// <summary>What the last plan costs on the nodes that it takes away.</summary>
    public IReadOnlyList<NodeCost> Costs { get; private set; } = [];

    /// <summary>The nodes that the last plan saw.</summary>
    public IReadOnlyList<NodeFacts> Nodes { get; private set; } = [];

    /// <summary>The machines that the run creates, for the drains that follow when they have joined.</summary>
    public IReadOnlyList<HostSpec> MissingMachines { get; init; } = [];

    /// <summary>By name: the machines that leave. Their nodes are found by hostname if they never got their labels.</summary>
    public IReadOnlyDictionary<string, SshTarget> LeavingMachines { get; init; } = new Dictionary<string, SshTarget>();

    /// <summary>What the last plan compared.</summary>
    internal Observation Seen { get; private set; } = new(new Dictionary<SshTarget, HostFacts>(), [], null);

    /// <inheritdoc cref="Seen"/>
    internal ClusterSpec Spec => spec;

    private ChangePlanner Planner => field ??= new(guard) { MissingMachines = MissingMachines };

    /// <summary>Returns the changes that would be made, and makes none.</summary>
    public async Task<IReadOnlyList<HostChange>> PlanAsync(IReadOnlySet<SshTarget>? scope, CancellationToken cancellation)
    {
        await LookAsync(spec.Hosts.Select(host => host.Target), cancellation);
        var (_, changes, later, _, _) = await AssessAsync(await SeeClusterAsync(isDryRun: true, cancellation), scope, cancellation);
        CheckPackages(changes);
        HostFirewallPlan.RequireEditable(changes);
        await PrepareAsync(changes, isDryRun: true, cancellation);
        // skepd would reject settings that name certificates which the run has yet to install.
        var uncertified = changes.OfType<HostChange.CertifySkepd>().Select(change => change.Host.Target).Where(host => _facts[host].SkepdTls is null);
        var settings = changes.Where(change => change is HostChange.Configure && _facts[change.Host.Target].SkepVersion is not null);
        await HostLoop.AskAsync(clock, settings.ExceptBy(uncertified, change => change.Host.Target), change => change.Host.Target,
            (change, stop) => new HostWork(spec, ssh, clock, packages)
                .CheckSettingsAsync(change.Host, _facts[change.Host.Target], stop), Fail, cancellation);
        return [.. changes.Concat(later).Where(change => !_failures.ContainsKey(change.Host.Target))];
    }

    /// <summary>Reads the cluster's users. Unless it is a dry run, the cluster keeps them from now on.</summary>
    /// <returns>Null if no manager answers.</returns>
    internal async Task<HostAccess?> ReadAccessAsync(bool isDryRun, CancellationToken cancellation)
    {
        await LookAsync(spec.Hosts.Select(host => host.Target), cancellation);
        await SeeClusterAsync(isDryRun, cancellation);
        return spec.Access;
    }

    /// <summary>After <see cref="PlanAsync"/>: what would change of the namespaces.</summary>
    public async Task<IReadOnlyList<string>> PlanNamespacesAsync(CancellationToken cancellation) => _managers is null
        ? [.. spec.Namespaces.Select(space => $"create namespace {space.Name}")]
        : await new ClusterNamespaces(_managers.Api).ApplyAsync(spec.Namespaces, isDryRun: true, cancellation);

    /// <param name="scope">The hosts that may be changed; null for all.</param>
    public async Task<IReadOnlyList<NodeFacts>> MakeAsync(IReadOnlySet<SshTarget>? scope, CancellationToken cancellation)
    {
        await LookAsync(spec.Hosts.Where(host => host.Role == HostRole.Manager || scope?.Contains(host.Target) != false).Select(host => host.Target), cancellation);
        var isSettled = false;
        while (true)
        {
            var isComplete = machines is null
                ? await LookAtBootingAsync(scope, cancellation)
                : await TakeInMachinesAsync(machines, cancellation);
            if (!isComplete && !spec.Managers.Any(host => _facts.ContainsKey(host.Target)))
            {
                await _poller.NextAsync(cancellation);
                continue;
            }
            var seen = await SeeClusterAsync(isDryRun: false, cancellation);
            // The reasons why the managers failed say more than that there is none.
            if (ClusterId is null && spec.Managers.Any() && spec.Managers.All(host => _failures.ContainsKey(host.Target)))
                return [];
            // A manager that does not answer may hold the cluster of an interrupted run, so none is created without it.
            if ((ClusterId ?? spec.ClusterId) is null
                && spec.Managers.FirstOrDefault(host => !_facts.ContainsKey(host.Target)) is { } silent)
            {
                if (_failures.ContainsKey(silent.Target))
                {
                    tell(null, $"note: no cluster is created without the manager {silent.Target}. Repair that host, or leave it out");
                    return [];
                }
                await _poller.NextAsync(cancellation);
                continue;
            }
            (seen, var plan, var later, _, _) = await AssessAsync(seen, scope, cancellation);
            // All hosts must hear of one that comes or goes, whatever the scope.
            if (scope is not null && !_hasSeenAll && plan.Any(ConcernsAll))
            {
                _hasSeenAll = true;
                await LookAsync(spec.Hosts.Select(host => host.Target).Where(host => !_facts.ContainsKey(host) && !_failures.ContainsKey(host)), cancellation);
                continue;
            }
            CheckPackages(plan);
            guard.Check(Costs);
            HostFirewallPlan.RequireEditable(plan);
            if (spec.OpensPorts is null && DecidePorts(seen, plan) is { } opensPorts)
            {
                spec = spec with { OpensPorts = opensPorts };
                continue;
            }
            AskFor(plan.Concat(later).Where(change => ClusterPlan.IsLoss(spec, change)));
            await PrepareAsync(plan, isDryRun: false, cancellation);
            if (ClusterId is not null && !isSettled && !_isStopped)
            {
                isSettled = true;
                Settled(spec with { ClusterId = ClusterId }, _facts.Keys.ToHashSet());
            }
            var changes = plan.Where(change => !_failures.ContainsKey(change.Host.Target) && !(_isStopped && change.Disturbs) && !(change is HostChange.Remove && !isComplete)).ToList();
            // Before the labels that lead nodes to them.
            if (_managers is not null && (changes is [{ Phase: Phase.Node }, ..] || (changes.Count == 0 && scope is null)))
            {
                foreach (var made in await new ClusterNamespaces(_managers.Api).ApplyAsync(spec.Namespaces, isDryRun: false, cancellation))
                    tell(null, $"{made}: done");
            }
            if (changes.Count == 0 && isComplete)
            {
                foreach (var waiting in spec.ChangesOnlyAccess ? [] : ClusterPlan.Waiting(spec, seen, scope))
                    tell(waiting.Host.Target,
                        "is no longer in cluster.yaml; it stays in the cluster until all listed hosts have joined");
                return seen.Nodes;
            }
            if (changes.Count == 0 || WaitsForManagers(changes, seen))
            {
                await _poller.NextAsync(cancellation);
                continue;
            }
            await MakeAsync([.. changes.TakeWhile(change => change.Phase == changes[0].Phase)], seen, cancellation);
        }
    }

    private bool WaitsForManagers(List<HostChange> changes, Observation seen) =>
        _quorumChanged is { } changed && clock.GetElapsedTime(changed) < ReachabilityLag
        && changes.Exists(change => change.Phase == changes[0].Phase && ClusterPlan.Danger(spec, change, seen.Nodes) is not null);

    private bool ConcernsAll(HostChange change) => change switch
    {
        HostChange.SetPeers or HostChange.SetFirewall => true,
        HostChange.Join => spec.Mesh is not null || spec.HasFirewall || spec.OpensPorts == true,
        HostChange.OpenPorts or HostChange.Remove => spec is { OpensPorts: true, ChangesOnlyAccess: false },
        _ => false,
    };

    /// <returns>Null while no firewall needs a rule.</returns>
    private bool? DecidePorts(Observation seen, IEnumerable<HostChange> plan) =>
        HostFirewallPlan.IsApproved(seen) ? true
        : plan.OfType<HostChange.OpenPorts>().ToList() is [_, ..] changes ? ApprovePorts(changes)
        : null;

    private async Task<AssessedPlan> AssessAsync(Observation seen, IReadOnlySet<SshTarget>? scope, CancellationToken cancellation)
    {
        NodeFacts Labelled(NodeFacts node) => node.Host is null && LeavingMachines.TryGetValue(node.Hostname, out var target)
            ? node with { Labels = new Dictionary<string, string>(node.Labels) { [NodeFacts.HostLabel] = $"{target}", [NodeFacts.MachineLabel] = node.Hostname } }
            : node;
        seen = seen with { Nodes = [.. seen.Nodes.Select(Labelled)] };
        var plan = await Planner.PlanAsync(spec, _managers?.Api, seen, scope, _failures.Keys.ToHashSet(), cancellation);
        if (_managers is not null)
            await WorkerTokens.CheckManagersAsync(_managers.Api, plan.Changes, cancellation);
        (Seen, Nodes, Costs) = (plan.Seen, plan.Seen.Nodes, plan.Costs);
        foreach (var note in plan.Notes.Where(_noted.Add))
            tell(null, $"note: {note}");
        return plan;
    }

    /// <summary>A new machine's silence is no failure yet, so it is asked again.</summary>
    /// <returns>Whether all have answered or failed.</returns>
    private async Task<bool> LookAtBootingAsync(IReadOnlySet<SshTarget>? scope, CancellationToken cancellation)
    {
        var booting = _booting.Keys.Where(host => scope?.Contains(host) != false).ToList();
        await LookAsync(booting, cancellation);
        return !booting.Exists(_booting.ContainsKey);
    }

    /// <summary>Adds the machines that have come up since the last look.</summary>
    /// <returns>Whether no more will come.</returns>
    private async Task<bool> TakeInMachinesAsync(ClusterMachines machines, CancellationToken cancellation)
    {
        if (!machines.IsComplete)
            await machines.LookAsync(cancellation);
        var arrived = machines.Hosts.Where(host => !_wanted.Contains(host.Target)).ToList();
        foreach (var host in arrived.Where(host => host.IsNew))
            _booting[host.Target] = clock.GetTimestamp();
        spec = spec with { Hosts = [.. spec.Hosts, .. arrived] };
        _wanted.UnionWith(arrived.Select(host => host.Target));
        await LookAsync(arrived.Select(host => host.Target).Union(_booting.Keys).ToList(), cancellation);
        return machines.IsComplete && _booting.Count == 0;
    }

    /// <exception cref="CommandException">There is nothing to install on managers.</exception>
    private void CheckPackages(IReadOnlyList<HostChange> changes)
    {
        foreach (var host in changes.OfType<HostChange.InstallSkepd>().Select(install => install.Host.Target))
        {
            if (packages is null)
                throw new CommandException(
                    $"{host} needs skepd, but no packages were found on this machine. Pass --packages with an unpacked "
                    + "release archive or the folder that ./package made");
            packages.FilesFor(_facts[host]);
        }
    }

    private void AskFor(IEnumerable<HostChange> losses)
    {
        var news = losses.Where(loss => !_agreed.Contains(loss.Host.Target.ToString())).ToList();
        if (news.Count > 0)
            Agree(news, Costs);
        _agreed.UnionWith(news.Select(loss => loss.Host.Target.ToString()));
    }

    /// <summary>Lets all hosts fetch the packages for their upgrades. If one of them cannot have its version, no host is drained.</summary>
    /// <param name="isDryRun">Only check that the hosts' package sources have the version.</param>
    private async Task PrepareAsync(IReadOnlyList<HostChange> changes, bool isDryRun, CancellationToken cancellation)
    {
        var upgrades = changes.OfType<HostChange.UpgradeEngine>().Where(upgrade => !_failures.ContainsKey(upgrade.Host.Target) && _prepared.Add(upgrade.Host.Target)).ToList();
        if (upgrades.Count > 0)
            tell(null, $"{(isDryRun ? "looking up" : "downloading")} Docker Engine {upgrades[0].To} on {Amounts.Say((upgrades.Count, "host"))}");
        var work = new HostWork(spec, ssh, clock, packages);
        await HostLoop.AskAsync(clock, upgrades, upgrade => upgrade.Host.Target, (upgrade, stop) => work.PrepareAsync(upgrade, isDryRun, stop), (host, reason) =>
        {
            _isStopped = true;
            Fail(host, reason);
        }, cancellation, limit: PackagesLimit);
    }

    private async Task MakeAsync(List<HostChange> changes, Observation seen, CancellationToken cancellation)
    {
        var phase = changes[0].Phase;
        // Changes that concern the quorum are made one by one, with a new look after each. The leader comes last, so that the leadership moves only once.
        if (changes[0].IsAlone)
        {
            changes = [changes.OrderBy(change => seen.NodeOf(change.Host.Target)?.IsLeader == true).First()];
            await AskAnotherThanAsync(changes[0].Host.Target, cancellation);
        }
        else if (phase != Phase.Ports)
        {
            foreach (var (text, count) in changes.CountBy(change => change.Text).Where(same => same is { Key: not "", Value: > 1 }))
                tell(null, $"{count} hosts: {text}");
        }
        var began = clock.GetTimestamp();
        // The tasks of these workers move to the others, so at most a tenth of the workers is drained at a time.
        var atOnce = phase is Phase.Worker or Phase.WorkerRemoval ? Math.Max(1, seen.Nodes.Count(node => node.Role == HostRole.Worker) / 10) : HostLoop.AtOnce;
        await Concurrently.ForEachAsync(changes, atOnce, (change, stop) =>
        {
            Task ChangeAsync() => MakeAsync(change, seen, changes.Count == 1 ? FirstNews : LaterNews, stop);
            var hasWaitingData = Planner.CostOf(change) is { Action: NodeAction.Maintenance } cost
                && cost.Data.Any(data => data.IsUnpinned);
            return hasWaitingData ? _dataTurn.RunAsync(ChangeAsync) : ChangeAsync();
        }, cancellation);
        Times[phase] = Times.GetValueOrDefault(phase) + clock.GetElapsedTime(began);
        if (changes[0].IsAlone)
            _quorumChanged = clock.GetTimestamp();
        foreach (var change in changes)
        {
            var key = (change.Host.Target, change.GetType(), change.Goal);
            if ((_made[key] = _made.GetValueOrDefault(key) + 1) > MostRepeats)
                _failures.TryAdd(change.Host.Target,
                    "this step keeps repeating without effect: "
                    + $"{(change.Text.Length > 0 ? change.Text : "label the node with its host")}. See: skep doctor");
        }
        await LookAsync(_wanted.Where(host => _changed.ContainsKey(host) && !_failures.ContainsKey(host)), cancellation);
        _changed.Clear();
    }

    /// <summary>Finds another manager to ask when the present one is about to stop or to be demoted.</summary>
    private async Task AskAnotherThanAsync(SshTarget host, CancellationToken cancellation)
    {
        if (_managers?.Host == host && await ManagerLink.FindAsync(spec, ssh, _facts.Where(facts => facts.Key != host).ToDictionary(), cancellation) is { } other)
        {
            _managers.Dispose();
            _managers = other.Link;
        }
    }

    /// <param name="news">After so long the user is told what takes its time.</param>
    private async Task MakeAsync(HostChange change, Observation seen, TimeSpan news, CancellationToken cancellation)
    {
        // Another host of the same batch has failed.
        if (_isStopped && change.Disturbs)
            return;
        var host = change.Host.Target;
        var began = clock.GetTimestamp();
        try
        {
            if (ClusterPlan.Danger(spec, change, seen.Nodes) is { } danger)
                throw new CommandException(danger);
            var managers = spec.Managers.Where(manager => seen.NodeOf(manager.Target) is { Role: HostRole.Manager } && _facts.ContainsKey(manager.Target))
                .Select(manager => HostWork.AdvertisedBy(spec, manager, _facts[manager.Target])).ToList();
            var drain = _managers is null
                ? null
                : new NodeDrain(_managers.Api, guard, clock, text => tell(host, text)) { Turn = _moveTurn };
            var all = _facts.Select(host => host.Value);
            var work = new HostWork(spec, ssh, clock, packages) { Drain = drain, Tokens = _tokens, AllHosts = all }
                .DoAsync(change, _facts.GetValueOrDefault(host), _managers, managers, cancellation);
            for (var pause = news; await Task.WhenAny(work, Task.Delay(pause, clock, CancellationToken.None)) != work
                && change.Text.Length > 0; pause = LaterNews)
                tell(host, change.Text + " …");
            if (await work is { } facts)
                _facts[host] = facts;
            else
                _changed[host] = true;
            if (change.Text.Length > 0)
                tell(host, string.Create(CultureInfo.InvariantCulture,
                    $"{change.Text}: done in {clock.GetElapsedTime(began).TotalSeconds:0.0} s"));
        }
        catch (CommandException e)
        {
            _isStopped |= change.Disturbs;
            Fail(host, e.Reason);
        }
    }

    /// <summary>Lets a host leave its swarm, unless it is another node by now.</summary>
    public static Task LeaveAsync(ISsh ssh, SshTarget host, string nodeId, CancellationToken cancellation) =>
        ssh.RunAsync(host, HostScript.Leave, [nodeId], cancellation: cancellation);

    /// <summary>Lets docker contexts of the form ssh://USER@HOST reach the managers through each of them.</summary>
    /// <param name="nodes">The cluster's nodes.</param>
    /// <returns>The managers, first one that answers.</returns>
    public async Task<IReadOnlyList<SshTarget>> ShowManagersAsync(IReadOnlyList<NodeFacts> nodes, CancellationToken cancellation)
    {
        if (_managers?.Host is not { } first)
            return [];
        var seen = new Observation(_facts, nodes, ClusterId);
        List<SshTarget> managers = [first, .. spec.Managers.Select(host => host.Target).Where(host => host != first && seen.NodeOf(host)?.Role == HostRole.Manager)];
        // Those that do not answer now are told at the next run.
        await HostLoop.AskAsync(clock, managers.Where(_facts.ContainsKey), host => host, (host, stop) =>
            ssh.RunAsync(host, HostScript.ShowManagers, [spec.ManagerSocket], cancellation: stop), (_, _) => { }, cancellation);
        return managers;
    }

    /// <summary>Whether ssh to a host logs in to the very account that runs this program.</summary>
    public bool IsThisAccount(SshTarget host)
    {
        const string BootId = "/proc/sys/kernel/random/boot_id";
        return (host.User ?? Environment.UserName) == Environment.UserName
            && _facts.TryGetValue(host, out var facts) && facts.Hostname == System.Net.Dns.GetHostName()
            && File.Exists(BootId) && facts.BootId == File.ReadAllText(BootId).Trim();
    }

    public void Dispose() => _managers?.Dispose();

    /// <summary>Asks hosts for their facts. A host that is just joining a swarm, perhaps because of an interrupted run, is asked again until it has joined.</summary>
    private async Task LookAsync(IEnumerable<SshTarget> hosts, CancellationToken cancellation)
    {
        var asked = hosts.ToList();
        for (var tries = 0; asked.Count > 0 && tries < MostTries; tries++)
        {
            if (tries > 0)
                await _poller.NextAsync(cancellation);
            await LookOnceAsync(asked, cancellation);
            asked = [.. asked.Where(host => _facts.TryGetValue(host, out var facts) && (facts.Engine.State == "pending" || facts.Skepd.State == "pending"))];
        }
    }

    private Task LookOnceAsync(IEnumerable<SshTarget> hosts, CancellationToken cancellation) => HostLoop.AskAsync(clock, hosts, host => host, async (host, stop) =>
    {
        var isNew = !_facts.TryGetValue(host, out var former);
        var facts = await HostFacts.ReadAsync(ssh, host, stop);
        _facts[host] = facts;
        lock (_booting)
            _booting.Remove(host);
        if (isNew && !spec.ChangesOnlyAccess)
            tell(host, $"{facts.Hostname}: {facts.System}, {(facts.EngineVersion is { } engine ? $"engine {engine}" : "no engine")}{(facts.SkepVersion is { } skepd ? $", skepd {skepd}" : "")}");
        if (facts.Wrapper is { IsEnabled: true, AreGpusUnknown: true } && former?.Wrapper?.AreGpusUnknown != true)
            tell(host, "warning: nvidia-smi fails, so the node's GPU labels are not updated. Run it there to see why");
        if (isNew && facts.SystemImages is [] && spec.SystemImage is { } image && image.For(facts.Architecture) is null)
            tell(host, $"warning: cannot install the system image: {SystemImage.Missing(facts.Architecture)}");
    }, FailUnlessBooting, cancellation);

    private void FailUnlessBooting(SshTarget host, string reason)
    {
        lock (_booting)
        {
            if (_booting.TryGetValue(host, out var began) && clock.GetElapsedTime(began) < BootLimit)
                return;
            _booting.Remove(host);
        }
        _unreachable.Add(host);
        Fail(host, reason);
    }

    private async Task<Observation> SeeClusterAsync(bool isDryRun, CancellationToken cancellation)
    {
        for (var tries = 0; ; tries++)
        {
            try
            {
                if (_managers is null && await ManagerLink.FindAsync(spec, ssh, _facts, cancellation) is { } found)
                    (_managers, ClusterId) = found;
                if (_managers is not null)
                    return await ReadClusterAsync(_managers.Api, isDryRun, cancellation);
                if (ClusterId is null)
                    return new Observation(_facts, [], null);
                throw new CommandException(
                    "no manager is responding any more. Check the log on a manager: journalctl -u skepd");
            }
            catch (CommandException) when (ClusterId is not null && tries < MostTries)
            {
                // This manager is gone or restarting. Another one may answer, or this one a moment later.
                _managers?.Dispose();
                _managers = null;
                await _poller.NextAsync(cancellation);
            }
        }
    }

    /// <summary>The users are read each time, so that a long run does not bring back one who is revoked meanwhile.</summary>
    private async Task<Observation> ReadClusterAsync(DockerApi api, bool isDryRun, CancellationToken cancellation)
    {
        var (nodes, services) = (await api.Nodes.ListAllAsync(cancellation), await api.Services.ListAsync(cancellation));
        var granted = services.Where(service => HostGrant.IsIn(service.Spec) || HostGrant.IsIn(service.PreviousSpec));
        var seen = new Observation(_facts, NodeFacts.From([.. nodes.Where(node => node.IsTrusted())], services), ClusterId)
        {
            UntrustedNodes = nodes.Where(node => !node.IsTrusted()).ToDictionary(node => node.ID, node => node.Description.Hostname),
            GrantedServices = [.. granted.Select(service => service.Spec)],
        };
        var hasFirewall = spec.HasFirewall || _facts.Any(host => host.Value.Network.HostFirewall is not null);
        if (hasFirewall && (await api.Swarm.GetAsync(cancellation)).DataPathPort is > 0 and var port)
            seen = seen with { DataPort = port };
        spec = spec with { Access = await new AccessSetup(api, ssh, isDryRun, text => tell(null, text)).ReadAsync(spec, seen, cancellation) };
        return seen;
    }

    private void Fail(SshTarget host, string reason)
    {
        // The plan goes on without the host.
        _facts.TryRemove(host, out _);
        if (_failures.TryAdd(host, reason))
            tell(host, "FAILED: " + reason);
    }
}
