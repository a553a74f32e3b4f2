namespace Skep.Images.Archiving;

/// <summary>Writes the images that services and kept releases use as a <see cref="RegistryArchive"/>. It needs only the Docker API.</summary>
public static class RegistryExport
{
    public static async Task WriteAsync(DockerApi api, Stream output, CancellationToken cancellation)
    {
        var registry = new StoreService(api, host: null, _ => { });
        if (await registry.ServiceAsync(cancellation) is not { } service || await registry.KeyAsync(cancellation) is not { } key
            || await registry.RunningAsync(cancellation) == 0)
            throw new CommandException("the built-in registry is not running. To repair it: skep image up");
        await using var relay = new RelayContainers(api, await RelayImageAsync(api, service, cancellation));
        using var store = new StoreClient(key, relay.OpenAsync);
        // This replica may not have heard of the last push yet.
        await store.SynchronizeAsync(cancellation);
        var users = await registry.UsersAsync(cancellation);
        var used = (await store.ListAsync(cancellation)).Where(image => users.Of(image).Count > 0).Reverse().ToList();
        await RegistryArchive.WriteAsync(store, used, output, cancellation);
    }

    /// <summary>A manager without a replica may lack the registry's image, but it has that of the helper which runs this.</summary>
    private static async Task<string> RelayImageAsync(DockerApi api, Types.Service registry, CancellationToken cancellation)
    {
        Filter[] runningHelpers = [Filter.Stack(Docker.VolumeLabels.Stack), new("status", "running")];
        var helpers = await api.Containers.ListRunningAsync(cancellation, runningHelpers);
        return helpers is [var helper, ..] ? helper.ImageID : StoreService.ImageOf(registry);
    }
}
