using Skep.Stock;
using Skep.Wire;
using Xunit;

namespace Skep.UnitTests.Stock;

public sealed class ClusterVolumeTests
{
    private readonly StockStore _store = new();

    [Fact]
    public void A_swarm_with_cluster_volumes_is_neither_adopted_nor_restored()
    {
        var directory = new StockDirectory(Path.Combine(AppContext.BaseDirectory, "Stock", "Directories", "unlocked"));
        _store.Load(new()
        {
            Clusters = { directory.Read(default).Cluster },
            Volumes = { VolumeOf("pgdata"), VolumeOf("disk1", group: "disks"), VolumeOf("gone") },
            Services = { ServiceOf("db", "pgdata"), ServiceOf("dump", "pgdata"), ServiceOf("files", "group:disks") },
        });
        _store.Apply(new() { Action = StoreActionKind.StoreActionCreate, Volume = VolumeOf("spare") });
        _store.Apply(new() { Action = StoreActionKind.StoreActionRemove, Volume = VolumeOf("gone") });
        var cluster = new StockCluster(_store, lastIndex: 1, "10.0.0.1:2377", flaws: []) { IsWhole = true };

        const string Named = "has disk1 (used by files), pgdata (used by db, dump), spare (unused).";
        Assert.Contains(Named, Assert.Single(cluster.Obstacles()));
        Assert.Contains(Named, Assert.Throws<InvalidDataException>(() => cluster.ToSaved()).Message);

        foreach (var name in (string[])["disk1", "pgdata", "spare"])
            _store.Apply(new() { Action = StoreActionKind.StoreActionRemove, Volume = VolumeOf(name) });
        Assert.Empty(cluster.Obstacles());
    }

    private static Volume VolumeOf(string name, string group = "") =>
        new() { Id = $"id-{name}", Spec = new() { Annotations = new() { Name = name }, Group = group } };

    private static Service ServiceOf(string name, string source) => new()
    {
        Id = $"id-{name}",
        Spec = new()
        {
            Annotations = new() { Name = name },
            Task = new() { Container = new() { Mounts = { new Mount { Type = Mount.Types.Type.Cluster, Source = source } } } },
        },
    };
}
