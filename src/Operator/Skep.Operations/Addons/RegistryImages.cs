using Skep.Client;
using Skep.Images;
using Skep.Operations.Builds;

namespace Skep.Operations.Addons;

/// <summary>Adds images to the built-in registry, and removes them.</summary>
public sealed class RegistryImages(OperationContext context, DockerApi api)
{
    private readonly StoreService _service = context.RegistryOf(api);

    /// <param name="given">An image of the local engine.</param>
    /// <returns>Also the name by which services use it.</returns>
    public async Task<(string Reference, PushResult Push)> PushAsync(string given, CancellationToken cancellation)
    {
        var (name, tag) = given.LastIndexOf(':') is var colon && colon > given.LastIndexOf('/')
            ? (given[..colon], given[(colon + 1)..])
            : (given, "latest");
        if (!ImageRecord.IsName(name) || !ImageRecord.IsTag(tag))
            throw new CommandException(
                $"invalid image name '{given}' for the built-in registry. Use 'docker tag' to give it a name "
                + "without a registry");
        if ((await api.PermitAsync(cancellation)).Project is [_, ..] project
            && !name.StartsWith($"{project}/", StringComparison.Ordinal))
            throw new CommandException($"a deployer pushes only images whose names begin with {project}/. "
                + $"Run: docker tag {given} {project}/{given} && skep image push {project}/{given}");
        using var docker = await LocalDocker.ForOwnImagesAsync(api, context.Host, cancellation);
        using var archive = await context.NewStatusLine().DuringAsync(docker.SaveAsync(given, cancellation), () => $"exporting {given}");
        using var store = await _service.NeedAsync(cancellation);
        name = await _service.PrefixAsync(cancellation) + name;
        var done = await store.PushAsync(archive, name, tag, isDeployed: false, new PushProgress(name, context.Output), cancellation);
        return ($"{StoreService.Registry}/{name}:{tag}@{done.Digest}", done);
    }

    /// <param name="unused">Whether all images go too that no service needs.</param>
    public async Task<(IReadOnlyList<ImageRecord> Images, ImageUsers Users)> RemoveAsync(
        IEnumerable<string> names, bool unused, bool isDryRun, CancellationToken cancellation)
    {
        using var store = await _service.FindAsync(cancellation)
            ?? throw new CommandException("the built-in registry is not running, so there are no images to remove");
        var (images, users) = (await store.ListAsync(cancellation), await _service.UsersAsync(cancellation));
        ImageRecord Find(string name) => images.FirstOrDefault(image => image.Title == name)
            ?? throw new CommandException($"no such image in the built-in registry: {name}. See: skep image ls");
        var chosen = names.Select(Find).Union(images.Where(image => unused && users.Of(image).Count == 0)).ToList();
        foreach (var image in chosen)
        {
            var services = string.Join(", ", users.Of(image));
            context.Report(
                $"remove  {image.Title}{(services.Length > 0 ? $"  (used by {services}; other nodes could no longer pull it)" : "")}");
        }
        foreach (var image in context.Proceed(isDryRun, asks: chosen.Count > 0) ? chosen : [])
            await store.RemoveAsync(image, cancellation);
        return (chosen, users);
    }
}
