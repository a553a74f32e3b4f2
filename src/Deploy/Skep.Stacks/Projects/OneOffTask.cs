using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Projects;
using Skep.Planning.Specs;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Stacks.Projects;

/// <summary>The task of one skep run. Disposing it removes its service. See <see cref="OneOff"/>.</summary>
/// <param name="timeout">How long to wait for a lease, and for the task to start.</param>
public sealed class OneOffTask(DeployContext context, TimeSpan timeout) : IAsyncDisposable
{
    private const int IdLength = 6;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan SchedulingTimeout = TimeSpan.FromSeconds(20);

    /// <summary>An interrupted command is killed after 20 s.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(14);

    /// <summary>A service whose task ended longer ago was left by a command that was killed.</summary>
    private static readonly TimeSpan LeftoverAge = TimeSpan.FromMinutes(5);

    private readonly DockerApi _api = context.Api;
    private string? _name;
    private NodeJob? _job;

    /// <param name="service">The ID of the service to copy.</param>
    /// <param name="change">Gives the container its command.</param>
    /// <returns>The task, once it runs or has ended.</returns>
    /// <exception cref="CommandException">No node takes it.</exception>
    public async Task<Types.Task> StartAsync(
        string service, Action<Types.ContainerSpec> change, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(change);
        await RemoveLeftoversAsync(cancellation);
        var present = await _api.Services.GetAsync(service, cancellation);
        await using (var leases = new Leases(context, "skep run"))
        {
            // The data may be on its way to another node.
            if (await leases.LockVolumesAsync(present.Spec.RecordedVolumes(), timeout, cancellation))
                present = await _api.Services.GetAsync(service, cancellation);
            var spec = await SpecOfAsync(present, cancellation);
            change(spec.TaskTemplate.ContainerSpec!);
            var credentials = await new Registries(context).CredentialsAsync(spec.Image(), cancellation);
            _name = spec.Name;
            try
            {
                _job = await NodeJob.StartAsync(_api, spec, credentials);
            }
            catch (DockerException e) when (e.IsForbidden)
            {
                _name = null;
                throw;
            }
        }

        var wait = new TaskWait(context, timeout) { Interval = PollInterval };
        return await _job.UntilStartedAsync(wait, SchedulingTimeout, cancellation)
            ? _job.FirstTask!
            : throw new CommandException($"cannot start a container of {present.Spec.Name}: {_job.State}");
    }

    /// <exception cref="CommandException">Its service was removed, or its node was lost.</exception>
    public async Task<Types.Task> UntilEndedAsync(CancellationToken cancellation)
    {
        for (var wait = new TaskWait(context, timeout: null) { Interval = PollInterval }; ;)
        {
            var task = await ReadStartedAsync(wait, cancellation);
            if (task?.Status.State is TaskState.Complete or TaskState.Failed or TaskState.Rejected)
                return task;
            if (task?.IsWanted() != true)
                throw new CommandException(
                    "the container was stopped before the command had ended: it was removed, or its node was drained or lost");
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_name is null)
            return;
        try
        {
            await _api.Services.EnsureDeletedAsync(_name, CancellationToken.None);
        }
        catch (CommandException e)
        {
            context.Progress.Report(
                $"warning: the container was not removed: {e.Message.TrimEnd('.')}. Run: docker service rm {_name}");
            return;
        }
        async Task<bool> HasEndedAsync() =>
            await _api.Tasks.FindAsync(_job!.FirstTask!.ID, CancellationToken.None) is not { } task || task.HasEnded();
        if (_job?.FirstTask is not null)
            await new Poller(context.Clock, StopTimeout).UntilAsync(HasEndedAsync, CancellationToken.None);
    }

    private async Task<Types.Task?> ReadStartedAsync(TaskWait wait, CancellationToken cancellation)
    {
        try
        {
            return await wait.NextAsync(() => _api.Tasks.FindAsync(_job!.FirstTask!.ID, cancellation), cancellation);
        }
        catch (CommandException e) when (e is not DockerException { Status: < 500 })
        {
            throw new CommandException($"the command has started, but its result is unknown: {e.Message.TrimEnd('.')}. "
                + "Check what it has done before you run it again");
        }
    }

    private async Task<Types.ServiceSpec> SpecOfAsync(Types.Service service, CancellationToken cancellation)
    {
        var records = await new VolumeRecordStore(_api).ReadAllAsync(cancellation);
        if (service.Spec.Labels?.ContainsKey(VolumeLabels.Pause) == true
            || service.Spec.RecordedVolumes().Any(volume => records.GetValueOrDefault(volume)?.IsHeld == true))
        {
            throw new CommandException(
                $"a skep volume command (move, backup, restore or import) on the data of {service.Spec.Name} was "
                    + "interrupted. Repeat that command first, or deploy the project again, "
                    + "which cleans up after a move or backup");
        }
        var tasks = await _api.Tasks.ListAsync(cancellation, Filter.Service(service.ID));
        var manager = (await _api.InfoAsync(cancellation)).Swarm.NodeID;
        var id = OneOff.NodeFor(service.Spec, tasks, records, manager);
        var node = id is null ? null : await _api.Nodes.FindAsync(id, cancellation);
        if (id is not null && ClusterFacts.WhyUnavailable(node) is { } state)
            throw new CommandException(
                $"the node of {service.Spec.Name}, {node?.Description.Hostname ?? id}, is {state}. See: docker node ls");
        return OneOff.SpecOf(service.Spec, context.NewId()[..IdLength], id);
    }

    private async Task RemoveLeftoversAsync(CancellationToken cancellation)
    {
        var services = await _api.Services.ListAsync(cancellation, Filter.Label(OneOff.ServiceLabel));
        var tasks = await _api.Tasks.ListAsync(cancellation, Filter.Label(OneOff.ServiceLabel));
        var ended = tasks.Where(task => task.HasEnded()
            && context.Clock.GetUtcNow() - task.Status.Timestamp?.ToDateTimeOffset() > LeftoverAge);
        foreach (var service in services.IntersectBy(ended.Select(task => task.ServiceID), service => service.ID))
            await _api.Services.EnsureDeletedAsync(service.ID, cancellation);
    }
}
