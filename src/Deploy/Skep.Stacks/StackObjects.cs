using System.Security.Cryptography;
using System.Text;
using Skep.Docker;

namespace Skep.Stacks;

/// <summary>The services, networks and configs of one stack, made and removed by the Docker API. docker stack shows them too.</summary>
public sealed class StackObjects(DockerApi api, string stack)
{
    private const int Tries = 60;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private Dictionary<string, string> Labels => new() { [DockerLabels.Stack] = stack };

    private Filter OfStack => Filter.Stack(stack);

    public string FullName(string name) => $"{stack}_{name}";

    public Task<IReadOnlyList<Types.Service>> ServicesAsync(CancellationToken cancellation) =>
        api.Services.ListAsync(cancellation, OfStack);

    /// <summary>Returns the id of a network, which is made if it is not there.</summary>
    public async Task<string> NeedNetworkAsync(string name, Types.NetworkCreateRequest options, CancellationToken cancellation)
    {
        (options.Name, options.Driver, options.Labels) = (FullName(name), "overlay", Labels);
        return await FindOrCreateAsync(
            async () => (await api.Networks.ListAsync(cancellation, OfStack))
                .FirstOrDefault(network => network.Name == FullName(name))?.Id,
            () => api.Networks.CreateAsync(options, cancellation));
    }

    /// <summary>Two commands, or two helpers of one, may create an object at the same time.</summary>
    private static async Task<string> FindOrCreateAsync(Func<Task<string?>> find, Func<Task<string>> create)
    {
        try
        {
            return await find() ?? await create();
        }
        catch (DockerException e) when (e.Error == DockerError.NameTaken)
        {
            if (await find() is { } id)
                return id;
            throw;
        }
    }

    /// <summary>Mounts a file, and has no ID yet. Configs cannot change, so its name has a hash of the content.</summary>
    internal static Types.ConfigReference Config(string stack, string path, byte[] content) => new()
    {
        ConfigName = $"{stack}_{Path.GetFileName(path)}-{Convert.ToHexStringLower(SHA256.HashData(content))[..8]}",
        File = new() { Name = path, UID = "0", GID = "0", Mode = 0b100_100_100 },
    };

    /// <summary>Returns what mounts a file in a container. Its config is created if it is not there.</summary>
    public async Task<Types.ConfigReference> NeedConfigAsync(string path, string content, CancellationToken cancellation)
    {
        var bytes = Encoding.UTF8.GetBytes(content);
        var file = Config(stack, path, bytes);
        var name = file.ConfigName;
        file.ConfigID = await FindOrCreateAsync(
            async () => (await api.Configs.ListAsync(cancellation, OfStack))
                .FirstOrDefault(config => config.Spec.Name == name)?.ID,
            () => api.Configs.CreateAsync(new Types.ConfigSpec { Name = name, Labels = Labels, Data = bytes }, cancellation));
        return file;
    }

    public async Task RemoveServiceAsync(string name, CancellationToken cancellation)
    {
        if (await FindServiceAsync(name, cancellation) is { } there)
            await api.Services.DeleteAsync(there.ID, cancellation);
    }

    /// <summary>Removes everything, and returns the names of the services.</summary>
    public async Task<IReadOnlyList<string>> RemoveAllAsync(CancellationToken cancellation)
    {
        var services = await ServicesAsync(cancellation);
        foreach (var service in services)
            await api.Services.DeleteAsync(service.ID, cancellation);
        foreach (var config in await api.Configs.ListAsync(cancellation, OfStack))
            await api.Configs.DeleteAsync(config.ID, cancellation);
        foreach (var network in await api.Networks.ListAsync(cancellation, OfStack))
            await RemoveUnusedNetworkAsync(network.Id, cancellation);
        return [.. services.Select(service => service.Spec.Name)];
    }

    /// <summary>What gives a container a secret as a file that only root reads.</summary>
    public static Types.SecretReference Secret(string id, string name, string path) => new() { SecretID = id, SecretName = name, File = new() { Name = Path.GetFileName(path), UID = "0", GID = "0", Mode = 0b100_000_000 } };

    private async Task<Types.Service?> FindServiceAsync(string name, CancellationToken cancellation) => (await ServicesAsync(cancellation)).FirstOrDefault(service => service.Spec.Name == FullName(name));

    /// <summary>A network can go only when the last task in it has ended.</summary>
    private async Task RemoveUnusedNetworkAsync(string id, CancellationToken cancellation)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                await api.Networks.DeleteAsync(id, cancellation);
                return;
            }
            catch (DockerException e) when (e.IsInUse && tries < Tries)
            {
                await Task.Delay(Pause, cancellation);
            }
        }
    }
}
