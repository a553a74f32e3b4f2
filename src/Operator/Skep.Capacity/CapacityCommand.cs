using System.CommandLine;
using Spectre.Console;

namespace Skep.Capacity;

/// <summary><c>skep plan capacity</c>: which managers a cluster needs, and where to put them.</summary>
internal static class CapacityCommand
{
    public static Command Create()
    {
        var options = new PlanOptions();
        var command = new Command("capacity", """
            Estimate the number, size and placement of managers. It predicts CPU, memory, log and network usage, which
            failures each topology survives, and commit latency (simulated with skepd's Raft code). It names the
            measurements behind the estimate, and their error.

            Examples:
              skep cluster plan capacity --nodes 1000 --tasks 40000 --churn 10/s
              skep cluster plan capacity --nodes 5000 --tasks 1000000 --churn 600/min --managers 5 --json
              skep cluster plan capacity --nodes 300 --tasks 5000 --churn 2000/d --sites fra-ams=8,fra-lon=14,ams-lon=9 --survive site
              skep cluster plan capacity --nodes 300 --tasks 5000 --sites fra-ams=8,fra-lon=14,ams-lon=9 --managers 2+2+1 --sync-ms 2
            """)
        {
            options.Nodes, options.Tasks, options.Churn, options.Managers, options.Sites, options.Survive, options.SyncMs, options.Seed, options.Json,
        };
        command.SetAction((arguments, _) => CommandException.GuardAsync(() =>
        {
            var measured = MeasuredCosts.Load();
            var plan = new CapacityPlan(options.Read(arguments, measured.Costs), measured);
            if (arguments.GetValue(options.Json))
                Console.WriteLine(CapacityJson.Of(plan).ToJsonString());
            else
                new CapacityReport(plan).Print(AnsiConsole.Console);
            return Task.CompletedTask;
        }));
        return command;
    }
}
