using System.Text.Json;
using Skep.View;

namespace Skep.Images;

/// <summary>The images of one replica.</summary>
/// <param name="Addresses">The replica's IP addresses, by which its task is found.</param>
internal sealed record ReplicaImages(IReadOnlyList<string> Addresses, IReadOnlyList<ImageRecord> Images);

/// <summary>Finds out which nodes hold which images of the built-in registry.</summary>
public static class RegistryInventory
{
    /// <summary>Asks the replicas through a temporary container on the manager. It needs only the Docker API.</summary>
    /// <exception cref="CommandException">The managers do not answer. A registry that does not is no error.</exception>
    public static async Task<RegistryCopies> ReadAsync(DockerApi api, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        var registry = new StoreService(api, host: null, _ => { });
        if (await registry.ServiceAsync(cancellation) is not { } service)
            return RegistryCopies.None;
        var nodes = await api.Nodes.ListAsync(cancellation);
        var tasks = await registry.TasksAsync(cancellation);
        try
        {
            if (!tasks.Any(StoreTasks.IsRunning))
                throw new CommandException("none of its tasks is running");
            var key = await registry.KeyAsync(cancellation) ?? throw new CommandException("only admins can read its key");
            var request = new RelayedRequest(api, await registry.RelayImageAsync(StoreService.ImageOf(service), cancellation), key);
            if (await request.GetAsync("/copies", cancellation) is { } copies)
                return Of(nodes, tasks, JsonSerializer.Deserialize(copies, StoreJson.Default.IReadOnlyListReplicaImages)!);
            var images = await request.GetAsync("/images", cancellation) ?? "";
            return OfOneAnswer(nodes, tasks, JsonSerializer.Deserialize(images, StoreJson.Default.IReadOnlyListImageRecord)!);
        }
        catch (Exception e) when (e is CommandException or JsonException)
        {
            return new(Copies(nodes, tasks, _ => null), Served: null) { Error = e.Message };
        }
    }

    internal static RegistryCopies Of(
        IReadOnlyList<Types.Node> nodes, IReadOnlyList<Types.Task> tasks, IReadOnlyList<ReplicaImages> replicas)
    {
        var byAddress = replicas.SelectMany(replica => replica.Addresses, (replica, address) => (address, replica.Images))
            .ToLookup(answer => answer.address, answer => answer.Images);
        var copies = Copies(nodes, tasks, task => StoreTasks.AddressesOf(task).SelectMany(address => byAddress[address]).FirstOrDefault());
        var silent = copies.Find(copy => copy is { IsRunning: true, Images: null });
        return new(copies, Stored(replicas.SelectMany(replica => replica.Images)))
        {
            Error = silent is null ? null : $"the replica on {silent.Hostname} does not answer",
        };
    }

    /// <summary>A replica of release 0.2.0 lists only its own images, and does not say which replica it is.</summary>
    internal static RegistryCopies OfOneAnswer(
        IReadOnlyList<Types.Node> nodes, IReadOnlyList<Types.Task> tasks, IReadOnlyList<ImageRecord> images)
    {
        var isAlone = tasks.Count(StoreTasks.IsRunning) == 1;
        return new(Copies(nodes, tasks, _ => isAlone ? images : null), Stored(images))
        {
            Error = isAlone ? null : "this version of the registry cannot list its copies. To upgrade it: skep image up",
        };
    }

    private static List<RegistryCopy> Copies(
        IReadOnlyList<Types.Node> nodes, IReadOnlyList<Types.Task> tasks, Func<Types.Task, IReadOnlyList<ImageRecord>?> imagesOf)
    {
        var started = tasks.Where(StoreTasks.HasStarted).ToLookup(task => task.NodeID);
        return
        [
            .. from node in nodes
            where started.Contains(node.ID)
            orderby node.Description.Hostname
            let running = started[node.ID].FirstOrDefault(StoreTasks.IsRunning)
            let images = running is null ? null : imagesOf(running)
            select new RegistryCopy(node.ID, node.Description.Hostname, running is not null, images is null ? null : Stored(images)),
        ];
    }

    private static List<StoredImage> Stored(IEnumerable<ImageRecord> records) =>
        [.. records.Where(record => record.Digest is not null).Select(record => new StoredImage(record.Title, record.Digest!)).Distinct()];
}
