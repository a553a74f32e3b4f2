using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Leader.Rebalancing;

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
            await SkepManagers.RequireAsync(api, cancellation);
            if (arguments.GetValue(auto) is { } wanted)
            {
                if (names.Length > 0 || arguments.GetValue(plan))
                    throw new CommandException(
                        "--auto applies to the whole cluster and takes no other arguments. For one service: docker "
                        + "service update --label-add skep.rebalance=true SERVICE");
                await SkepManagers.SetAsync(api, Wire.AutomationLabels.Rebalance, wanted == "on", cancellation);
                output.WriteLine(wanted == "on" ? "Automatic rebalancing is on."
                    : "Automatic rebalancing is off, except for services with the label skep.rebalance=true.");
                if (arguments.GetValue(json))
                    Console.WriteLine(new JsonObject { ["auto"] = wanted == "on" }.ToJsonString());
                return;
            }
            var report = await api.ReadAsync($"/skep/rebalance/plan?services={Uri.EscapeDataString(string.Join(',', names))}", RebalanceJson.Default.RebalanceReport, cancellation);
            Show(report, output);
            var result = JsonSerializer.SerializeToNode(report, RebalanceJson.Default.RebalanceReport)!;
            var moves = report.Moves.Count > 0 && !arguments.GetValue(plan);
            if (moves && !arguments.GetValue(yes))
                Agreement.Ask();
            result["moved"] = moves ? await MoveAsync(api, report, output, cancellation) : 0;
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

    private static async Task<int> MoveAsync(DockerApi api, RebalanceReport report, TextWriter output, CancellationToken cancellation)
    {
        var (ids, clock, told) = (report.Moves.Select(move => move.ServiceId).ToHashSet(), Stopwatch.StartNew(), 0);
        await api.PostAsync("/skep/rebalance", JsonSerializer.SerializeToNode([.. ids], RebalanceJson.Default.StringArray)!, cancellation);
        output.WriteLine("Rebalancing continues if you exit. To stop it: skep cluster pause");
        List<RebalanceProgress> all;
        do
        {
            await Task.Delay(TimeSpan.FromSeconds(1), cancellation);
            all = [.. (await api.ReadAsync("/skep/rebalance", RebalanceJson.Default.IReadOnlyListRebalanceProgress, cancellation)).Where(service => ids.Contains(service.ServiceId))];
            if (all.Sum(service => service.Moved) is var moved && moved > told)
                output.WriteLine($"{told = moved} of {Math.Max(moved, report.Moves.Count)} moved, after {(int)clock.Elapsed.TotalSeconds} s");
        }
        while (!all.TrueForAll(service => service.IsDone));
        var failed = all.FindAll(service => service.Failure.Length > 0);
        return failed.Count == 0 ? told : throw new CommandException(string.Join("; ", failed.Select(service =>
            $"stopped rebalancing {service.Service}, because {service.Failure}")));
    }
}
