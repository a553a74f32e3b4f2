using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli;
using Skep.Operations.Recovery;

namespace Skep.Lab.Rehearsing;

/// <summary>Does the work of <c>skep cluster adopt --rehearse</c>.</summary>
internal static class RehearseCommand
{
    public static Command Create()
    {
        var folder = new Argument<string>("DIR") { Description = "Copy of a stock manager's swarm directory" };
        var json = CommonOptions.Json();
        var command = new Command(LabProgram.Rehearse, "Used by skep cluster adopt --rehearse.") { folder, json };
        command.Hidden = true;
        return command.Does((arguments, cancellation) =>
            RunAsync(arguments.GetValue(folder)!, arguments.GetValue(json), cancellation));
    }

    private static async Task RunAsync(string folder, bool asJson, CancellationToken cancellation)
    {
        var cluster = StateRestore.ReadStock(new() { AskUnlockKey = UnlockKeyInput.Ask }, folder);
        StockReport.Warn(cluster);
        if (!asJson)
            Console.WriteLine($"Starting skepd with {cluster.Nodes} simulated engines. This takes about 15 s ...");
        using var rehearsal = new Rehearsal();
        var (running, disturbed) = await rehearsal.RunAsync(cluster, cancellation);
        if (asJson)
        {
            var tasks = new JsonArray([.. disturbed.Select(task => (JsonNode)task)]);
            Console.WriteLine(new JsonObject { ["running"] = running, ["disturbed"] = tasks }.ToJsonString());
        }
        else if (disturbed.Count == 0)
        {
            Console.WriteLine($"All {running} running tasks would stay where they are.");
        }
        else
        {
            var staying = running - disturbed.Count;
            Console.WriteLine($"{staying} of {running} running tasks would stay where they are. These would not:");
            Console.WriteLine($"  {string.Join("\n  ", disturbed)}");
        }
    }
}
