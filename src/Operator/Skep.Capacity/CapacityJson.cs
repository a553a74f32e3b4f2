using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Skep.Capacity;

/// <summary>Writes a <see cref="CapacityPlan"/> as JSON. The names contain the units.</summary>
internal static class CapacityJson
{
    public static JsonObject Of(CapacityPlan plan) => new()
    {
        ["demand"] = Node(plan.Question.Demand),
        ["recommended"] = new JsonObject
        {
            ["managers"] = plan.Size.Managers,
            ["machine"] = Node(plan.Size.Machine),
            ["topology"] = plan.Chosen.Topology.Name,
            ["placement"] = Placement(plan, plan.Chosen.Topology),
            ["leaderAt"] = plan.Question.Sites.Names[plan.Chosen.Best.LeaderSite],
            ["mustSurvive"] = Node(plan.Question.MustSurvive),
            ["isChurnTooHigh"] = plan.IsChurnTooHigh,
            ["hasTooManyManagers"] = plan.HasTooManyManagers,
            ["isExtrapolated"] = plan.IsExtrapolated,
            ["mostStartsPerSecond"] = plan.Model.MostStartsPerSecond,
            ["joinAllSeconds"] = plan.JoinAllSeconds,
            ["startAllSeconds"] = plan.StartAllSeconds,
            ["listNodesSeconds"] = plan.ListNodesSeconds,
        },
        ["disk"] = Node(plan.Disk),
        ["sizes"] = List(plan.Sizes, size => new JsonObject
        {
            ["managers"] = size.Managers,
            ["mayFail"] = size.MayFail,
            ["leader"] = Node(size.Leader),
            ["follower"] = size.Managers > 1 ? Node(size.Follower) : null,
            ["coresAtRest"] = size.CoresAtRest,
            ["coresForReturn"] = size.CoresForReturn,
            ["machine"] = Node(size.Machine),
        }),
        ["exampleLinks"] = !plan.Question.AreLinksGiven,
        ["topologies"] = List(plan.Topologies, outlook => new JsonObject
        {
            ["name"] = outlook.Topology.Name,
            ["placement"] = Placement(plan, outlook.Topology),
            ["survives"] = Node(outlook.Survives),
            ["commits"] = List(outlook.Latencies, at => new JsonObject
            {
                ["leaderAt"] = plan.Question.Sites.Names[at.LeaderSite],
                ["siteDown"] = at.SiteDown is { } site ? plan.Question.Sites.Names[site] : null,
                ["p50Ms"] = at.Latency?.P50.TotalMilliseconds,
                ["p99Ms"] = at.Latency?.P99.TotalMilliseconds,
            }),
        }),
        ["measurement"] = Node(plan.Measured.Measurement),
        ["offByFactor"] = new JsonObject { ["cpu"] = plan.Uncertainty.Cpu, ["memory"] = plan.Uncertainty.Memory, ["log"] = plan.Uncertainty.Log },
        ["checks"] = List(plan.Measured.Checks, check => new JsonObject
        {
            ["what"] = check.What,
            ["quantity"] = Node(check.Quantity),
            ["measured"] = check.Measured,
            ["predicted"] = check.Predicted(plan.Model),
            ["from"] = check.From,
        }),
        ["costs"] = Node(plan.Measured.Costs),
    };

    private static JsonObject Placement(CapacityPlan plan, Topology topology) =>
        new(topology.UsedSites.Select(site => KeyValuePair.Create(plan.Question.Sites.Names[site], (JsonNode?)topology.ManagersPerSite[site])));

    private static JsonArray List<T>(IEnumerable<T> items, Func<T, JsonNode> node) => [.. items.Select(node)];

    private static JsonNode? Node<T>(T value) => JsonSerializer.SerializeToNode(value, (JsonTypeInfo<T>)PlanJson.Default.GetTypeInfo(typeof(T))!);
}
