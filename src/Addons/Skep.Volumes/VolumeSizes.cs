using System.Security.Cryptography;

namespace Skep.Volumes;

/// <summary>Asks all nodes for their volumes. Managers do not know those that no service uses, nor how large they are.</summary>
public static class VolumeSizes
{
    private const string Name = "list-";

    /// <summary>A list that is older was cut off.</summary>
    private static readonly TimeSpan Old = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    /// <param name="dockerRoot">The engines' data folder. Swarm's templates work in it.</param>
    /// <param name="patience">How long nodes may take. What others have said by then counts.</param>
    /// <returns>By the nodes' ids. Nodes that do not answer are missing.</returns>
    public static async Task<IReadOnlyDictionary<string, NodeVolumes>> ReadAsync(DockerApi api, VolumeProgram program, string dockerRoot, TimeSpan patience, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(program);
        var objects = VolumeProgram.Objects(api);
        // The engine lets nobody mount its own folders without this propagation.
        var folder = new Types.Mount { Type = "bind", Source = $"{dockerRoot}/volumes", Target = VolumeProgram.Folder, ReadOnly = true, BindOptions = new() { Propagation = "rslave" } };
        foreach (var left in (await objects.ServicesAsync(cancellation)).Where(service => service.Spec.Name.StartsWith(objects.FullName(Name), StringComparison.Ordinal) && DateTimeOffset.UtcNow - service.CreatedAt?.ToDateTimeOffset() > Old))
            await api.Services.DeleteAsync(left.ID, cancellation);
        // Several people may ask at once.
        var name = Name + Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(4));
        await objects.PutServiceAsync(name, program.Once(["volume", "look"], [folder], new() { GlobalJob = new() }), cancellation, program.Credentials);
        try
        {
            var service = (await objects.ServicesAsync(cancellation)).First(one => one.Spec.Name == objects.FullName(name)).ID;
            var nodes = (await api.Nodes.ListAsync(cancellation)).Count(node => node.TakesTasks());
            for (var began = TimeProvider.System.GetTimestamp(); TimeProvider.System.GetElapsedTime(began) < patience; await Task.Delay(Pause, cancellation))
            {
                var ended = (await api.Tasks.ListAsync(cancellation, Filter.Service(service)))
                    .Where(task => task.Status.State is TaskState.Complete or TaskState.Failed or TaskState.Rejected).ToList();
                if (ended.Select(task => task.NodeID).Distinct().Count() >= nodes)
                    break;
            }
            return await ReadLogAsync(api, service, cancellation);
        }
        finally
        {
            await objects.RemoveServiceAsync(name, CancellationToken.None);
        }
    }

    private static async Task<Dictionary<string, NodeVolumes>> ReadLogAsync(DockerApi api, string service, CancellationToken cancellation)
    {
        var lines = new List<(string Node, string Text)>();
        await using var log = await api.FollowAsync($"/services/{service}/logs?stdout=1&details=1", cancellation);
        try
        {
            await foreach (var line in LogStream.ReadAsync(log, hasTimes: false, cancellation))
                lines.Add((line.NodeId, Encoding.UTF8.GetString(line.Text.Span).TrimEnd()));
        }
        catch (CommandException)
        {
            // The managers did not get the logs of all nodes. What others have said counts.
        }
        return lines.GroupBy(line => line.Node, line => line.Text).Select(node => (node.Key, Volumes: NodeVolumes.Parse([.. node])!)).Where(node => node.Volumes is not null).ToDictionary(node => node.Key, node => node.Volumes);
    }
}
