using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Leader.Rebalancing;
using Skep.Operations;
using Skep.Operations.Autoscaling;

namespace Skep.Cli.Automation;

/// <summary>skep rebalance shows the managers' plan, asks them to carry it out, and watches.</summary>
internal static class RebalanceCommand
{
    public static Command Create(Option<string?> host)
    {
        var services = new Argument<string[]>("SERVICE")
        {
            Description = "Move only the tasks of these services (default: all)",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var plan = CommonOptions.DryRun("--plan");
        var auto = new Option<string?>("--auto") { Description = "Turn automatic rebalancing on or off" }.AcceptOnlyFromAmong("on", "off");
        var yes = CommonOptions.Yes();
        var json = CommonOptions.Json();
        return new Command("rebalance", """
            Move tasks to even out the load on nodes. Each new task starts before the old one stops, with the
            service's update parallelism. Tasks with local data stay. If a moved task fails, its service is not moved
            further.

            Examples:
              skep cluster rebalance --dry-run         show each move
              skep cluster rebalance web api
              skep cluster rebalance --auto on
            """) { services, plan, auto, yes, json }.Does(async (arguments, cancellation) =>
        {
            var (names, output) = (arguments.GetValue(services) ?? [], CommonOptions.TextOutput(arguments.GetValue(json)));
            using var api = DockerApi.Connect(arguments.GetValue(host));
            await ClusterSettings.RequireSkepAsync(api, cancellation);
            if (arguments.GetValue(auto) is { } wanted)
            {
                if (names.Length > 0 || arguments.GetValue(plan))
                    throw new CommandException(
                        "--auto applies to the whole cluster and takes no other arguments. For one service: docker "
                        + "service update --label-add skep.rebalance=true SERVICE");
                await ClusterSettings.SetAsync(api, Wire.AutomationLabels.Rebalance, wanted == "on", cancellation);
                output.WriteLine(wanted == "on" ? "Automatic rebalancing is on."
                    : "Automatic rebalancing is off, except for services with the label skep.rebalance=true.");
                if (arguments.GetValue(json))
                    Console.WriteLine(new JsonObject { ["auto"] = wanted == "on" }.ToJsonString());
                return;
            }
            var context = arguments.Context();
            var rebalance = new RebalanceOperation(context, api);
            var report = await rebalance.PlanAsync(names, cancellation);
            Show(report, output);
            var result = JsonSerializer.SerializeToNode(report, RebalanceJson.Default.RebalanceReport)!;
            var moves = report.Moves.Count > 0 && context.Proceed(arguments.GetValue(plan));
            result["moved"] = moves ? await rebalance.RunAsync(report, cancellation) : 0;
            if (arguments.GetValue(json))
                Console.WriteLine(result.ToJsonString());
        });
    }

    private static void Show(RebalanceReport report, TextWriter output)
    {
        if (report.Moves.Count > 0)
            TextTable.Write(["TASK", "FROM", "TO", "WHY"], report.Moves.Select(move => new[] { move.Task, move.From, move.To, move.Why }), output);
        foreach (var stay in report.Stays)
            output.WriteLine($"{stay.Service} stays: {stay.Why}");
        output.WriteLine(
            $"{(report.Moves.Count == 0 ? "Nothing" : report.Moves.Count)} to move, based on task "
            + $"reservations{(report.IsMeasured ? " and usage" : " and counts")}.");
    }
}
