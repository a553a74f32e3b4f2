using Skep.Client;
using Skep.Hosts;
using Skep.Operations;
using Skep.Operations.Addons;
using Skep.Operations.Clusters;
using Skep.Operations.Recovery;
using Skep.Planning.Recovery;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Nodes;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Engine;
using Skep.Stacks;
using Skep.Volumes.Storage;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>
/// A cluster's life from bare hosts to skep uninstall, by the real operations. Each command is killed or meets failures a few
/// times, and is then repeated in peace.
/// </summary>
internal sealed class LifecycleSequence
{
    private const int Steps = 5;
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(60);

    private readonly int _seed;
    private readonly Random _random;
    private readonly EventLoop _loop = new();
    private readonly FaultCount _counts = new();
    private readonly LifecycleMutant _mutant;
    private readonly SimulatedCluster _cluster;
    private readonly Datacenter _datacenter;
    private readonly Cloud _cloud;
    private readonly LifecycleReferee _referee;
    private readonly PlainStacks _stacks;
    private readonly Releases _releases = new();
    private readonly FileEditor _editor;

    /// <summary>The hosts that the attempts of the present command have failed to reach.</summary>
    private readonly HashSet<Server> _unreached = [];
    private ClusterBackupInfo? _backup;
    private string _version = Releases.Former;
    private int _engine = 26;
    private bool _hasEnded;

    public LifecycleSequence(int seed, LifecycleMutant mutant, TextWriter? trace = null)
    {
        (_seed, _random, _mutant) = (seed, new Random(seed), mutant);
        var machines = Enumerable.Range(1, FileEditor.MaxMachines).Select(number => $"{Datacenter.Group}{number}");
        var hosts = Enumerable.Range(1, 12).Select(number => $"h{number}").ToList();
        _cluster = new(_loop, new Random(_random.Next()), new Trace(_loop, trace), [.. hosts, .. machines]);
        mutant.Attach(_cluster);
        _datacenter = new(_cluster, Violate);
        (_cloud, _stacks) = (new(_datacenter), new(_cluster, _datacenter.Api));
        (_referee, _editor) = (new(_datacenter, _cloud), new(_datacenter, _random, _releases.ClusterFile));
        foreach (var server in _datacenter.Servers.Take(hosts.Count))
            server.IsOn = true;
    }

    /// <summary>Runs an operation; in a dry run, returns what it costs.</summary>
    private delegate Task<ApplyResult?> Operation(OperationContext context, HostRequest options);

    private ClusterSpec Spec => ClusterFile.Open(_releases.ClusterFile);

    public SequenceResult Run()
    {
        using var releases = _releases;
        _loop.Start(async () =>
        {
            await LiveAsync();
            _hasEnded = true;
        });
        if (!_loop.Run(TimeSpan.FromHours(12), () => _hasEnded))
            _loop.Fail("commands end", "a command still runs");
        return new(_seed, _loop.Failure, _loop.Now, _cluster.Trace.Hash, _counts) { Option = "--lifecycle" };
    }

    private async Task LiveAsync()
    {
        await _cluster.StartLeaderAsync();
        _editor.Create();
        await ApplyAsync();
        var disaster = _random.Next(2 * Steps);
        for (var step = 0; step < Steps; step++)
        {
            for (var changes = _random.Next(3); changes > 0; changes--)
                await (_random.Next(3) == 0 ? _stacks.StopAsync() : _stacks.CreateAsync());
            await _loop.Delay(s_settling);
            await (step == disaster ? RecoverAsync() : _random.Next(6) switch
            {
                0 => UpgradeAsync(),
                1 => UpgradeEnginesAsync(),
                _ => EditAsync(),
            });
        }
        await UninstallAsync();
    }

    private Task EditAsync()
    {
        _editor.Edit();
        return ApplyAsync();
    }

    private Task ApplyAsync() => RepeatAsync("apply", DifferencesFromFile, async (context, options) =>
    {
        var monitor = new MonitorRequest { Image = _version == Releases.Former ? SystemImage.NameOf($"{_version}-0123456789ab") : null };
        return await ApplyOperation.RunAsync(context, ApplyRequest.Of(options, Spec, [monitor]), default);
    });

    private Task UpgradeAsync()
    {
        _version = SystemImage.Version;
        return RepeatAsync("upgrade", () => DifferencesFromFile().Concat(_referee.DifferencesAfterUpgrade()),
            async (context, options) => await UpgradeOperations.AllAsync(context, options, allowsDowngrade: false, default));
    }

    private Task UpgradeEnginesAsync()
    {
        var version = $"{++_engine}";
        return RepeatAsync("upgrade engines", () => _referee.DifferencesFrom(Spec with { EngineVersion = version }, _unreached),
            async (context, options) => await UpgradeOperations.EnginesAsync(context, options, version, default));
    }

    private async Task RecoverAsync()
    {
        // The simulation of volume commands covers their restores.
        foreach (var service in _cluster.State.Services.Values.Where(service => service.Spec.Task.Container.Mounts.Count > 0).ToList())
            await _datacenter.Api.SendAsync(new("DELETE", $"/services/{service.Id}"));
        var nodes = _cluster.State.Nodes.Values.OrderBy(node => node.Description.Hostname, StringComparer.Ordinal)
            .Select(node => new SavedNode(
            node.Id, node.Description.Hostname, _datacenter.IsVoter(node.Id),
                node.Spec.Availability == Wire.NodeSpec.Types.Availability.Drain,
            new Dictionary<string, string>(node.Spec.Annotations.Labels)));
        _backup = new("0123456789abcdef", _cluster.Clock.Wall, null, new(Datacenter.ClusterId, _version, [.. nodes], []));
        _cluster.Trace.Note("all nodes are lost");
        _cloud.LoseAll();
        await _datacenter.BurnAsync();
        if (_random.Next(2) == 0)
            File.Delete(_releases.ClusterFile);

        _version = SystemImage.Version;
        var hosts = _editor.TakeSpare(_random.Next(1, 5)).Select(server => server.Target).ToList();
        await RepeatAsync("cluster recover", () => DifferencesFromFile().Concat(_referee.DifferencesAfterRecovery()), async (context, options) =>
        {
            var request = new RecoverRequest(options, hosts, BackupStorage.At("s3:https://s3.test/backups", []), new("", "", null));
            (await RecoverOperation.RunAsync(context, request, default)).ThrowIfFailed();
            return null;
        });
    }

    private async Task UninstallAsync()
    {
        _editor.RemoveMachines();
        await ApplyAsync();
        // A volume that a moving task creates after the plan is not deleted.
        await _loop.Delay(TimeSpan.FromSeconds(10));
        var deletesData = _random.Next(2) == 0;
        _datacenter.IsEnding = true;
        await RepeatAsync("uninstall", () => _referee.DifferencesAfterUninstall(Spec, deletesData), async (context, options) =>
        {
            _datacenter.Abandoned = deletesData ? null : new HashSet<string>();
            await UninstallOperation.RunAsync(context, options, deletesData, default);
            return null;
        });
    }

    private IEnumerable<string> DifferencesFromFile() => _referee.DifferencesFrom(Spec, _unreached);

    /// <param name="differences">What must be empty after exit code 0.</param>
    private async Task RepeatAsync(string name, Func<IEnumerable<string>> differences, Operation operation)
    {
        _unreached.Clear();
        var options = new HostRequest(_releases.ClusterFile) { Packages = _releases.FolderOf(_version) };
        var outage = StartOutage();
        for (var attempts = _random.Next(4); attempts > 0; attempts--)
        {
            int[] odds = [0, 4, 15, 60];
            var faults = new CallFaults(odds[_random.Next(odds.Length)], 3 * odds[_random.Next(odds.Length)]);
            await AttemptAsync(name, operation, options, faults, differences);
            await _loop.Delay(_cluster.Between(0, 20));
        }
        await EndOutageAsync(outage);
        await _loop.Delay(s_settling);

        options = options with { AbandonedVolumes = await DataAtRiskAsync(operation, options) };
        if (await AttemptAsync(name, operation, options, new(), differences) is { } error)
            Violate(Invariant.Repeatable, $"skep {name} fails without a fault: {error}");
        // The user does what is left for hosts that ssh did not reach.
        foreach (var server in _unreached.Where(server => server.IsMember && !_cluster.State.Nodes.ContainsKey(server.Host.NodeId)))
            await _datacenter.LeaveAsync(server);
    }

    /// <returns>Why it has not succeeded; null if it has.</returns>
    private async Task<string?> AttemptAsync(
        string name, Operation operation, HostRequest options, CallFaults faults, Func<IEnumerable<string>> differences)
    {
        _cluster.Trace.Note($"skep {name} {faults} {string.Join(' ', options.AbandonedVolumes.Order(StringComparer.Ordinal))}");
        _datacenter.Abandoned = options.AbandonedVolumes;
        var process = new OperatorProcess(_datacenter, _cloud, _mutant, faults) { Backup = _backup };
        var outcome = await process.RunAsync(async context =>
        {
            if (await operation(context, options) is { Error: { } error } result)
                throw new CommandException(
                    error)
                { Details = [.. result.Failures.Select(failure => $"{failure.Key}: {failure.Value}")] };
        });
        _unreached.UnionWith(process.Unreached);
        _cluster.Trace.Note($"  {outcome}");
        _cluster.Trace.Write($"  {process.Message}");
        _counts.Add($"{name}: {outcome}".ToLowerInvariant());
        if (outcome != Outcome.Succeeded)
            return process.Message;
        if (differences().ToList() is [_, ..] found)
            Violate(Invariant.Matches, $"skep {name} exits with 0, but {string.Join(", ", found)}");
        return null;
    }

    /// <summary>The volumes that a dry run asks the user to name.</summary>
    private async Task<IReadOnlySet<string>> DataAtRiskAsync(Operation operation, HostRequest options)
    {
        ApplyResult? result = null;
        await new OperatorProcess(_datacenter, _cloud, _mutant, new()) { Backup = _backup }
            .RunAsync(async context => result = await operation(context, options with { IsDryRun = true }));
        return ((result as ApplyPlan)?.Costs ?? []).SelectMany(cost => cost.AtRisk).Select(data => data.Name).ToHashSet();
    }

    /// <summary>Sometimes one of several managers is off while the command is first tried.</summary>
    private Server? StartOutage()
    {
        if (_datacenter.Managers.ToList() is not { Count: >= 3 } managers || _random.Next(3) > 0)
            return null;
        var server = managers[_random.Next(managers.Count)];
        _cluster.Trace.Note($"{server.Name} loses power");
        server.IsOn = false;
        _loop.Start(server.Host.PowerOffAsync);
        return server;
    }

    private async Task EndOutageAsync(Server? server)
    {
        if (server is null)
            return;
        _cluster.Trace.Note($"{server.Name} is back");
        server.IsOn = true;
        if (_cluster.State.Nodes.ContainsKey(server.Host.NodeId))
            await server.Host.BootAsync();
    }

    /// <summary>After a violation that a mutant's run does not count, the servers may be in any state, so the run ends too.</summary>
    private void Violate(string invariant, string message)
    {
        if (_mutant.Counts(invariant))
            _loop.Fail(invariant, message);
        _hasEnded |= invariant == Invariant.Repeatable;
    }
}
