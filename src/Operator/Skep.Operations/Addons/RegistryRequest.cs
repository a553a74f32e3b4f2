using Skep.Client;
using Skep.Hosts.Addons;
using Skep.Images;
using Skep.Planning;

namespace Skep.Operations.Addons;

public sealed record RegistryRequest() : AddonRequest(Addon.Registry)
{
    /// <summary>Whether it runs on every node, without the routing mesh.</summary>
    public bool IsOnEveryNode { get; init; }

    /// <summary>Whether a real run returns its plan too, which takes a second pass.</summary>
    public bool ReturnsPlan { get; init; }

    internal override async Task<IReadOnlyList<DeployPlan>> UpAsync(OperationContext context, DockerApi api,
        CancellationToken cancellation)
    {
        var options = new StoreOptions(IsOnEveryNode, Image);
        if (IsDryRun)
            return [await context.RegistryOf(api).PlanAsync(options, cancellation)];
        DeployPlan[] plans = ReturnsPlan ? [await new StoreService(api, context.Host, _ => { }).PlanAsync(options, cancellation)] : [];
        using var registry = await context.RegistryOf(api).UpAsync(options, cancellation);
        context.Report("The built-in registry is running.");
        return plans;
    }
}
