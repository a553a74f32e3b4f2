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
    }

    public async Task RunAsync(DockerApi api, StoreService store, ParseResult arguments, DeployPlan plan, TextWriter output, CancellationToken cancellation)
    {
        if (!plan.StartsEdges)
            return;
        await new EdgeStack(api).NamespaceAsync(cancellation);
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
