using System.Text;
using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Hosts;
using Skep.Hosts.Access;
using Skep.Hosts.Rotation;
using Skep.Operations;
using Skep.Operations.Clusters;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Nodes;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Engine;
using Skep.Stacks;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>
/// Rotates a cluster's keys several times. Each rotation is killed or meets failures a few times, with skep apply in between,
/// and is then repeated in peace.
/// </summary>
internal sealed class RotationSequence
{
    private const int Rotations = 2;
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(60);

    private readonly int _seed;
    private readonly Random _random;
    private readonly EventLoop _loop = new();
    private readonly FaultCount _counts = new();
    private readonly RotationMutant _mutant;
    private readonly SimulatedCluster _cluster;
    private readonly Datacenter _datacenter;
    private readonly Releases _releases = new();
    private List<Server> _servers = [];
    private HashSet<string> _abandoned = [];
    private bool _hasEnded;

    public RotationSequence(int seed, RotationMutant mutant, TextWriter? trace = null, int hosts = 5)
    {
        (_seed, _random, _mutant) = (seed, new Random(seed), mutant);
        _cluster = new(_loop, new Random(_random.Next()), new Trace(_loop, trace), hosts);
        _datacenter = new(_cluster, Violate);
    }

    private HostRequest Options =>
        new(_releases.ClusterFile) { Packages = _releases.FolderOf(SystemImage.Version), AbandonedVolumes = _abandoned };

    private Wire.Config Users => _cluster.State.Configs.ByName(UserList.ConfigName)!;

    public SequenceResult Run() => Run(async () =>
    {
        await CreateClusterAsync(managers: _random.Next(1, 4), workers: _random.Next(1, 3));
        for (var rotation = 0; rotation < Rotations; rotation++)
            await RotateAsync();
    });

    /// <summary>One rotation finds an interrupted drain on each worker, after their engines have their new certificates.</summary>
    public SequenceResult RunWithInterruptedDrains() => Run(async () =>
    {
        await CreateClusterAsync(managers: 1, workers: _datacenter.Servers.Count - 1, tls: "all");
        await _loop.Delay(s_settling);
        var rotation = SucceedAsync(
            "cluster rotate-keys", context => RotateKeysOperation.RunAsync(context, new(Options, RotatedKeys.All), default));
        foreach (var isRotating in (bool[])[true, false])
        {
            while (new UserList(Users.Spec.Annotations.Labels).IsRotating != isRotating && !rotation.IsCompleted)
                await _loop.Delay(TimeSpan.FromMilliseconds(50));
        }
        foreach (var path in _servers.Skip(1).Select(server => $"/nodes/{server.Host.NodeId}"))
        {
            var node = JsonNode.Parse((await _datacenter.Api.SendAsync(new("GET", path))).Body)!;
            node["Spec"]!["Labels"]![SpareManagers.MaintenanceLabel] = "true";
            var update = new ApiRequest("POST", $"{path}/update?version={node["Version"]!["Index"]}", node["Spec"]!.ToJsonString());
            if (await _datacenter.Api.SendAsync(update) is { IsSuccess: false } refusal)
                throw new InvalidOperationException(refusal.Body);
        }
        await rotation;
        if (_cluster.State.Nodes.Values.Any(node => node.Spec.Annotations.Labels.ContainsKey(SpareManagers.MaintenanceLabel)))
            Violate(Invariant.Matches, "exit 0, but a node is still under maintenance");
    });

    private SequenceResult Run(Func<Task> commands)
    {
        using var releases = _releases;
        _loop.Start(async () =>
        {
            await commands();
            _hasEnded = true;
        });
        if (!_loop.Run(TimeSpan.FromHours(6), () => _hasEnded))
            _loop.Fail("commands end", "a command still runs");
        return new(_seed, _loop.Failure, _loop.Now, _cluster.Trace.Hash, _counts) { Option = "--rotation" };
    }

    private async Task CreateClusterAsync(int managers, int workers, string? tls = null)
    {
        await _cluster.StartLeaderAsync();
        _servers = [.. _datacenter.Servers.Take(managers + workers)];
        _servers.ForEach(server => server.IsOn = true);
        var hosts = _servers.Select((server, index) => new HostSpec(server.Target, index < managers ? HostRole.Manager : HostRole.Worker));
        File.WriteAllText(_releases.ClusterFile, ClusterFile.Write(new() { Name = "simulation", Hosts = [.. hosts] })
            + $"wireguard: true\nfirewall: false\ntls: {tls ?? (_random.Next(2) == 0 ? "all" : "managers")}\n");
        await SucceedAsync("apply", ApplyAsync);
        var stacks = new PlainStacks(_cluster, _datacenter.Api);
        for (var services = _random.Next(1, 4); services > 0; services--)
            await stacks.CreateAsync();
    }

    private async Task RotateAsync()
    {
        await SucceedAsync("access grant", GrantAsync);
        await _loop.Delay(s_settling);
        var keys = _random.Next(3) > 0 ? RotatedKeys.All : (RotatedKeys)_random.Next(1, 3);
        var (former, kept) = (FormerKeys(keys), Kept());
        Task RunAsync(OperationContext context) => RotateKeysOperation.RunAsync(context, new(Options, keys), default);

        var isDone = false;
        for (var attempts = _random.Next(4); attempts > 0 && !isDone; attempts--)
        {
            int[] odds = [0, 8, 30, 80];
            var faults = new CallFaults(odds[_random.Next(odds.Length)], 3 * odds[_random.Next(odds.Length)]);
            isDone = await AttemptAsync($"cluster rotate-keys {keys}", RunAsync, faults) is null;
            await _loop.Delay(_cluster.Between(0, 20));
            CheckTunnels();
            if (_random.Next(4) == 0)
                await AttemptAsync("apply", ApplyAsync, new());
        }
        if (!isDone)
            await SucceedAsync($"cluster rotate-keys {keys}", RunAsync);

        CheckTunnels();
        var accepted = Accepted();
        if (former.FindIndex(key => accepted.Contains(key, StringComparison.Ordinal)) is >= 0 and var index)
            Violate(Invariant.NoFormerKey, $"exit 0, but a host or the cluster still has: {former[index]}");
        if (_servers.Find(server => server.Keys.RotationMark is not null) is { } marked)
            Violate(Invariant.Matches, $"exit 0, but {marked.Name} is still marked");
        if (new UserList(Users.Spec.Annotations.Labels).IsRotating)
            Violate(Invariant.Matches, "exit 0, but grants still warn of the rotation");
        if (kept.Except(Kept()).FirstOrDefault() is { } lost)
            Violate(Invariant.Undisturbed, $"this no longer holds: {lost}");
    }

    private List<string> FormerKeys(RotatedKeys keys)
    {
        // A certificate's first line has its random serial number, and is the same in PEM and in a label.
        static string Start(string base64) => base64[..64];
        var authority = Start(Users.Spec.Data.ToStringUtf8().Split('\n')[1]);
        var credentials = new UserList(Users.Spec.Annotations.Labels).Credentials.Values.Select(Start);
        return
        [
            .. keys.HasFlag(RotatedKeys.WireGuard) ? _servers.Select(server => server.Keys.MeshKey!) : [],
            .. keys.HasFlag(RotatedKeys.ApiAuthority) ? credentials.Append(authority) : [],
        ];
    }

    /// <summary>All that hosts and managers trust, as one text.</summary>
    private string Accepted()
    {
        var text = new StringBuilder();
        foreach (var keys in _servers.Select(server => server.Keys))
            text.AppendJoin('\n', keys.SkepdFiles.Concat(keys.EngineFiles)).AppendJoin('\n', keys.Peers).Append(keys.MeshKey);
        foreach (var config in _cluster.State.Configs.Values)
            text.Append(config.Spec.Data.ToStringUtf8()).AppendJoin('\n', config.Spec.Annotations.Labels.Values);
        return text.ToString();
    }

    /// <summary>What a rotation must leave as it is.</summary>
    private List<string> Kept()
    {
        var restartsEngines = _servers.Exists(server => server.Keys.EngineFiles.Count > 0);
        return
        [
            .. new UserList(Users.Spec.Annotations.Labels).Users.Select(user => $"{Grant.Of(user)}"),
            .. from node in _cluster.State.Nodes.Values
               where !_datacenter.IsVoter(node.Id)
               select $"{node.Description.Hostname} is {node.Spec.Availability}, with {node.Spec.Annotations.Labels.Count} labels",
            .. from task in _cluster.State.Tasks.All
               where !restartsEngines && task.State == Wire.TaskState.Running
               select $"task {task.Id} runs",
        ];
    }

    private void CheckTunnels()
    {
        foreach (var server in _servers)
        {
            if (_servers.Find(other => !server.Keys.Admits(other)) is { } cutOff)
                Violate(Invariant.Connected, $"{server.Name} does not know the key of {cutOff.Name}");
        }
    }

    private async Task ApplyAsync(OperationContext context) =>
        (await ApplyOperation.RunAsync(context, ApplyRequest.Of(Options, ClusterFile.Open(Options.File), []), default)).ThrowIfFailed();

    private async Task GrantAsync(OperationContext context)
    {
        using var api = context.OpenApi($"{_servers[0].Target}", null);
        var users = new ClusterUsers(api);
        var list = (await users.ReadAsync(default))!.List;
        var grant = new GrantRequest("ci") { Project = "shop", Days = _random.Next(1, 400) }.Resolve(list);
        var credential = Credential.Issue(grant, context.Clock.GetUtcNow());
        await users.GrantAsync(grant.Name, credential, list.Credentials.GetValueOrDefault("ci"), default);
    }

    private async Task SucceedAsync(string name, Func<OperationContext, Task> operation)
    {
        if (await AttemptAsync(name, operation, new()) is { } error)
            Violate(Invariant.Repeatable, $"skep {name} fails without a fault: {error}");
    }

    /// <returns>Why it has not succeeded; null if it has.</returns>
    private async Task<string?> AttemptAsync(string name, Func<OperationContext, Task> operation, CallFaults faults)
    {
        _cluster.Trace.Note($"skep {name} {faults}");
        var process = new OperatorProcess(_datacenter, new(_datacenter), _mutant, faults);
        var outcome = await process.RunAsync(operation);
        _cluster.Trace.Note($"  {outcome}");
        _cluster.Trace.Write($"  {process.Message}");
        _counts.Add($"{name}: {outcome}".ToLowerInvariant());
        // A drain may leave the volumes of a plain stack behind, and the user agrees.
        var volumes = _cluster.Hosts.SelectMany(host => host.Volumes.Keys).ToHashSet();
        if (outcome == Outcome.Refused && !_abandoned.SetEquals(volumes))
        {
            _abandoned = volumes;
            return await AttemptAsync(name, operation, faults);
        }
        return outcome == Outcome.Succeeded ? null : process.Message;
    }

    private void Violate(string invariant, string message)
    {
        if (_mutant.Counts(invariant))
            _loop.Fail(invariant, message);
        _hasEnded |= invariant == Invariant.Repeatable;
    }
}
