using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Planning;
using Skep.Planning.Nodes;

namespace Skep.Cli.Hosts;

/// <summary>--abandon-volume, for the commands that drain, remove or destroy nodes.</summary>
internal sealed class DataOption
{
    public Option<string[]> Option { get; } = new(PlanOptions.AbandonOption)
    {
        Description = "Continue although this volume or bind mount is left behind, or destroyed with its machine. Can be repeated",
        HelpName = "name",
    };

    public IReadOnlySet<string> Of(ParseResult arguments) =>
        (arguments.GetResult(Option) is null ? [] : arguments.GetValue(Option) ?? []).ToHashSet();

    /// <summary>The data at risk, for the JSON of a dry run.</summary>
    public static JsonArray ToJson(IReadOnlySet<string> abandoned, IEnumerable<NodeCost> costs) =>
    [
        .. costs.SelectMany(cost => cost.AtRisk, (cost, data) => (JsonNode)new JsonObject
        {
            ["node"] = cost.Hostname,
            ["name"] = data.Name,
            ["service"] = data.Service.Length > 0 ? data.Service : null,
            ["last_backup"] = data.LastBackup,
            ["abandoned"] = abandoned.Contains(data.Name),
        }),
    ];
}
