using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Docker;
using Skep.Hosts.Nodes;
using Skep.Images;
using Skep.Planning;
using Skep.Planning.Nodes;
using Skep.Stacks.Nodes;

namespace Skep.Cli.Hosts;

/// <summary>--abandon-volume, for the commands that drain, remove or destroy nodes.</summary>
internal sealed class DataOption
{
    public Option<string[]> Option { get; } = new(PlanOptions.AbandonOption)
    {
        Description = "Continue although this volume or bind mount is left behind, or destroyed with its machine. Can be repeated",
        HelpName = "name",
    };

    /// <param name="ssh">Null if the command does not reach hosts.</param>
    public NodeGuard GuardOf(ParseResult arguments, Ssh? ssh) => Guard(ssh) with
    {
        Abandoned = (arguments.GetResult(Option) is null ? [] : arguments.GetValue(Option) ?? []).ToHashSet(),
    };

    /// <summary>For commands that never lose data.</summary>
    public static NodeGuard Guard(Ssh? ssh) => new()
    {
        ReadDisk = ssh is null ? null : (node, paths, cancellation) => HostDisks.ReadAsync(ssh, node, paths, cancellation),
        ReadImages = ReadImagesAsync,
    };

    /// <summary>Lists what the user has agreed to lose. In a dry run, it also says why the real run would be refused.</summary>
    /// <exception cref="DataAtRiskException">It is no dry run, and the user has not named all data at risk.</exception>
    public static void Report(NodeGuard guard, IReadOnlyList<NodeCost> costs, bool isDryRun, TextWriter output)
    {
        if (!isDryRun)
            guard.Check(costs);
        foreach (var cost in costs)
        {
            foreach (var data in cost.AtRisk.Where(data => guard.Abandoned.Contains(data.Name)))
                output.WriteLine($"{(cost.Action == NodeAction.Destroy ? "Destroyed with" : "Left behind on")} {cost.Hostname}: {data.Details}");
        }
        if (costs.Where(cost => cost.IsDiskUnchecked).Select(cost => cost.Hostname).ToList() is { Count: > 0 } silent)
        {
            output.WriteLine($"warning: cannot check the disk of {Machines.Fleet.Shorten(silent)} for volumes of removed services. "
                + "To have it checked, start the machine first");
        }
        if (NodeCost.Refusal(costs, guard.Abandoned) is var (summary, details))
            output.WriteLine($"The real run would be refused, because {summary}:\n    {string.Join("\n    ", details)}");
    }

    /// <summary>The data at risk, for the JSON of a dry run.</summary>
    public static JsonArray ToJson(NodeGuard guard, IEnumerable<NodeCost> costs) =>
    [
        .. costs.SelectMany(cost => cost.AtRisk, (cost, data) => (JsonNode)new JsonObject
        {
            ["node"] = cost.Hostname,
            ["name"] = data.Name,
            ["service"] = data.Service.Length > 0 ? data.Service : null,
            ["last_backup"] = data.LastBackup,
            ["abandoned"] = guard.Abandoned.Contains(data.Name),
        }),
    ];

    /// <summary>Any skep can push the system image again.</summary>
    private static async Task<IReadOnlyDictionary<string, IReadOnlySet<string>>> ReadImagesAsync(DockerApi api, CancellationToken cancellation) =>
        (await RegistryInventory.ReadAsync(api, cancellation)).Copies.Where(copy => copy.Images is not null).ToDictionary(
            copy => copy.NodeId,
            IReadOnlySet<string> (copy) => copy.Images!.Select(image => image.Title)
                .Where(title => !$"{BuiltInRegistry.Address}/{title}".StartsWith($"{BuiltInRegistry.SystemImage}:", StringComparison.Ordinal))
                .ToHashSet());
}
