using Skep.Client;
using Skep.Hosts.Addons;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Stacks;

namespace Skep.Operations.Addons;

/// <summary>Starts, changes, upgrades and stops Skep's own stacks.</summary>
public static class AddonOperations
{
    /// <returns>The plans that were carried out, or in a dry run would be.</returns>
    public static async Task<IReadOnlyList<DeployPlan>> UpAsync(
        OperationContext context, AddonRequest request, CancellationToken cancellation)
    {
        using var api = context.Connect();
        if (request is { Image: null, AllowsDowngrade: false })
        {
            var services = await api.Services.ListAsync(cancellation, Filter.Name("skep-"));
            var running = RunningAddon.In(services.Select(service => (service.Spec.Name, service.Spec.Image())));
            AddonPlan.RefuseDowngrade(running.Where(one => one.Addon == request.Addon && one.Namespace.Length == 0),
                SystemImage.Version);
        }
        return await request.UpAsync(context, api, cancellation);
    }

    /// <returns>The changes as text.</returns>
    public static async Task<IReadOnlyList<string>> DownAsync(
        OperationContext context, Addon addon, bool isDryRun, CancellationToken cancellation)
    {
        using var api = context.Connect();
        return addon == Addon.Edge ? await ProxyRequest.DownAsync(context, api, isDryRun, cancellation)
            : addon == Addon.Backups ? await BackupsRequest.DownAsync(context, api, isDryRun, cancellation)
            : addon == Addon.Monitor ? await MonitorRequest.DownAsync(context, api, isDryRun, cancellation)
            : throw new CommandException($"{addon.Title} cannot be stopped");
    }
}
