using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Leader.Rebalancing;
using Skep.Operations.Clusters;

namespace Skep.Cli.Hosts;

/// <summary>How skep up, apply, upgrade and the machine commands end.</summary>
internal static class ApplyOutput
{
    /// <param name="consolidation">What a dry run of node autoscaling has found.</param>
    public static void Finish(
        ParseResult arguments, HostRequest options, ApplyResult result, IReadOnlyList<ConsolidationRow>? consolidation = null)
    {
        arguments.PrintJson(() =>
        {
            var json = ToJson(result, options.AbandonedVolumes);
            if (consolidation is not null)
                json["consolidation"] = JsonSerializer.SerializeToNode(consolidation, RebalanceJson.Default.IReadOnlyListConsolidationRow);
            return json;
        });
        result.ThrowIfFailed();
        if (options.IsDryRun)
            Confirmation.ReportDryRun();
    }

    public static JsonObject ToJson(ApplyResult result, IReadOnlySet<string> abandoned)
    {
        if (result is ApplyPlan plan)
        {
            var json = Json.HostChanges(plan.Changes);
            json["failures"] = Json.Object(plan.Failures);
            json["data"] = DataOption.ToJson(abandoned, plan.Costs);
            json["differences"] = Json.Array(plan.Differences);
            return json;
        }
        var summary = (ApplySummary)result;
        return new()
        {
            ["cluster"] = summary.ClusterId,
            ["managers"] = summary.Managers,
            ["workers"] = summary.Workers,
            ["seconds"] = Json.Seconds(summary.Elapsed),
            ["failures"] = Json.Object(summary.Failures),
            ["differences"] = Json.Array(summary.Differences),
            ["addons"] = Json.Array(summary.Addons.Select(step => step.Text)),
        };
    }
}
