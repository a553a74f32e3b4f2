using Skep.Planning.Projects;

namespace Skep.Stacks.Projects;

/// <summary>Lists the objects of one project, without those of a project with the same name in a namespace.</summary>
public sealed class ProjectReader(DockerApi api, string project)
{
    private Filter OfStack => Filter.Stack(project);

    /// <summary>With those of skep run.</summary>
    public async Task<IReadOnlyList<Types.Service>> ServicesAsync(CancellationToken cancellation) =>
    [
        .. (await api.Services.ListAsync(cancellation, OfStack))
            .Concat(await api.Services.ListAsync(cancellation, Filter.Label(OneOff.ProjectLabel, project)))
            .Where(service => !ProjectServices.IsInOtherNamespace(service.Spec.Name)),
    ];

    /// <summary>By service ID. It includes the tasks of removed services that are still stopping.</summary>
    public async Task<ILookup<string, Types.Task>> TasksAsync(CancellationToken cancellation) =>
        (await api.Tasks.ListAsync(cancellation, OfStack))
            .Concat(await api.Tasks.ListAsync(cancellation, Filter.Label(OneOff.ProjectLabel, project)))
            .ToLookup(task => task.ServiceID);

    public Task<IReadOnlyList<Types.Node>> NodesAsync(IEnumerable<Types.Task> tasks, CancellationToken cancellation) =>
        api.Nodes.ListAnyAsync(Filter.Id, tasks.Select(task => task.NodeID).Where(id => id.Length > 0), cancellation);

    /// <summary>Its networks, configs and secrets.</summary>
    public async Task<IReadOnlyList<ProjectObject>> ObjectsAsync(CancellationToken cancellation)
    {
        var networks = await api.Networks.ListAsync(cancellation, OfStack);
        var configs = await api.Configs.ListAsync(cancellation, OfStack);
        var secrets = await api.Secrets.ListAsync(cancellation, OfStack);
        return
        [
            .. networks.Select(network => new ProjectObject("network", network.Name, network.Id))
                .Concat(configs.Select(config => new ProjectObject("config", config.Spec.Name, config.ID)))
                .Concat(secrets.Select(secret => new ProjectObject("secret", secret.Spec.Name, secret.ID)))
                .Where(one => !ProjectServices.IsInOtherNamespace(one.Name)),
        ];
    }
}

/// <param name="Kind">network, config or secret.</param>
public sealed record ProjectObject(string Kind, string Name, string Id)
{
    internal Task EnsureDeletedAsync(DockerApi api, CancellationToken cancellation) => Kind switch
    {
        "network" => api.Networks.EnsureDeletedAsync(Id, cancellation),
        "config" => api.Configs.EnsureDeletedAsync(Id, cancellation),
        _ => api.Secrets.EnsureDeletedAsync(Id, cancellation),
    };
}
