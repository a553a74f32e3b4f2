using System.Globalization;
using Skep.Docker;
using Skep.Routes;
using Skep.View;

namespace Skep.Sample;

/// <summary>The states of a cluster that people are shown pictures of, by name.</summary>
public static class Scenes
{
    private static readonly string[] s_sites = ["amsterdam", "dublin", "frankfurt", "helsinki", "madrid", "milan", "paris", "warsaw"];

    private static readonly Dictionary<string, Func<SampleCluster>> s_all = new()
    {
        ["empty"] = Empty,
        ["five"] = Five,
        ["thousands"] = Thousands,
        ["fire"] = Fire,
        ["healthy"] = () => Applications(),
        ["sites"] = Sites,
        ["replicas"] = () => Applications()
            .Replicated("shop_data", "h3", "h2", Docker.ReplicationState.Resyncing).Replicated("git_data", "h1", "h3"),
        ["unknown"] = () => Applications().Change("blog_web", blog => blog with { Running = 0 }),
        ["no-leader"] = () => Applications(leader: "unknown"),
    };

    public static IReadOnlyCollection<string> Names => s_all.Keys;

    public static SampleCluster Make(string name) => s_all[name]();

    /// <summary>Three servers with a few healthy applications.</summary>
    /// <param name="failure">Of the last run of a nightly job.</param>
    public static SampleCluster Applications(string leader = "leader", string failure = "") => new SampleCluster()
        .Node("h1", leader).Node("h2", "reachable").Node("h3", "reachable").Proxy()
        .Service("shop_web", "registry.example.com/shop/web:7.3", 4, stack: "shop").Route("shop_web", "shop.example.com", 18_204, 3)
        .Service("shop_db", "postgres:17.4", 1, stack: "shop", cpus: 2, megabytes: 4096).Volume("shop_db", "shop_data", 7)
        .Release("shop", 170).Release("shop", 27, outcome: "failed").Release("shop", 26, "ci@runner")
        .Service("blog_web", "ghost:5.9", 1, stack: "blog").Route("blog_web", "blog.example.com", 412).Volume("blog_web", "blog_content", 6).Release("blog", 0.2)
        .Service("billing_api", "registry.example.com/billing:3.1", 2, stack: "billing").Route("billing_api", "billing.example.com", 96)
        .Job("billing_invoices", "billing", failure).Release("billing", 80)
        .Service("git_server", "gitea/gitea:1.24", 1, stack: "git").Route("git_server", "git.example.com", 1_337).Volume("git_server", "git_data", 8).Release("git", 400);

    /// <summary>Every task runs, yet a site answers only with errors, and the nightly job has failed.</summary>
    private static SampleCluster Sites()
    {
        var cluster = Applications(failure: "task: non-zero exit (2)").Called("production", "red").Route("blog_web", "blog.example.com", 412, 412);
        cluster.Probes = cluster.Probes with { Failures = [new("blog_web", 8000, ProbeFailure.Refused, SampleCluster.Morning.AddMinutes(-12))] };
        return cluster.Change("blog_web", blog => blog with { UpdatedAt = SampleCluster.Morning.AddMinutes(-12) });
    }

    /// <summary>As docker swarm init leaves it.</summary>
    private static SampleCluster Empty() => new SampleCluster().Node("h1", "leader").Network("ingress", "10.0.0.0/24", 254, 1, isIngress: true);

    /// <summary>All is well, and one service is being updated.</summary>
    private static SampleCluster Five() => Shop(new SampleCluster().Node("h1", "leader").Node("h2", "reachable").Node("h3", "reachable").Node("h4").Node("h5"))
        .Service("shop_cart", "registry.example.com/shop/cart:2.9", 8, stack: "shop", cpus: 1, updated: 5)
        .Network("ingress", "10.0.0.0/24", 254, 19, isIngress: true)
        .Network("shop_default", "10.0.1.0/24", 254, 47);

    /// <summary>Two of five thousand nodes are lost.</summary>
    private static SampleCluster Thousands()
    {
        var cluster = new SampleCluster();
        for (var i = 0; i < 5000; i++)
        {
            var site = s_sites[i * i % 31 % s_sites.Length];
            var isLost = i is 1203 or 3518;
            cluster.Node(string.Create(CultureInfo.InvariantCulture, $"{site[..3]}-{i + 1:d4}"), i switch { 0 => "leader", < 5 => "reachable", _ => "" },
                isLost ? "down" : "ready", i % 411 == 300 ? "drain" : "active", isLost ? "heartbeat failure" : "", ("site", site), ("disk", i % 3 == 0 ? "ssd" : "hdd"));
        }
        string[] teams = ["billing", "catalog", "fleet", "identity", "maps", "media", "orders", "search"];
        string[] parts = ["api", "cache", "events", "gateway", "web", "worker"];
        for (var i = 0; i < 400; i++)
        {
            var team = teams[i % teams.Length];
            var name = string.Create(CultureInfo.InvariantCulture, $"{team}_{parts[i / teams.Length % parts.Length]}{(i < 48 ? "" : (i / 48) + 1)}");
            cluster.Service(name, $"registry.example.com/{team}:{4 + (i % 5)}.{i % 10}", 250, stack: team, cpus: 0.2 + (i % 4 * 0.2), megabytes: 256 << (i % 4), updated: i is 17 or 230 ? 90 + i / 2 : null);
        }
        return cluster.Network("ingress", "10.0.0.0/16", 65_534, 12_400, isIngress: true).Network("backbone", "10.64.0.0/14", 262_142, 104_310);
    }

    /// <summary>Everything that issue 24 wants people to see: a lost node, a missing image, no free address, a constraint that fits nowhere, tasks that die, and the quorum at risk.</summary>
    private static SampleCluster Fire()
    {
        var cluster = new SampleCluster()
            .Called("production", "red")
            .Node("h1", "leader").Node("h2", "reachable").Node("h3", "unreachable", "down", message: "heartbeat failure")
            .Node("h4", labels: ("disk", "ssd")).Node("h5", labels: ("disk", "ssd")).Node("h6").Node("h7", state: "down", message: "heartbeat failure").Node("h8", availability: "drain");
        IReadOnlyList<NodeObstacles> obstacles = [.. cluster.Nodes.Select(node => new NodeObstacles(node.Name, node switch
        {
            { State: NodeState.Down } => [NodeObstacle.Down],
            { Availability: "drain" } => [NodeObstacle.Drained],
            { Name: "h4" or "h5" } => [Failing("node.labels.disk==nvme")],
            _ => [Failing("node.labels.disk==nvme"), new(ObstacleKind.Resources, "lacks 12 GB of memory")],
        }))];
        return Shop(cluster)
            .Service("shop_cart", "registry.example.com/shop/cart:2.9", 8, stack: "shop", updated: 5)
            .Service("shop_checkout", "registry.example.com/shop/checkout:5.1", 4, "*:8443->8443/tcp", "shop", odd: [("failed", "task: non-zero exit (1)", 23)])
            .Service("shop_reports", "registry.example.com/shop/reports:1.4", 2, stack: "shop", odd: [("pending", "no suitable node (scheduling constraints not satisfied on 4 nodes)", 2)], obstacles: obstacles)
            .Service("shop_recommend", "registry.example.com/shop/recommend:0.9", 3, stack: "shop", odd: [("rejected", "No such image: registry.example.com/shop/recommend:0.9", 9)])
            .Service("partners_feed", "registry.example.com/partners/feed:3", 14, stack: "partners", odd: [("new", "network partners_default: no free address in 10.0.7.0/28", 3)])
            .Network("ingress", "10.0.0.0/24", 254, 31, isIngress: true)
            .Network("partners_default", "10.0.7.0/28", 14, 14)
            .Network("shop_default", "10.0.1.0/24", 254, 61);
    }

    private static SampleCluster Shop(SampleCluster cluster) => cluster
        .Service("shop_web", "registry.example.com/shop/web:7.3", 12, "*:443->8443/tcp", "shop")
        .Service("shop_catalog", "registry.example.com/shop/catalog:4.0", 6, stack: "shop")
        .Service("shop_search", "registry.example.com/shop/search:4.2", 5, stack: "shop", cpus: 2, megabytes: 4096)
        .Service("shop_db", "postgres:17.4", 1, stack: "shop", cpus: 4, megabytes: 16_384)
        .Service("shop_queue", "nats:2.11", 3, stack: "shop")
        .Service("mail", "registry.example.com/mail:1.8", 2, "*:25->2525/tcp")
        .Service("backup", "registry.example.com/backup:2", 1);

    private static NodeObstacle Failing(params string[] constraints) => NodeObstacle.Of(Constraint.Parse(constraints));
}
