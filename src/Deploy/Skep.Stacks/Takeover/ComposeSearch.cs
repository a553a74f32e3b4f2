using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Projects;
using Skep.Planning.Specs;
using Skep.Planning.Takeover;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Stacks.Takeover;

/// <summary>
/// Finds where docker compose has a project. It always asks the manager's engine and the nodes that have a volume which
/// no release has used. Before the first deployment, it also asks the other nodes of a small cluster.
/// </summary>
internal sealed class ComposeSearch(DeployContext context, INodeEngines engines, Deployment deployment, ProjectRecords project)
{
    private const int MaxGuessedNodes = 16;

    private readonly DockerApi _api = context.Api;

    public Dictionary<string, ComposeEngine> Engines { get; } = [];

    public async Task<TakeoverPlan> RunAsync(CancellationToken cancellation)
    {
        if (await _api.NamespaceAsync(cancellation) is [_, ..])
            return new(deployment.Name, [], []);
        var services = project.Services
            .Where(service => !ProjectServices.IsInOtherNamespace(service.Spec.Name))
            .ToList();
        var (_, releases, records) = project;
        // An interrupted first deployment leaves services too, and the next one continues its takeover.
        var isDeployed = services.Count > 0 && (releases.Current is not null || releases.Latest is null);
        var unknown = deployment.Services
            .SelectMany(service => service.Spec.TaskTemplate.LocalVolumes().Intersect(service.Data))
            .Except(services.SelectMany(service => service.Spec.TaskTemplate.Sources()))
            .Where(volume => !records.ContainsKey(volume) || releases.Current is null)
            .ToList();

        var manager = await engines.ManagerNodeAsync(cancellation);
        var nodes = isDeployed && unknown.Count == 0
            ? await _api.Nodes.ListAnyAsync(Filter.Id, manager.Length > 0 ? [manager] : [], cancellation)
            : await _api.Nodes.ListAsync(cancellation);
        var volumes = await VolumesByNodeAsync(unknown, nodes, cancellation);
        bool IsWorthAsking(Types.Node node) => node.ID == manager || volumes.Contains(node.ID)
            || (!isDeployed && nodes.Count <= MaxGuessedNodes && node.Status.State == NodeState.Ready && engines.IsKnown(node));
        var answers = await Task.WhenAll(nodes.Where(IsWorthAsking).Select(node => AskAsync(node, cancellation)));

        // A failed takeover also leaves a record, but with a release, and for data that was there before.
        bool MayBeFromCompose(string volume) => records.GetValueOrDefault(volume) is { } record
            ? record.FirstStart == FirstStart.Passed && releases.Latest is not null
            : releases.Current?.Content?.Services.Any(service => service.Data.Contains(volume)) != true;
        var (found, silent) = (new List<ComposeNode>(), new List<SilentNode>());
        foreach (var (node, engine, compose, failure) in answers)
        {
            if (compose is not null && compose.Containers.Count + compose.Networks.Count > 0)
            {
                found.Add(compose);
                Engines[node.ID] = engine!;
            }
            else if (compose is null && volumes[node.ID].Where(MayBeFromCompose).ToList() is [_, ..] doubtful)
            {
                silent.Add(new(node.Description.Hostname, doubtful, failure));
            }
        }
        return new(deployment.Name, found, silent) { IsDeployed = isDeployed };
    }

    private async Task<ILookup<string, string>> VolumesByNodeAsync(
        List<string> volumes, IReadOnlyList<Types.Node> nodes, CancellationToken cancellation)
    {
        await using var leases = new Leases(context, "");
        var searches = volumes.Count == 0
            ? []
            : await new VolumeProbe(context, leases).SearchAsync(volumes, new() { Nodes = nodes }, cancellation);
        return searches.SelectMany(search => search.Value.Found, (search, node) => (Volume: search.Key, Node: node))
            .ToLookup(copy => copy.Node, copy => copy.Volume);
    }

    private async Task<(Types.Node Node, ComposeEngine? Engine, ComposeNode? Compose, string Failure)> AskAsync(
        Types.Node node, CancellationToken cancellation)
    {
        try
        {
            var engine = new ComposeEngine(await engines.OpenAsync(node, cancellation), deployment.Name);
            var networks = deployment.Networks.Select(network => network.Name).ToHashSet();
            return (node, engine, await engine.ReadAsync(NodeTraits.Of(node), networks, cancellation), "");
        }
        catch (CommandException e)
        {
            return (node, null, null, e.Message);
        }
    }
}
