namespace Skep.Volumes.Moving;

/// <summary>A node does not take a service. Another one may.</summary>
/// <param name="remedy">For when there is no other node.</param>
public sealed class NodeRefusalException(string reason, string? remedy = null)
    : CommandException(remedy is null ? reason : $"{reason}. {remedy}")
{
    public override string Reason => reason;
}

/// <summary>
/// Finds out whether a node would take a service, and has the node get its image, while the service still runs elsewhere. For this a task of the same image goes there, with the same needs; it
/// has nothing to run, so it ends as soon as everything is there.
/// </summary>
/// <param name="credentials">What opens an image's registry for the nodes; null if they need nothing.</param>
public sealed class ImageTrial(DockerApi api, Func<string, CancellationToken, Task<RegistryCredentials?>> credentials)
{
    private const string Name = "try";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    /// <summary>A node with enough room is found at once.</summary>
    private static readonly TimeSpan PatienceForNode = TimeSpan.FromSeconds(5);

    /// <exception cref="NodeRefusalException">The node does not take a service, or does not get its image.</exception>
    public async Task RunAsync(MovePlan plan, Action<string> show, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(plan);
        foreach (var service in plan.Services)
            await TryAsync(service, plan.To, show, cancellation);
    }

    private async Task TryAsync(MovedService service, Types.Node node, Action<string> show, CancellationToken cancellation)
    {
        var objects = VolumeProgram.Objects(api);
        var task = service.Service.Spec.TaskTemplate;
        var image = task.ContainerSpec!.Image;
        await objects.RemoveServiceAsync(Name, cancellation);
        await objects.PutServiceAsync(Name, new()
        {
            Labels = new() { [DockerLabels.Everywhere] = "true" },
            TaskTemplate = new()
            {
                // A folder is no program.
                ContainerSpec = new() { Image = image, Command = ["/"] },
                Resources = task.Resources,
                RestartPolicy = new() { Condition = "none" },
                Placement = new() { Constraints = [.. service.After], Platforms = task.Placement?.Platforms },
            },
            Mode = new() { Replicated = new() { Replicas = 1 } },
            EndpointSpec = new() { Mode = "dnsrr" },
        }, cancellation, await credentials(image, cancellation));
        try
        {
            var id = (await objects.ServicesAsync(cancellation)).First(one => one.Spec.Name == objects.FullName(Name)).ID;
            for (var began = TimeProvider.System.GetTimestamp(); ; await Task.Delay(Pause, cancellation))
            {
                if (await api.ListAsync<Types.Task>("/tasks", cancellation, ("service", id)) is not [{ Status: var status, DesiredState: var wanted }, ..])
                    continue;
                switch (status.State)
                {
                    case "rejected":
                        throw new NodeRefusalException($"{node.Description.Hostname} cannot run {service.Name}: {status.Err}");
                    case "pending" when TimeProvider.System.GetElapsedTime(began) > PatienceForNode:
                        throw new NodeRefusalException($"{node.Description.Hostname} does not take {service.Name}: {status.Err}");
                    case "preparing":
                        show($"{node.Description.Hostname} gets the image of {service.Name}");
                        break;
                    case "ready" or "starting" or "running" or "failed" or "complete":
                        return;
                }
                if (wanted == "shutdown")
                    throw new NodeRefusalException($"{node.Description.Hostname} was lost or drained");
            }
        }
        finally
        {
            await objects.RemoveServiceAsync(Name, CancellationToken.None);
        }
    }
}
