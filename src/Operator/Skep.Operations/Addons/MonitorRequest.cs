using Skep.Client;
using Skep.Hosts.Addons;
using Skep.Monitor;
using Skep.Planning;
using Skep.Stacks;

namespace Skep.Operations.Addons;

public sealed record MonitorRequest() : AddonRequest(Addon.Monitor)
{
    /// <summary>Its image.</summary>
    public string? Prometheus { get; init; }

    /// <summary>Its image.</summary>
    public string? Grafana { get; init; }

    public bool? Publishes { get; init; }

    public string? Subnet { get; init; }

    public string? DockerRoot { get; init; }

    public int? MetricsPort { get; init; }

    internal override async Task<IReadOnlyList<DeployPlan>> UpAsync(OperationContext context, DockerApi api,
        CancellationToken cancellation)
    {
        var stack = new MonitorStack(api, context.Report);
        var former = await stack.OptionsAsync(cancellation);
        var options = new MonitorOptions
        {
            Prometheus = Prometheus ?? former.Prometheus,
            Grafana = Grafana ?? former.Grafana,
            Publish = Publishes ?? former.Publish,
            Subnet = Subnet,
            DockerRoot = DockerRoot ?? former.DockerRoot,
            MetricsPort = MetricsPort ?? former.MetricsPort,
        };
        if (options is { Publish: true, Grafana: not null } && former is not { Publish: true, Grafana: not null })
        {
            context.Report($"warning: Grafana starts with the login admin/admin, and port {MonitorStack.GrafanaPort} will be public. "
                + "Sign in at once, and change the password");
        }
        Task<ServiceImage> ImageAsync() => context.RegistryOf(api).EnsureImageAsync(Image, cancellation, IsDryRun);
        return [await stack.UpAsync(options, ImageAsync, IsDryRun, cancellation)];
    }

    internal static async Task<IReadOnlyList<string>> DownAsync(
        OperationContext context, DockerApi api, bool isDryRun, CancellationToken cancellation)
    {
        var stack = new MonitorStack(api, context.Report);
        IReadOnlyList<string> removed = isDryRun
            ? [.. (await stack.StatusAsync(cancellation)).Select(service => service.Service)]
            : await stack.DownAsync(cancellation);
        context.Report(isDryRun
            ? string.Join('\n', removed.Select(name => $"remove  {name}").DefaultIfEmpty("There is nothing to remove."))
            : removed.Count == 0 ? "There was nothing to remove."
            : $"Removed: {string.Join(", ", removed)}");
        return [.. removed.Select(name => $"remove {name}")];
    }
}
