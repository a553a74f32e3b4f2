using Skep.Wire;

namespace Skep.Stock;

/// <summary>The objects of a stock cluster, by id. They are kept as SwarmKit's messages.</summary>
internal sealed class StockStore
{
    public Dictionary<string, Cluster> Clusters { get; } = [];

    public Dictionary<string, Node> Nodes { get; } = [];

    public Dictionary<string, Service> Services { get; } = [];

    public Dictionary<string, Wire.Task> Tasks { get; } = [];

    public Dictionary<string, Network> Networks { get; } = [];

    public Dictionary<string, Secret> Secrets { get; } = [];

    public Dictionary<string, Config> Configs { get; } = [];

    public Dictionary<string, Volume> Volumes { get; } = [];

    /// <summary>Resources and extensions, which Skep does not know.</summary>
    public Dictionary<string, string> Others { get; } = [];

    public void Load(StoreSnapshot snapshot)
    {
        Fill(Clusters, snapshot.Clusters, cluster => cluster.Id);
        Fill(Nodes, snapshot.Nodes, node => node.Id);
        Fill(Services, snapshot.Services, service => service.Id);
        Fill(Tasks, snapshot.Tasks, task => task.Id);
        Fill(Networks, snapshot.Networks, network => network.Id);
        Fill(Secrets, snapshot.Secrets, secret => secret.Id);
        Fill(Configs, snapshot.Configs, config => config.Id);
        Fill(Volumes, snapshot.Volumes, volume => volume.Id);
        foreach (var id in snapshot.Resources.Select(resource => resource.Id).Concat(snapshot.Extensions.Select(extension => extension.Id)))
            Others[id] = id;
    }

    public void Apply(StoreAction action)
    {
        var isRemoval = action.Action == StoreActionKind.StoreActionRemove;
        switch (action.TargetCase)
        {
            case StoreAction.TargetOneofCase.Cluster: Put(Clusters, action.Cluster.Id, action.Cluster, isRemoval); break;
            case StoreAction.TargetOneofCase.Node: Put(Nodes, action.Node.Id, action.Node, isRemoval); break;
            case StoreAction.TargetOneofCase.Service: Put(Services, action.Service.Id, action.Service, isRemoval); break;
            case StoreAction.TargetOneofCase.Task: Put(Tasks, action.Task.Id, action.Task, isRemoval); break;
            case StoreAction.TargetOneofCase.Network: Put(Networks, action.Network.Id, action.Network, isRemoval); break;
            case StoreAction.TargetOneofCase.Secret: Put(Secrets, action.Secret.Id, action.Secret, isRemoval); break;
            case StoreAction.TargetOneofCase.Config: Put(Configs, action.Config.Id, action.Config, isRemoval); break;
            case StoreAction.TargetOneofCase.Volume: Put(Volumes, action.Volume.Id, action.Volume, isRemoval); break;
            case StoreAction.TargetOneofCase.Resource: Put(Others, action.Resource.Id, action.Resource.Id, isRemoval); break;
            case StoreAction.TargetOneofCase.Extension: Put(Others, action.Extension.Id, action.Extension.Id, isRemoval); break;
        }
    }

    private static void Fill<T>(Dictionary<string, T> table, IEnumerable<T> objects, Func<T, string> idOf)
    {
        foreach (var value in objects)
            table[idOf(value)] = value;
    }

    private static void Put<T>(Dictionary<string, T> table, string id, T value, bool isRemoval)
    {
        if (isRemoval)
            table.Remove(id);
        else
            table[id] = value;
    }
}
