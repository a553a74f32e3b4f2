using System.Text.RegularExpressions;
using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>
/// Removes a project's old releases, and the configs and secrets that only they needed. It removes only what a deployment
/// has created: a stack may hold other unmounted configs, such as the edge's certificates.
/// </summary>
internal sealed partial class Pruning(DeployContext context, string project, Leases leases)
{
    private readonly DockerApi _api = context.Api;

    public async Task RunAsync(ReleaseHistory releases, CancellationToken cancellation)
    {
        var expired = releases.Expired();
        foreach (var release in expired)
        {
            await leases.KeepAsync(cancellation);
            await new ReleaseStore(_api).DeleteAsync(release, cancellation);
        }
        var kept = releases.All.Except(expired).Where(release => release.Outcome == Release.Succeeded).ToList();
        if (kept.Exists(release => release.Content is null))
            return;
        var services = await new ClusterReader(context, project).ServicesAsync(cancellation);
        var specs = services.SelectMany(service => new[] { service.Spec, service.PreviousSpec }).OfType<Types.ServiceSpec>()
            .Concat(kept.SelectMany(release => release.Content!.Services).Select(service => service.Spec));
        var needed = specs.SelectMany(spec => spec.ConfigNames().Concat(spec.SecretNames())).ToHashSet();
        // The files of docker stack deploy and of add-ons have other names, so only a release can say that they were mounted.
        var released = releases.All.Except(kept).Select(release => release.Content).OfType<Deployment>()
            .SelectMany(content => content.Configs.Concat(content.IsAddon ? [] : content.Secrets), (_, file) => file.Name)
            .ToHashSet();
        bool IsUnused(string name) => !needed.Contains(name) && (ContentName().IsMatch(name) || released.Contains(name));

        var ofProject = Filter.Stack(project);
        var configs = (await _api.Configs.ListAsync(cancellation, ofProject))
            .Where(config => IsUnused(config.Spec.Name));
        var secrets = (await _api.Secrets.ListAsync(cancellation, ofProject))
            .Where(secret => IsUnused(secret.Spec.Name));
        foreach (var config in configs)
            await DeleteUnusedAsync(() => _api.Configs.EnsureDeletedAsync(config.ID, cancellation));
        foreach (var secret in secrets)
            await DeleteUnusedAsync(() => _api.Secrets.EnsureDeletedAsync(secret.ID, cancellation));

        async Task DeleteUnusedAsync(Func<Task> delete)
        {
            await leases.KeepAsync(cancellation);
            try
            {
                await delete();
            }
            catch (DockerException e) when (e.IsInUse)
            {
                // A service of another project mounts it.
            }
        }
    }

    [GeneratedRegex(@"\.[0-9a-f]{10}\z")]
    private static partial Regex ContentName();
}
