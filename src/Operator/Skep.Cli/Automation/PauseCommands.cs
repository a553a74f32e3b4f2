using System.CommandLine;
using Skep.Client;

namespace Skep.Cli.Automation;

/// <summary>skep pause and skep resume: the one switch for all that the cluster does by itself.</summary>
internal static class PauseCommands
{
    public const string Paused = "Rebalancing, schedules, scaling and following are paused until: skep resume";

    public static Command Pause(Option<string?> host) => Switch(host, isPaused: true, new("pause", """
        Stop rebalancing, schedules, scaling and the following of repositories. Tasks that fail or lose their node are still replaced, and your
        own commands work as ever. Scheduled runs are skipped, and the history names them.

        Examples:
          skep pause
        """));

    public static Command Resume(Option<string?> host) => Switch(host, isPaused: false, new("resume", """
        Go on with what skep pause has stopped.

        Examples:
          skep resume
        """));

    private static Command Switch(Option<string?> host, bool isPaused, Command command) => command.Does(async (arguments, cancellation) =>
    {
        using var api = DockerApi.Connect(arguments.GetValue(host));
        await SkepManagers.SetAsync(api, Wire.AutomationLabels.Paused, isPaused, cancellation);
        Console.WriteLine(isPaused ? Paused : "Rebalancing, schedules, scaling and following go on.");
    });
}
