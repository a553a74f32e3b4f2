using System.CommandLine;
using Skep.Client;
using Skep.Operations;

namespace Skep.Cli.Automation;

/// <summary>skep pause and skep resume: the one switch for all that the cluster does by itself.</summary>
internal static class PauseCommands
{
    public static Command Pause(Option<string?> host) => Switch(host, isPaused: true, new("pause", """
        Pause rebalancing, cron jobs, autoscaling, GitOps, and the cleanup after killed commands. Failed tasks are
        still replaced, and your own commands still work. Skipped cron runs are recorded in the history.

        Examples:
          skep cluster pause
        """));

    public static Command Resume(Option<string?> host) => Switch(host, isPaused: false, new("resume", """
        Resume rebalancing, cron jobs, autoscaling and GitOps.

        Examples:
          skep cluster resume
        """));

    private static Command Switch(Option<string?> host, bool isPaused, Command command) => command.Does(async (arguments, cancellation) =>
    {
        using var api = DockerApi.Connect(arguments.GetValue(host));
        await ClusterSettings.SetAsync(api, Wire.AutomationLabels.Paused, isPaused, cancellation);
        if (await api.IsSkepAsync(cancellation))
        {
            Console.WriteLine(isPaused ? ClusterSettings.Paused : "Rebalancing, cron jobs, autoscaling and GitOps are resumed.");
            return;
        }
        Console.WriteLine(isPaused ? $"{ClusterSettings.PausedOnStockUntil} {ClusterSettings.ResumeCommand}"
            : "Node autoscaling is resumed.");
        Console.WriteLine("Docker's built-in managers have no rebalancing, cron jobs, service autoscaling or GitOps. "
            + "The setting takes effect for these features once you migrate with: skep cluster adopt");
    });
}
