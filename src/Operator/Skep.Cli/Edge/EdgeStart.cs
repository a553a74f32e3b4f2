using System.CommandLine;
using Skep.Client;
using Skep.Edge;
using Skep.Edge.Certificates;
using Skep.Images;
using Skep.Planning;
using Skep.Stacks.Engine;

namespace Skep.Cli.Edge;

/// <summary>Starts the edges for the project that has the cluster's first address.</summary>
internal sealed class EdgeStart
{
    private readonly AuthorityOptions _authority = new();

    /// <param name="deploy">Gets the options that say who gives certificates.</param>
    public EdgeStart(Command deploy)
    {
        foreach (var option in (Option[])[_authority.Directory, _authority.IsStaging, _authority.Email])
        {
            option.Description += ". Used only if this deployment starts the reverse proxy";
            deploy.Add(option);
        }
    }

    /// <summary>The options that were given, for deployments that are made later.</summary>
    public IEnumerable<string> Words(ParseResult arguments) => new[] { _authority.Directory, _authority.Email }.Where(option => arguments.GetValue(option) is not null)
        .Select(option => $"{option.Name}={arguments.GetValue(option)}").Concat(arguments.GetValue(_authority.IsStaging) ? [_authority.IsStaging.Name] : []);

    public IEnumerable<string> Lines(ParseResult arguments, DeployPlan plan)
    {
        var authority = _authority.Of(arguments).Directory;
        if (plan.StartsEdges)
            yield return $"start   {EdgeStack.Name}  reverse proxy on ports 80 and 443 of every node, with certificates from "
                + $"{(authority == Authority.Inside ? "the cluster's internal CA" : $"{authority.Host}, whose terms of service you accept")}";
        if (plan is { IsolatedNetwork: { } network, HasEdges: true })
            yield return $"restart {Routes.EdgeNames.Edge}  to join {network}. This closes ports 80 and 443 for some seconds, one node at a time";
    }

    /// <summary>Refuses what only an admin may do to the reverse proxy, before anything is pushed.</summary>
    public static async Task CheckAsync(DockerApi api, DeployPlan plan, CancellationToken cancellation)
    {
        if (plan is { StartsEdges: false, IsolatedNetwork: null })
            return;
        var isAdmin = (await api.PermitAsync(cancellation)).Role == Docker.Access.Role.Admin;
        var space = await api.NamespaceAsync(cancellation);
        var inside = space.Length > 0 ? $"SKEP_NAMESPACE={space} " : "";
        if (plan.StartsEdges)
            await new EdgeStack(api).RequireNodesAsync(space, cancellation);
        if (plan.StartsEdges && (!isAdmin || space.Length > 0))
            throw new CommandException($"only an admin can start the reverse proxy: {inside}skep edge up");
        if (!isAdmin)
            throw new CommandException($"x-isolate-routes changes the reverse proxy, so an admin must make the first such deployment: {inside}skep deploy");
    }

    public async Task RunAsync(
        DockerApi api, StoreService store, ParseResult arguments, DeployPlan plan, TextWriter output, CancellationToken cancellation)
    {
        if (plan.StartsEdges)
            await StartAsync(api, store, arguments, output, cancellation);
        if (plan.IsolatedNetwork is not { } network)
        {
            if (plan is { IsIsolated: true, HasChanges: true })
                await new ServiceNetworks(api).AwaitRestartAsync(output.WriteLine, cancellation);
            return;
        }
        await new ServiceNetworks(api).AttachAsync(network, output.WriteLine, cancellation);
    }

    /// <summary>The project is deployed by now, so a failure here is only a warning.</summary>
    public static async Task ReportRoutesAsync(DockerApi api, DeployPlan plan, TextWriter output, CancellationToken cancellation)
    {
        var routed = plan.Services.Where(step => Routes.RouteLabels.IsRouted(step.Spec.Labels)).Select(step => step.Name).ToHashSet();
        try
        {
            if (routed.Count > 0)
                await new RouteReadiness(api, output.WriteLine).ReportAsync(routed, plan.StartsEdges, cancellation);
        }
        catch (CommandException e)
        {
            output.WriteLine($"warning: cannot check the routes: {e.Message}");
        }
    }

    private async Task StartAsync(DockerApi api, StoreService store, ParseResult arguments, TextWriter output, CancellationToken cancellation)
    {
        var image = await store.EnsureImageAsync(given: null, cancellation);
        var options = new EdgeOptions { Authority = _authority.Of(arguments), Roots = TrustedAuthorities.Read() };
        try
        {
            await new EdgeStack(api).UpAsync(image, options, isDryRun: false, output.WriteLine, cancellation);
        }
        catch (DeployFailedException e) when (e.IsDeployed)
        {
            output.WriteLine($"warning: {e.Message}");
        }
    }
}
