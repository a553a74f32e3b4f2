using System.Globalization;
using System.Text.Json;
using Skep.Client;
using Skep.Docker.Json;
using Skep.View;

namespace Skep.Cli.Namespaces;

/// <summary>Shows namespaces, with what they use of their limits.</summary>
internal static class NamespaceTable
{
    private const int MostNamed = 4;

    public static void Write(IReadOnlyList<Types.ClusterNamespace> spaces, bool asJson)
    {
        if (asJson)
            Console.WriteLine(JsonSerializer.Serialize(spaces, GoJson.TypeOf<IEnumerable<Types.ClusterNamespace>>()));
        else if (spaces.Count == 0)
            Console.WriteLine("No namespaces. To create one: skep namespace create NAME");
        else
            TextTable.Write(["NAME", "NODES", "SERVICES", "TASKS", "CPUS", "MEMORY", "ALLOWS"], spaces.Select(Row));
    }

    private static string[] Row(Types.ClusterNamespace space) =>
    [
        space.ID,
        !space.Spec.OwnNodes ? "common nodes" : space.Nodes.Count == 0 ? "none yet"
            : Amounts.Shorten([.. space.Nodes.OrderBy(node => node.Move.Length == 0)
                .Select(node => node.Move.Length == 0 ? node.Hostname : $"{node.Hostname} ({node.Move})")], MostNamed),
        Number(space.Services),
        Share(space.Used.Tasks, space.Spec.Limits.Tasks, Number),
        Share(space.Used.NanoCPUs / 1e9, space.Spec.Limits.NanoCPUs / 1e9, Number),
        Share(space.Used.MemoryBytes, space.Spec.Limits.MemoryBytes, Quantities.Size),
        string.Join(", ", space.Spec.MaxPriority > 0 ? [.. space.Spec.Allow, $"priority {space.Spec.MaxPriority}"] : space.Spec.Allow),
    ];

    private static string Share(double used, double most, Func<double, string> say) => most > 0 ? $"{say(used)} of {say(most)}" : used > 0 ? say(used) : "-";

    private static string Number(double number) => number.ToString("#,##0.##", CultureInfo.InvariantCulture);
}
