using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Nodes;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Stacks.Nodes;

/// <summary>
/// Drains a node without costing a service its data or its availability. The node has
/// <see cref="SpareManagers.MaintenanceLabel"/> meanwhile, by which <see cref="EndAsync"/> is run after an interruption.
/// A lease on the node tells that from a command that is still at work.
/// </summary>
/// <param name="report">Gets what it waits for.</param>
public sealed class NodeDrain(DockerApi api, NodeGuard guard, TimeProvider clock, Action<string> report)
{
    /// <summary>How long the user waits for the node to be given back after a failure.</summary>
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(20);

    /// <summary>How long tasks may take to start or stop.</summary>
    private static readonly TimeSpan TaskTimeout = TimeSpan.FromMinutes(5);

    /// <summary>How long to wait for another command, beyond the time in which the lease of a killed one expires.</summary>
    private static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(10);

    private readonly Poller _poller = new(clock, TaskTimeout);

    private readonly ServicePlacements _placements = new(api, new(clock, TaskTimeout), report);

    /// <summary>
    /// Shared by drains that run at the same time. A service that is changed during a rolling update stops its old
    /// task at once, so they move tasks in turn.
    /// </summary>
    public AsyncLock Turn { get; init; } = new();

    /// <summary>Drains a node, does work that restarts it, and gives it its former availability when it is back.</summary>
    public Task MaintainAsync(string nodeId, Func<Task> work, CancellationToken cancellation) => LockedAsync(nodeId, async () =>
    {
        async Task<bool> IsReadyAsync() => (await api.Nodes.GetAsync(nodeId, cancellation)).Status.State == NodeState.Ready;
        var wasInUse = await RunAsync(nodeId, NodeAction.Maintenance, async () =>
        {
            await work();
            if (!await _poller.UntilAsync(IsReadyAsync, cancellation))
            {
                throw new CommandException("timed out waiting for the restarted engine to reconnect to the cluster. "
                    + "See: skep doctor");
            }
        }, cancellation);
        await FinishAsync(nodeId, reactivate: wasInUse, cancellation);
    }, cancellation);

    /// <summary>Drains a node, and does the work that takes it out of the cluster.</summary>
    public Task RemoveAsync(string nodeId, Func<Task> work, CancellationToken cancellation) =>
        LockedAsync(nodeId, () => RunAsync(nodeId, NodeAction.Remove, work, cancellation), cancellation);

    /// <summary>Prepares a node for a move to another namespace, in which the managers drain it themselves.</summary>
    public Task MoveAsync(string nodeId, Func<Task> move, CancellationToken cancellation) => LockedAsync(nodeId, async () =>
        await FinishAsync(nodeId, reactivate: await RunAsync(nodeId, NodeAction.NamespaceMove, move, cancellation), cancellation),
        cancellation);

    /// <summary>Drains a node, and leaves it so.</summary>
    /// <param name="isSpare">Whether skep may use it again when a service needs it.</param>
    public Task DrainAsync(string nodeId, bool isSpare, CancellationToken cancellation) => LockedAsync(nodeId, async () =>
    {
        await RunAsync(nodeId, NodeAction.Drain, () => Task.CompletedTask, cancellation);
        await UpdateAsync(nodeId, spec =>
        {
            spec.Labels?.Remove(SpareManagers.MaintenanceLabel);
            if (!isSpare)
                spec.Labels?.Remove(DockerLabels.Drained);
        }, cancellation);
    }, cancellation);

    /// <summary>Ends a node's maintenance that was interrupted.</summary>
    /// <param name="reactivate">Whether the node gets its former availability back.</param>
    /// <exception cref="CommandException">A service that waited for the node does not run again. It goes on waiting.</exception>
    public Task EndAsync(string nodeId, bool reactivate, CancellationToken cancellation) => LockedAsync(nodeId, async () =>
    {
        var node = await api.Nodes.GetAsync(nodeId, cancellation);
        // Its own command may have ended it while this one waited.
        if (node.Spec.Labels?.ContainsKey(SpareManagers.MaintenanceLabel) == true)
            await FinishAsync(nodeId, reactivate, cancellation);
    }, cancellation);

    /// <exception cref="LeaseBusyException">Another command is at work on the node.</exception>
    private async Task LockedAsync(string nodeId, Func<Task> work, CancellationToken cancellation)
    {
        await using var leases = new Leases(new(api, clock, new LineProgress(report)), "a drain");
        await leases.LockNodeAsync(nodeId, LockTimeout, cancellation);
        // A host that is being upgraded must not be left halfway, so the loss of the lease is only reported.
        await using var renewal = leases.Renew(cancellation);
        await work();
    }

    private async Task FinishAsync(string nodeId, bool reactivate, CancellationToken cancellation)
    {
        var node = await api.Nodes.GetAsync(nodeId, cancellation);
        await _placements.RemoveAvoidanceAsync(node, cancellation);
        if (reactivate && await _placements.WaitingForAsync(node, cancellation) is { Count: > 0 } waiting)
        {
            // Also a node that was paused must take these tasks back.
            await UpdateAsync(nodeId, spec => spec.Availability = "active", cancellation);
            await _placements.ReleaseAsync(node, waiting, cancellation);
        }
        await UpdateAsync(nodeId, spec =>
        {
            spec.Labels?.Remove(SpareManagers.MaintenanceLabel);
            if (reactivate && spec.Labels?.Remove(DockerLabels.Drained, out var former) == true)
                spec.Availability = former;
        }, cancellation);
    }

    /// <returns>False if the node was drained before, so that there is nothing to give back.</returns>
    private async Task<bool> RunAsync(string nodeId, NodeAction action, Func<Task> work, CancellationToken cancellation)
    {
        var wasInUse = false;
        await UpdateAsync(nodeId, spec =>
        {
            var labels = spec.Labels ??= [];
            var wasInterrupted = !labels.TryAdd(SpareManagers.MaintenanceLabel, "true") && labels.ContainsKey(DockerLabels.Drained);
            wasInUse = spec.Availability != "drain" || (wasInterrupted && !spec.IsManager());
            if (spec.Availability != "drain" && !wasInterrupted)
            {
                // The pause of a node that autoscaling empties is temporary too.
                var former = labels.ContainsKey(DockerLabels.Emptying) ? null : spec.Availability;
                labels[DockerLabels.Drained] = former is { Length: > 0 } ? former : "active";
            }
        }, cancellation);
        try
        {
            await EmptyAsync(nodeId, action, cancellation);
            await work();
            return wasInUse;
        }
        catch
        {
            await GiveBackAsync(nodeId, wasInUse);
            throw;
        }
    }

    private async Task EmptyAsync(string nodeId, NodeAction action, CancellationToken cancellation)
    {
        // On a paused node, a task that fails is restarted elsewhere.
        if (action == NodeAction.Maintenance)
            await PrepareAsync(nodeId, action, cancellation);
        await UpdateAsync(nodeId, spec => spec.Availability = spec.Availability == "drain" ? "drain" : "pause", cancellation);
        // No task can arrive any more, so this assessment stays true.
        var (node, plan, facts) = await PrepareAsync(nodeId, action, cancellation);
        var isReady = node.Status.State == NodeState.Ready;
        await WaitForJobsAsync(node, isReady ? plan.Jobs : [], cancellation);
        if (isReady && plan.StartFirst.Count > 0)
            await MoveStartFirstAsync(node, plan.StartFirst, cancellation);
        else
            await _placements.RemoveAvoidanceAsync(node, cancellation); // Left by an interrupted run.
        if (action == NodeAction.NamespaceMove)
            return;
        var replicas = new ReplicaHandOver(api, _poller, report);
        var moving = await replicas.UntilInSyncAsync(node, facts, cancellation);
        await UpdateAsync(nodeId, spec => spec.Availability = "drain", cancellation);
        foreach (var volume in moving)
            await replicas.UntilMovedAsync(volume, nodeId, cancellation);
        async Task<bool> IsEmptyAsync() =>
            !(await TasksOnAsync(node, cancellation))
                .Any(task => task.Status.State is TaskState.Running or TaskState.Starting or TaskState.Preparing);
        if (action != NodeAction.Drain && isReady && !await _poller.UntilAsync(IsEmptyAsync, cancellation))
        {
            throw new CommandException("timed out waiting for its tasks to move to other nodes. "
                + $"See: docker node ps {node.Description.Hostname}");
        }
    }

    private async Task<(Types.Node Node, DrainPlan Plan, DataFacts Facts)> PrepareAsync(
        string nodeId, NodeAction action, CancellationToken cancellation)
    {
        var nodes = await api.Nodes.ListAsync(cancellation);
        var node = nodes.FirstOrDefault(node => node.ID == nodeId) ?? throw new CommandException($"the node {nodeId} has been removed");
        var assessment = await guard.AssessAsync(api, nodes, [(node, action)], cancellation);
        var cost = NodeCost.Of(node, action, assessment);
        guard.Check([cost]);
        var plan = DrainPlan.Of(cost, assessment.Facts, guard.Abandoned);
        foreach (var (service, placement) in plan.Waits)
            await _placements.AddAsync(service, placement, cancellation);
        return (node, plan, assessment.Facts);
    }

    private Task MoveStartFirstAsync(Types.Node node, IReadOnlyList<Types.Service> services, CancellationToken cancellation) =>
        Turn.RunAsync(async () =>
        {
            await _placements.StartElsewhereAsync(node, services, cancellation);
            await _placements.RemoveAvoidanceAsync(node, cancellation);
        });

    private async Task WaitForJobsAsync(Types.Node node, IReadOnlyList<Types.Service> jobs, CancellationToken cancellation)
    {
        foreach (var job in jobs)
        {
            report($"waiting for the job {job.Spec.Name} to end, because it has data on {node.Description.Hostname}");
            async Task<bool> HasEndedAsync() => (await TasksOnAsync(node, cancellation)).All(task => task.ServiceID != job.ID || task.HasEnded());
            if (!await _poller.UntilAsync(HasEndedAsync, cancellation))
                throw new CommandException($"the job {job.Spec.Name} still runs on {node.Description.Hostname}, and would start again "
                    + $"elsewhere without its data. Try again when it has ended, or name its data with {PlanOptions.AbandonOption}");
        }
    }

    private async Task GiveBackAsync(string nodeId, bool reactivate)
    {
        using var timeout = new CancellationTokenSource(CleanupTimeout, clock);
        try
        {
            await _poller.UntilAsync(async () =>
            {
                await FinishAsync(nodeId, reactivate, timeout.Token);
                return true;
            }, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            report("the node is still marked as under maintenance, so services with data on it keep waiting. "
                + "To end the maintenance: skep apply");
        }
    }

    private Task<IReadOnlyList<Types.Task>> TasksOnAsync(Types.Node node, CancellationToken cancellation) =>
        api.Tasks.ListAsync(cancellation, Filter.Node(node.ID));

    private Task UpdateAsync(string nodeId, Action<Types.NodeSpec> change, CancellationToken cancellation) =>
        api.Nodes.UpdateAsync(nodeId, change, cancellation);
}
