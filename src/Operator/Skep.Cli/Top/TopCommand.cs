using System.CommandLine;
using Skep.Client;
using Skep.Client.View;
using Skep.Operations.Monitoring;
using Skep.View;

namespace Skep.Cli.Top;

/// <summary>skep top shows the cluster in a terminal, and changes with it.</summary>
internal static class TopCommand
{
    public static Command Create(Option<string?> host)
    {
        return new Command("top", """
            Open the terminal dashboard. It shows problems, services, nodes, tasks, networks and logs, live. Press ?
            for the keys.

            Examples:
              skep top
              skep -H ssh://root@10.0.0.1 top
            """).Does(async (arguments, cancellation) =>
        {
            if (Console.IsInputRedirected || Console.IsOutputRedirected)
                throw new CommandException("skep top needs a terminal. For scripts: skep status --json");
            var address = arguments.GetValue(host);
            using var api = DockerApi.Connect(address, retry: RetryPolicy.NoWait);
            var view = await ClusterViews.OpenAsync(api, cancellation);
            using var usage = new AgentUsage(api, view, TimeProvider.System);
            using var terminal = new Terminal();
            using var loop = new TopLoop(terminal, new MeasuredView(view, usage), await StockHistory.OpenAsync(api, cancellation), address);
            await loop.RunAsync(cancellation);
        });
    }
}
