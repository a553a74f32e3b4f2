using Skep.Planning;
using Skep.Stacks;

namespace Skep.Volumes.Storage;

/// <summary>A node of the cluster as storage: a <see cref="RestServer"/> there, which only helpers reach.</summary>
public static class NodeStorage
{
    public const int Port = 9328;
    public const string KeyPath = "/run/storage-key";
    public const string Folder = "/backups";

    /// <summary>The volume of that node with the repositories.</summary>
    public const string Volume = Docker.VolumeLabels.StorageVolume;

    private const long Memory = 256 << 20;

    internal static string NameOn(Types.Node node) => $"storage-{node.ID}";

    /// <summary>Gives the servers that run this program, and changes nothing else. A server whose node is down keeps its image.</summary>
    /// <param name="planned">Servers that have a plan already are left out. A dry run would show them twice.</param>
    public static async Task<IReadOnlyList<DeployPlan>> UpgradeAsync(DockerApi api, VolumeProgram program,
        IReadOnlyList<DeployPlan> planned, bool isDryRun, Action<string> report, CancellationToken cancellation)
    {
        var plans = new List<DeployPlan>();
        var objects = VolumeProgram.Objects(api);
        var services = await objects.ServicesAsync(cancellation);
        var nodes = await api.Nodes.ListAsync(cancellation);
        foreach (var node in nodes.Where(node => node.TakesTasks()))
        {
            var name = objects.FullName(NameOn(node));
            var image = services.FirstOrDefault(service => service.Spec.Name == name)?.Spec.TaskTemplate.ContainerSpec?.Image;
            if (image is not null && image != program.Image && !planned.Any(plan => plan.Services.Any(step => step.Name == name)))
                plans.Add((await DeployAsync(api, program, node, isDryRun, report, cancellation)).Plan);
        }
        return plans;
    }

    /// <summary>Starts the server, or gives it this program, and tells the storage how it is reached.</summary>
    public static async Task<DeployPlan> UpAsync(DockerApi api, VolumeProgram program, Types.Node node,
        BackupStorage storage, bool isDryRun, Action<string> report, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        ArgumentNullException.ThrowIfNull(program);
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(storage);
        var (plan, key) = await DeployAsync(api, program, node, isDryRun, report, cancellation);
        storage.Settings[BackupStorage.ServerKey] = key;
        storage.Settings[BackupStorage.Server] = $"{VolumeProgram.Objects(api).FullName(NameOn(node))}:{Port}";
        return plan;
    }

    private static async Task<(DeployPlan Plan, string Key)> DeployAsync(DockerApi api, VolumeProgram program,
        Types.Node node, bool isDryRun, Action<string> report, CancellationToken cancellation)
    {
        var stack = new AddonStack(api, VolumeProgram.Stack, report);
        // A config, since whoever manages the cluster must read it again for further volumes. It decrypts nothing.
        var keyName = stack.FullName(Path.GetFileName(KeyPath));
        var present = (await api.ConfigRecords.ListAsync(
            Filter.Name(keyName), spec => !spec.Name.Contains('@', StringComparison.Ordinal), cancellation)) is [var first, ..]
                ? first
                : null;
        var key = present?.Spec.Data is { } data ? Encoding.UTF8.GetString(data) : Passwords.Make();
        var spec = program.Lasting(stack, ["volume", "serve"], new() { Type = "volume", Source = Volume, Target = Folder },
            NodeConstraint.Pin(node.ID), Memory);
        spec.TaskTemplate.ContainerSpec!.Configs = [stack.AddConfig(KeyPath, key, isKey: true)];
        stack.AddService(NameOn(node), spec);
        if (!isDryRun)
            await stack.ProtectAsync(name => name.StartsWith(keyName, StringComparison.Ordinal), cancellation);
        return (await stack.DeployAsync(program.Credentials, isDryRun, cancellation), key);
    }
}
