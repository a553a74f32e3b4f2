using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Stock;

namespace Skep.Cli;

/// <summary>Prints what a stock manager's swarm directory holds, as text or JSON.</summary>
internal static class StockReport
{
    public static void Print(StockCluster cluster, bool asJson)
    {
        if (asJson)
        {
            Console.WriteLine(Json(cluster).ToJsonString());
            return;
        }
        Console.WriteLine($"cluster {cluster.Id} up to log entry {cluster.LastIndex}, by the manager at {(cluster.ManagerAddr.Length > 0 ? cluster.ManagerAddr : "an unknown address")}");
        Console.WriteLine(Amounts.OfCluster(cluster.Services, cluster.Tasks, cluster.Nodes, cluster.Secrets, cluster.Configs, cluster.Networks));
        foreach (var flaw in FindingsOf(cluster))
            Console.WriteLine(flaw);
    }

    /// <summary>Prints to standard error what will not be restored.</summary>
    public static void Warn(StockCluster cluster)
    {
        foreach (var flaw in FlawsOf(cluster))
            Console.Error.WriteLine($"skep: {flaw}");
    }

    private static IEnumerable<string> FlawsOf(StockCluster cluster) => cluster.Flaws.Concat(cluster.Losses);

    private static IEnumerable<string> FindingsOf(StockCluster cluster) =>
        cluster.VolumeRefusal is { } refusal ? FlawsOf(cluster).Append(refusal) : FlawsOf(cluster);

    private static JsonObject Json(StockCluster cluster) => new()
    {
        ["clusterId"] = cluster.Id,
        ["lastIndex"] = cluster.LastIndex,
        ["managerAddr"] = cluster.ManagerAddr,
        ["services"] = cluster.Services,
        ["tasks"] = cluster.Tasks,
        ["nodes"] = cluster.Nodes,
        ["secrets"] = cluster.Secrets,
        ["configs"] = cluster.Configs,
        ["networks"] = cluster.Networks,
        ["flaws"] = new JsonArray([.. FindingsOf(cluster).Select(flaw => JsonValue.Create(flaw))]),
    };
}
