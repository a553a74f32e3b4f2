using Skep.Volumes.Helpers;

namespace Skep.Volumes.Storage;

/// <summary>A node of the cluster as storage: a <see cref="RestServer"/> there, which only helpers reach.</summary>
public static class NodeStorage
{
    public const string KeyPath = "/run/storage-key";
    public const string Folder = "/backups";

    /// <summary>The volume of that node with the repositories.</summary>
    public const string Volume = "skep-backups";

    private const long Memory = 256 << 20;

    internal static string NameOn(Types.Node node) => $"storage-{node.ID}";

    /// <summary>Gives the servers that run this program, and changes nothing else. A server whose node is down keeps its image.</summary>
    public static async Task UpgradeAsync(DockerApi api, VolumeProgram program, CancellationToken cancellation)
    {
        var objects = VolumeProgram.Objects(api);
        var services = await objects.ServicesAsync(cancellation);
        var nodes = await api.ListAsync<Types.Node>("/nodes", cancellation);
        foreach (var node in nodes.Where(node => node is { Status.State: "ready", Spec.Availability: "active" }))
        {
            var spec = services.FirstOrDefault(service => service.Spec.Name == objects.FullName(NameOn(node)))?.Spec;
            if (spec?.TaskTemplate.ContainerSpec is not { } container || container.Image == program.Image)
                continue;
            container.Image = program.Image;
            await (program with { TrustedCertificates = null }).StartAsync(api, NameOn(node), spec, cancellation);
        }
    }

    /// <summary>Starts the server, or gives it this program, and tells the storage how it is reached.</summary>
    public static async Task UpAsync(DockerApi api, VolumeProgram program, Types.Node node, BackupStorage storage, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        ArgumentNullException.ThrowIfNull(program);
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(storage);
        var (objects, name) = (VolumeProgram.Objects(api), NameOn(node));
        // A config, since whoever manages the cluster must read it again for further volumes. It decrypts nothing.
        var key = (await api.ListAsync<Types.Config>("/configs", cancellation, ("label", $"{DockerLabels.Stack}={VolumeProgram.Stack}"))).FirstOrDefault(config => config.Spec.Name.StartsWith(objects.FullName(Path.GetFileName(KeyPath)), StringComparison.Ordinal))?.Spec.Data is { } present
            ? Encoding.UTF8.GetString(present) : Passwords.Make();
        var spec = program.Lasting(["volume", "serve"], new() { Type = "volume", Source = Volume, Target = Folder }, $"node.id=={node.ID}", await HelperServices.NeedNetworkAsync(api, cancellation), Memory);
        spec.TaskTemplate.ContainerSpec!.Configs = [await objects.NeedConfigAsync(KeyPath, key, cancellation)];
        await (program with { TrustedCertificates = null }).StartAsync(api, name, spec, cancellation);
        (storage.Settings[BackupStorage.Server], storage.Settings[BackupStorage.ServerKey]) = ($"{objects.FullName(name)}:{RestServer.Port}", key);
    }
}
