using Skep.Client;
using Skep.Hosts.Addons;
using Skep.Planning;

namespace Skep.Operations.Addons;

/// <summary>The options of an add-on, from flags or from cluster.yaml. One that is null keeps its present value.</summary>
public abstract record AddonRequest(Addon Addon)
{
    /// <summary>Null for this skep's system image.</summary>
    public string? Image { get; init; }

    public bool IsDryRun { get; init; }

    /// <summary>Whether an image of a newer Skep may be replaced.</summary>
    public bool AllowsDowngrade { get; init; }

    /// <summary>Changes only the image.</summary>
    public static AddonRequest Unchanged(Addon addon) =>
        ((AddonRequest[])[new RegistryRequest(), new ProxyRequest(), new BackupsRequest(), new MonitorRequest()])
            .Single(request => request.Addon == addon);

    /// <returns>The plans that were carried out, or in a dry run would be.</returns>
    internal abstract Task<IReadOnlyList<DeployPlan>> UpAsync(OperationContext context, DockerApi api, CancellationToken cancellation);
}
