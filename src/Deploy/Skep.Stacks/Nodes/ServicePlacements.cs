using Skep.Docker;
using Skep.Planning.Nodes;
using Skep.Planning.Specs;

namespace Skep.Stacks.Nodes;

/// <summary>Gives services a <see cref="TemporaryPlacement"/>, waits for its effect, and takes it back.</summary>
internal sealed class ServicePlacements(DockerApi api, Poller poller, Action<string> report)
{
    /// <summary>A task may have no node for a moment, while others stop.</summary>
    private static readonly TimeSpan SchedulingTime = TimeSpan.FromSeconds(10);

    public async Task AddAsync(Types.Service service, TemporaryPlacement placement, CancellationToken cancellation)
    {
        if (service.Spec.Constraints().Contains(placement.Constraint))
            return;
        foreach (var node in placement.Nodes)
        {
            await api.Nodes.UpdateAsync(
                node, spec => (spec.Labels ??= [])[TemporaryPlacement.NodeLabel(service.ID)] = "true", cancellation);
        }
        await UpdateAsync(service, placement.AddTo, cancellation);
    }

    /// <summary>Replaces the tasks that services have on a paused node, by a rolling update of each.</summary>
    public async Task StartElsewhereAsync(Types.Node node, IReadOnlyList<Types.Service> services, CancellationToken cancellation)
    {
        report($"starting {string.Join(", ", services.Select(service => service.Spec.Name))} on other nodes first");
        foreach (var service in services)
            await AddAsync(service, TemporaryPlacement.Avoid(node.ID), cancellation);
        foreach (var service in services)
        {
            var timeout = PriorityLabel.SchedulingTimeout(service.Spec.Labels, SchedulingTime);
            long? blockedSince = null;
            async Task<bool> HasLeftAsync()
            {
                var tasks = await WantedTasksAsync(service, cancellation);
                if (tasks.TrueForAll(task => task.NodeID != node.ID))
                    return true;
                var blocked = tasks.Find(task => task.Error() == TaskError.NoSuitableNode && task.NodeID.Length == 0);
                blockedSince = blocked is null ? null : blockedSince ?? poller.Clock.GetTimestamp();
                if (blockedSince is null || poller.Clock.GetElapsedTime(blockedSince.Value) < timeout)
                    return false;
                report($"note: {service.Spec.Name} is stopped before its replacement runs, "
                    + $"because no other node can take the new task: {blocked!.Status.Err}");
                return true;
            }
            if (!await poller.UntilAsync(HasLeftAsync, cancellation))
                throw new CommandException($"{service.Spec.Name} did not start on another node, so {node.Description.Hostname} "
                    + $"was not drained. See: skep why {service.Spec.Name}");
        }
    }

    public async Task RemoveAvoidanceAsync(Types.Node node, CancellationToken cancellation)
    {
        var avoid = TemporaryPlacement.Avoid(node.ID);
        foreach (var service in (await ListAsync(cancellation)).Where(service => avoid.IsIn(service.Spec)))
            await RemoveAsync(service, avoid, cancellation);
    }

    public async Task<IReadOnlyList<(Types.Service Service, TemporaryPlacement Placement)>> WaitingForAsync(
        Types.Node node, CancellationToken cancellation) =>
        [.. (await ListAsync(cancellation)).SelectMany(service => TemporaryPlacement.Of(service, node), (service, placement) => (service, placement))];

    /// <summary>Lets services run anywhere again, once their tasks run on the node that they waited for.</summary>
    public async Task ReleaseAsync(
        Types.Node node, IReadOnlyList<(Types.Service Service, TemporaryPlacement Placement)> waiting, CancellationToken cancellation)
    {
        foreach (var (service, placement) in waiting)
        {
            if (service.Spec.Constraints().Contains(placement.Constraint) && service.Spec.Replicas() > 0)
                await WaitUntilBackAsync(node, service, placement, cancellation);
            await RemoveAsync(service, placement, cancellation);
        }
    }

    private async Task WaitUntilBackAsync(Types.Node node, Types.Service service, TemporaryPlacement placement, CancellationToken cancellation)
    {
        var name = service.Spec.Name;
        report($"waiting for {name} to run on {node.Description.Hostname} again");
        if (TemporaryPlacement.NeedsRoom(service.Spec))
            await UpdateAsync(service, TemporaryPlacement.MakeRoom, cancellation);
        long? runningSince = null;
        async Task<bool> IsBackAsync()
        {
            var tasks = await WantedTasksAsync(service, cancellation);
            var here = tasks.FindAll(task => task.NodeID == node.ID);
            runningSince = here.Count > 0 && here.TrueForAll(task => task.IsRunning()) ? runningSince ?? poller.Clock.GetTimestamp() : null;
            // Some replicas may have had no node before.
            return tasks.Count == 0 || (runningSince is { } since
                && (tasks.TrueForAll(task => task.NodeID.Length > 0) || poller.Clock.GetElapsedTime(since) > 3 * SchedulingTime));
        }
        if (!await poller.UntilAsync(IsBackAsync, cancellation))
        {
            throw new CommandException($"{name} has not restarted on {node.Description.Hostname}, "
                + $"and keeps waiting for its data there. See: skep why {name}. "
                + $"To let it start elsewhere: docker service update --constraint-rm '{placement.Constraint}' {name}");
        }
    }

    private async Task RemoveAsync(Types.Service service, TemporaryPlacement placement, CancellationToken cancellation)
    {
        if (placement.Nodes.Count > 0)
        {
            await UpdateAsync(service, placement.LiftFrom, cancellation);
            var label = TemporaryPlacement.NodeLabel(service.ID);
            foreach (var node in await api.Nodes.ListAsync(cancellation, Filter.NodeLabel(label)))
                await api.Nodes.UpdateAsync(node.ID, spec => spec.Labels?.Remove(label), cancellation);
        }
        await UpdateAsync(service, placement.RemoveFrom, cancellation);
        // Otherwise docker service rollback would bring the constraint back.
        await UpdateAsync(service, _ => { }, cancellation);
    }

    private Task<IReadOnlyList<Types.Service>> ListAsync(CancellationToken cancellation) =>
        api.Services.ListAsync(cancellation, Filter.Label(TemporaryPlacement.Label));

    /// <returns>None if the service has been removed.</returns>
    private async Task<List<Types.Task>> WantedTasksAsync(Types.Service service, CancellationToken cancellation) =>
        [.. (await api.TasksOfAsync([service.ID], cancellation)).Where(task => task.IsWanted())];

    private async Task UpdateAsync(Types.Service service, Action<Types.ServiceSpec> change, CancellationToken cancellation)
    {
        try
        {
            await api.Services.UpdateAsync(service.ID, change, cancellation);
        }
        catch (DockerException e) when (e.IsNotFound)
        {
            // Somebody has removed it.
        }
    }
}
