using Skep.Docker;
using Skep.Stacks;
using Skep.Stacks.Records;

namespace Skep.Images.Pruning;

/// <summary>What one node has removed.</summary>
/// <param name="Error">Null if it has finished.</param>
public sealed record PrunedNode(string Hostname, IReadOnlyList<string> Images, string? Error);

/// <summary>Runs <see cref="NodeImages"/> as a job on the active nodes that allow it.</summary>
public sealed class ImagePruning(DockerApi api, StoreService registry, Action<string> report)
{
    public const string Socket = "/var/run/docker.sock";

    private const string Name = "prune";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    /// <returns>Empty if no node has the label.</returns>
    public async Task<IReadOnlyList<PrunedNode>> RunAsync(bool isDryRun, CancellationToken cancellation)
    {
        var allowing = (await api.Nodes.ListAsync(cancellation))
            .Where(node => node.Spec.Labels?.GetValueOrDefault(DockerLabels.PruneImages) == "true").ToList();
        var nodes = allowing.FindAll(node => node.TakesTasks());
        foreach (var node in allowing.Except(nodes))
            report($"skip    {node.Description.Hostname}  ({Planning.ClusterFacts.WhyUnavailable(node)})");
        if (nodes.Count == 0)
            return [];
        var retention = ImageRetention.Of(
            await api.Services.ListAsync(cancellation), await new ReleaseStore(api).ReadAllAsync(cancellation));
        var spec = SpecOf(await new SystemImageLoader(api, SystemImage.Find(), report).NameAsync(cancellation), retention, isDryRun);
        report($"checking the images of {Amounts.Say((nodes.Count, "node"))}");
        // That of a killed run would not start again.
        await new StackObjects(api, BuiltInRegistry.Stack).RemoveServiceAsync(Name, cancellation);
        var credentials = await registry.CredentialsAsync(cancellation);
        await using var job = await NodeJob.StartAsync(api, BuiltInRegistry.Stack, Name, spec, credentials);
        var ids = nodes.Select(node => node.ID).ToHashSet();
        var wait = new TaskWait(api, Timeout) { Interval = TimeSpan.FromSeconds(2) };
        var ended = await job.WaitAsync(node => ids.Contains(node.ID), wait, cancellation);
        var removed = await job.ReadOutputAsync(reason => report($"note: the list of images is incomplete: {reason}"), cancellation);
        return [.. nodes.Select(node => new PrunedNode(node.Description.Hostname, [.. removed[node.ID]], ErrorOf(ended[node.ID])))];
    }

    private static string? ErrorOf(IEnumerable<Types.Task> ended) =>
        ended.Any(task => task.Status.State == TaskState.Complete)
            ? null
            : ended.FirstOrDefault()?.Status.Err ?? "it is down, or did not finish in time";

    private static Types.ServiceSpec SpecOf(string image, ImageRetention retention, bool isDryRun) => new()
    {
        Labels = new() { [DockerLabels.Everywhere] = "true" },
        TaskTemplate = new()
        {
            ContainerSpec = new()
            {
                Image = image,
                Args =
                [
                    "image", "prune-node", $"--dry-run={isDryRun}",
                    .. retention.Repositories.Select(name => $"--repository={name}"), "--", .. retention.Kept,
                ],
                ReadOnly = true,
                CapabilityDrop = ["ALL"],
                Mounts = [new() { Type = "bind", Source = Socket, Target = Socket }],
            },
            Placement = new() { Constraints = [$"node.labels.{DockerLabels.PruneImages}==true"] },
            // Logs of other drivers could not be read.
            LogDriver = new() { Name = "json-file" },
        },
        Mode = new() { GlobalJob = new() },
        EndpointSpec = new() { Mode = "dnsrr" },
    };
}
