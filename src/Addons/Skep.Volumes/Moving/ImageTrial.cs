using Skep.Planning.Specs;
using Skep.Stacks;
using Skep.View;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Moving;

/// <summary>A node does not take a service or its data. Another one may.</summary>
/// <param name="remedy">For when there is no other node.</param>
public sealed class NodeRefusalException(string reason, string? remedy = null)
    : CommandException(remedy is null ? reason : $"{reason}. {remedy}")
{
    public override string Reason => reason;

    /// <summary>Whether the node only lacks an image.</summary>
    internal bool LacksImage { get; init; }
}

/// <summary>
/// Finds out whether a node would take a service, and has it pull the image, while the service still runs elsewhere. A
/// task with the same image, resources, priority and bind mounts goes there. It has nothing to run, so it ends at once.
/// </summary>
internal sealed class ImageTrial(VolumeContext context)
{
    /// <summary>A node with enough room is found at once.</summary>
    private static readonly TimeSpan SchedulingTimeout = TimeSpan.FromSeconds(5);

    /// <exception cref="NodeRefusalException">The node does not take a service, or cannot pull its image.</exception>
    public async Task RunAsync(MovePlan plan, CancellationToken cancellation)
    {
        foreach (var service in plan.Services)
        {
            var name = $"try-{context.Deploy.NewId()}";
            var registry = ImageName.RegistryOf(service.Service.Spec.TaskTemplate.ContainerSpec!.Image);
            var credentials = await context.Deploy.FindCredentials(registry, cancellation);
            var spec = SpecOf(service, plan);
            var timeout = PriorityLabel.SchedulingTimeout(spec.Labels, SchedulingTimeout);
            await using var job = await NodeJob.StartAsync(context.Api, VolumeLabels.Stack, name, spec, credentials);
            await WaitAsync(job, service.Name, plan.To.Description.Hostname, timeout, cancellation);
        }
    }

    private static Types.ServiceSpec SpecOf(MovedService service, MovePlan plan)
    {
        var task = service.Service.Spec.TaskTemplate;
        return new()
        {
            Labels = new(service.Service.Spec.Labels?.Where(label => label.Key == PriorityLabel.Name) ?? [])
            {
                [DockerLabels.Everywhere] = "true",
                [HelperLeftovers.Label] = string.Join(' ', plan.Names),
                [VolumeLabels.TrialOf] = service.Service.ID,
            },
            TaskTemplate = new()
            {
                // A folder is no program.
                ContainerSpec =
                    new() { Image = task.ContainerSpec!.Image, Command = ["/"], Mounts = [.. service.Service.Spec.UnsavedBinds()] },
                Resources = task.Resources,
                Placement = new() { Constraints = [.. service.After], Platforms = task.Placement?.Platforms },
            },
            Mode = new() { Replicated = new() { Replicas = 1 } },
            EndpointSpec = new() { Mode = "dnsrr" },
        };
    }

    private async Task WaitAsync(NodeJob trial, string service, string node, TimeSpan timeout, CancellationToken cancellation)
    {
        for (var wait = new TaskWait(context.Deploy, timeout); ;)
        {
            if (await trial.NextAsync(wait, cancellation) is not [{ Status: var status, DesiredState: var wanted } task, ..])
                continue;
            switch (status.State)
            {
                case TaskState.Rejected:
                    throw new NodeRefusalException(
                        $"{node} cannot run {service}: {status.Err}")
                    { LacksImage = task.LacksImage() };
                case TaskState.Pending when wait.HasTimedOut:
                    throw new NodeRefusalException($"{service} cannot be scheduled on {node}: {status.Err}",
                        $"Make room there, or choose another node. See: docker node ps {node}");
                case TaskState.Pending when status.Err.Length > 0:
                    context.Show($"{service} waits to be scheduled on {node}");
                    break;
                case TaskState.Preparing:
                    context.Show($"{node} is pulling the image of {service}");
                    break;
                case TaskState.Ready or TaskState.Starting or TaskState.Running or TaskState.Failed or TaskState.Complete:
                    return;
            }
            if (wanted == TaskState.Shutdown)
                throw new NodeRefusalException($"{node} was lost or drained");
        }
    }
}
