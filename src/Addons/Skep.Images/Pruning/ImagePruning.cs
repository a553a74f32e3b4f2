using System.Text;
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

    private readonly StackObjects _objects = new(api, BuiltInRegistry.Stack);

    /// <returns>Empty if no node has the label.</returns>
    public async Task<IReadOnlyList<PrunedNode>> RunAsync(bool isDryRun, CancellationToken cancellation)
    {
        var nodes = (await api.Nodes.ListAsync(cancellation))
            .Where(node => node.TakesTasks() && node.Spec.Labels?.GetValueOrDefault(DockerLabels.PruneImages) == "true").ToList();
        if (nodes.Count == 0)
            return [];
        var retention = ImageRetention.Of(
            await api.Services.ListAsync(cancellation), await new ReleaseStore(api).ReadAllAsync(cancellation));
        var spec = SpecOf(await new SystemImageLoader(api, SystemImage.Find(), report).NameAsync(cancellation), retention, isDryRun);
        report($"checking the images of {Amounts.Say((nodes.Count, "node"))}");
        // That of a killed run would not start again.
        await _objects.RemoveServiceAsync(Name, cancellation);
        try
        {
            await _objects.PutServiceAsync(Name, spec, cancellation, await registry.CredentialsAsync(cancellation));
            var ended = await WaitAsync(spec.Name, nodes, cancellation);
            var removed = await ReadLogAsync(spec.Name, cancellation);
            return [.. nodes.Select(node => new PrunedNode(node.Description.Hostname, [.. removed[node.ID]], ErrorOf(ended[node.ID])))];
        }
        finally
        {
            await _objects.RemoveServiceAsync(Name, CancellationToken.None);
        }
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
            RestartPolicy = new() { Condition = "none" },
            Placement = new() { Constraints = [$"node.labels.{DockerLabels.PruneImages}==true"] },
            // Logs of other drivers could not be read.
            LogDriver = new() { Name = "json-file" },
        },
        Mode = new() { GlobalJob = new() },
        EndpointSpec = new() { Mode = "dnsrr" },
    };

    /// <returns>The tasks that have ended, by node.</returns>
    private async Task<ILookup<string, Types.Task>> WaitAsync(string service, List<Types.Node> nodes, CancellationToken cancellation)
    {
        for (var began = TimeProvider.System.GetTimestamp(); ; await Task.Delay(TimeSpan.FromSeconds(2), cancellation))
        {
            var tasks = await api.Tasks.ListAsync(cancellation, Filter.Service(service));
            var ended = tasks.Where(task => task.HasEnded()).ToLookup(task => task.NodeID);
            // A node may have gone down meanwhile.
            var open = (await api.Nodes.ListAsync(cancellation)).Where(node => node.TakesTasks()).Select(node => node.ID).ToHashSet();
            if (nodes.TrueForAll(node => ended.Contains(node.ID) || !open.Contains(node.ID)) || TimeProvider.System.GetElapsedTime(began) > Timeout)
                return ended;
        }
    }

    private async Task<ILookup<string, string>> ReadLogAsync(string service, CancellationToken cancellation)
    {
        var lines = new List<(string Node, string Image)>();
        await using var log = await api.FollowAsync($"/services/{service}/logs?stdout=1&details=1", cancellation);
        try
        {
            await foreach (var line in LogStream.ReadAsync(log, hasTimes: false, cancellation))
                lines.Add((line.NodeId, Encoding.UTF8.GetString(line.Text.Span).TrimEnd()));
        }
        catch (CommandException e)
        {
            report($"note: the list of images is incomplete: {e.Message}");
        }
        return lines.ToLookup(line => line.Node, line => line.Image);
    }
}
