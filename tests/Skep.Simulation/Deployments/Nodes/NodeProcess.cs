using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Nodes;
using Skep.Planning.Nodes;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Stacks.Nodes;

namespace Skep.Simulation.Deployments.Nodes;

/// <summary>
/// Runs one node command with the real planner, assessment and drain. It stands for the loop of
/// <see cref="ClusterMaker"/>, which
/// <see cref="Lifecycle.LifecycleSequence"/> runs.
/// </summary>
internal sealed class NodeProcess(SimulatedCluster cluster, InMemoryApi api, Provider provider, NodeCommand command, NodeMutant mutant)
{
    private const int MaxChanges = 40;

    private readonly TaskCompletionSource _killed = new();
    private readonly NodeOutcome _result = new();
    private readonly NodeGuard _guard = new() { Abandoned = command.Abandoned, ReadDisk = (node, _, _) => Task.FromResult(provider.DiskOf(node)) };
    private int _writes;

    private bool IsAlive => !_killed.Task.IsCompleted;

    public async Task<NodeOutcome> RunAsync()
    {
        cluster.Trace.Note($"skep {command}");
        await await Task.WhenAny(ExecuteAsync(), _killed.Task);
        cluster.Trace.Note($"  {_result.Outcome} {_result.Message}");
        return _result;
    }

    private async Task ExecuteAsync()
    {
        using var docker = DockerApi.Connect(new ClientConnection(cluster, SendAsync), "simulation");
        try
        {
            await ApplyAsync(docker);
            _result.Outcome = Outcome.Succeeded;
        }
        catch (CommandException error)
        {
            (_result.Outcome, _result.Message) = (error is DataAtRiskException ? Outcome.Refused : Outcome.Failed, error.Reason);
        }
    }

    private async Task ApplyAsync(DockerApi docker)
    {
        var group = new MachineGroup(HostRole.Worker, "h", "simulated", command.Workers, Machines.MachineTemplate.Empty);
        var machines = provider.Workers.Select(host => host.Name).ToList();
        var costs = await MachineCosts.ReadAsync(docker, _guard, [.. machines.Select(name => (name, (SshTarget?)SshTarget.Parse(name)))], NodeAction.Destroy, default);
        var surplus = command.Removes is { } removed ? [removed] : group.SurplusOf(machines, costs.RankOf).ToHashSet();
        var missing = command.Removes is null ? provider.Unused.Take(command.Workers - machines.Count).ToList() : [];
        var scope = command.Removes is null ? null : surplus.Select(SshTarget.Parse).ToHashSet();
        var planner = new ChangePlanner(_guard) { MissingMachines = [.. missing.Select(SpecOf)] };
        async Task<AssessedPlan> PlanAsync()
        {
            var hosts = provider.Workers.Where(host => !surplus.Contains(host.Name)).Prepend(cluster.Hosts[0]).ToList();
            var spec = new ClusterSpec
            {
                Name = "simulation",
                HasStockManagers = true,
                EngineVersion = $"{command.Engine}",
                Hosts = [.. hosts.Select(SpecOf)],
                Surplus = surplus,
            };
            return await planner.PlanAsync(spec, docker, await ObserveAsync(docker, hosts), scope, new HashSet<SshTarget>(), default);
        }

        var plan = await PlanAsync();
        if (command.IsDryRun)
        {
            _result.Listed.UnionWith(plan.Changes.Concat(plan.Later).Where(change => change is HostChange.Remove || change.Text.Contains("drain"))
                .Select(change => change.Host.Target.Host).Concat(surplus));
            _result.AtRisk.UnionWith(plan.Costs.Concat(costs.Of(surplus)).SelectMany(cost => cost.AtRisk).Select(data => data.Name));
            return;
        }
        _guard.Check(plan.Costs.Concat(costs.Of(surplus)));
        foreach (var host in missing)
            await provider.CreateAsync(host, command.Engine);
        for (var made = 0; (plan = await PlanAsync()).Changes is [var change, ..]; made++)
        {
            _guard.Check(plan.Costs);
            await MakeAsync(docker, made < MaxChanges ? change : throw new CommandException($"this keeps repeating: {change}"));
        }
        foreach (var name in surplus)
        {
            _result.Taken.Add(name);
            provider.Destroy(name);
        }
    }

    private async Task MakeAsync(DockerApi docker, HostChange change)
    {
        var clock = new PollingClock(cluster, cluster.Clock.ForProcess(() => IsAlive));
        var drain = new NodeDrain(docker, _guard, clock, line => cluster.Trace.Write($"    prints: {line}"));
        var host = cluster.Hosts.Single(host => host.Name == change.Host.Target.Host);
        cluster.Trace.Write($"    {host.Name}: {change.Text}");
        switch (change)
        {
            case HostChange.UpdateNode update:
                await NodeUpdate.ApplyAsync(update, docker, drain, default);
                break;
            case HostChange.UpgradeEngine upgrade:
                await drain.MaintainAsync(upgrade.Node.Id, () => provider.UpgradeAsync(host, command.Engine), default);
                break;
            case HostChange.Remove removal:
                await (removal.Node.IsReady ? drain.RemoveAsync(removal.Node.Id, () => Task.CompletedTask, default) : Task.CompletedTask);
                await docker.DeleteAsync($"/nodes/{removal.Node.Id}?force=1", default);
                break;
            case HostChange.Join:
                await host.JoinAsync();
                break;
            default:
                throw new CommandException($"not simulated: {change}");
        }
    }

    private HostSpec SpecOf(SimulatedHost host) => host == cluster.Hosts[0]
        ? new(SshTarget.Parse(host.Name), HostRole.Manager)
        : new(SshTarget.Parse(host.Name), HostRole.Worker) { Machine = host.Name, Availability = host.Name == command.Drains ? "drain" : "active" };

    private async Task<Observation> ObserveAsync(DockerApi docker, List<SimulatedHost> hosts)
    {
        var nodes = (await docker.Nodes.ListAsync(default)).Select(NodeFacts.From)
            .Select(node => node.Id == cluster.Hosts[0].NodeId ? node with { Role = HostRole.Manager } : node).ToList();
        var facts = hosts.ToDictionary(host => SshTarget.Parse(host.Name), host => new HostFacts
        {
            Hostname = host.Name,
            EngineVersion = $"{provider.EngineOf(host)}",
            Engine = nodes.Exists(node => node.Id == host.NodeId) ? new("active", host.NodeId, host == cluster.Hosts[0], "cluster") : SwarmPart.None,
        });
        return new(facts, nodes, "cluster");
    }

    private async Task<ApiResponse> SendAsync(ApiRequest request)
    {
        await HangIfKilledAsync();
        var host = request.Path.Split('/') is ["", "nodes", var id, ..] ? cluster.Hosts.FirstOrDefault(host => host.NodeId == id) : null;
        var wasDrained = IsDrainedOrRemoved(host);
        var response = await mutant.SendAsync(request, command, api.SendAsync);
        if (!wasDrained && IsDrainedOrRemoved(host))
            _result.Taken.Add(host!.Name);
        if (request.IsWrite)
        {
            cluster.Trace.Write($"      {request.Method} {request.Path} {(response.IsSuccess ? "" : response.Body.Trim())}");
            if (++_writes == command.KilledAfter)
            {
                _result.Outcome = Outcome.Killed;
                _killed.TrySetResult();
            }
        }
        await HangIfKilledAsync();
        return response;
    }

    private bool IsDrainedOrRemoved(SimulatedHost? host) => host is not null
        && cluster.State.Nodes.GetValueOrDefault(host.NodeId)?.Spec.Availability is null or Wire.NodeSpec.Types.Availability.Drain;

    private Task HangIfKilledAsync() => IsAlive ? Task.CompletedTask : new TaskCompletionSource().Task;
}
