using Skep.Client;
using Skep.Docker;
using Skep.Hosts.Nodes;
using Skep.Images;
using Skep.Planning.Nodes;
using Skep.Stacks.Nodes;

namespace Skep.Operations.Clusters;

/// <summary>Guards for the operations that drain, remove or destroy nodes.</summary>
internal static class DataGuards
{
    /// <param name="ssh">Null if the operation does not reach hosts.</param>
    /// <param name="abandoned">The data that the user has agreed to lose; null for none.</param>
    public static NodeGuard Create(ISsh? ssh, IReadOnlySet<string>? abandoned = null) => new()
    {
        Abandoned = abandoned ?? new HashSet<string>(),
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
                output.WriteLine(
                    $"{(cost.Action == NodeAction.Destroy ? "Destroyed with" : "Left behind on")} {cost.Hostname}: {data.Details}");
            foreach (var warning in cost.Data.Except(cost.AtRisk).Select(data => data.StopWarning).OfType<string>())
                output.WriteLine($"warning: {warning}");
        }
        if (costs.Where(cost => cost.IsDiskUnchecked).Select(cost => cost.Hostname).ToList() is { Count: > 0 } silent)
        {
            output.WriteLine($"warning: cannot check the disk of {Amounts.Shorten(silent)} for volumes of removed services. "
                + "To have it checked, start the machine first");
        }
        if (NodeCost.Refusal(costs, guard.Abandoned) is var (summary, details))
            output.WriteLine($"The real run would be refused, because {summary}:\n    {string.Join("\n    ", details)}");
    }

    /// <summary>Any skep can push the system image again.</summary>
    private static async Task<IReadOnlyDictionary<string,
        IReadOnlySet<string>>> ReadImagesAsync(DockerApi api, CancellationToken cancellation) =>
        (await RegistryInventory.ReadAsync(api, cancellation)).Copies.Where(copy => copy.Images is not null).ToDictionary(
            copy => copy.NodeId,
            IReadOnlySet<string> (copy) => copy.Images!.Select(image => image.Title)
                .Where(title =>
                !$"{BuiltInRegistry.Address}/{title}".StartsWith($"{BuiltInRegistry.SystemImage}:", StringComparison.Ordinal))
                .ToHashSet());
}
