using Skep.Docker;
using Skep.Docker.Access;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;

namespace Skep.Simulation.Deployments.Data;

/// <summary>The managers, the namespace and the service mode of one <see cref="StorageSequence"/>.</summary>
internal sealed record StorageSetting(bool IsStock, bool IsGlobal, string Namespace, bool HasOwnNodes)
{
    private const string Team = "team";

    /// <summary>The user who deploys.</summary>
    public Permit User => Namespace.Length > 0 ? Permit.Of("developer", Namespace) : Permit.All;

    public Permit Deployer => Permit.OfDeployer(StorageFile.Name, Namespace)!;

    /// <summary>Whether an undo can stop the database, and look for changed files on its new storage.</summary>
    public bool CanFindWrites => User == Permit.All && !IsGlobal;

    public static StorageSetting Of(int seed)
    {
        var isStock = seed % 5 == 4;
        var hasNamespace = !isStock && seed % 7 is 0 or 5 or 6;
        return new(isStock, IsGlobal: seed % 7 is 0 or 3, hasNamespace ? Team : "", HasOwnNodes: hasNamespace && seed % 7 == 6);
    }

    /// <summary>A service's name as an admin sees it.</summary>
    public string NameOf(string key) => Wire.FullName.Of($"{StorageFile.Name}_{key}", Namespace);

    /// <summary>The name of a volume or folder on the hosts.</summary>
    public string OnEngines(string storage) => storage[0] == '/' ? storage : NamespaceVolumes.In(Namespace, storage);

    public async Task PrepareAsync(VolumeWorld world)
    {
        var cluster = world.Cluster;
        cluster.HostFolders.UnionWith(StorageFile.All.Where(storage => storage[0] == '/'));
        foreach (var storage in StorageFile.Shared.Select(OnEngines))
            cluster.SharedVolumes[storage] = new(storage, cluster.Hosts[0]);
        if (Namespace.Length == 0)
            return;
        await world.Api.SendAsync(new("POST", "/skep/namespaces/create",
            $$"""{"Name":"{{Namespace}}","Allow":["host-mounts"],"OwnNodes":{{(HasOwnNodes ? "true" : "false")}}}"""));
        foreach (var node in cluster.Hosts.Skip(1).Where(_ => HasOwnNodes).Select(host => cluster.State.Nodes[host.NodeId]))
        {
            await world.Api.SendAsync(new ApiRequest("POST", $"/nodes/{node.Id}/update?version={node.Meta.Version.Index}",
                $$"""{"Role":"worker","Availability":"active","Labels":{"{{Wire.FullName.Label}}":"{{Namespace}}"} }"""));
        }
        await cluster.Loop.Delay(TimeSpan.FromSeconds(30));
    }
}
