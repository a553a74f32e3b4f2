using System.CommandLine;
using Skep.Hosts;

namespace Skep.Cli.Hosts;

/// <summary>skep apply changes the cluster to what cluster.yaml says.</summary>
internal static class ApplyCommand
{
    public static Command Create()
    {
        var dryRun = new Option<bool>("--dry-run") { Description = "Say what would change, and change nothing" };
        var watch = new Option<bool>("--watch") { Description = "Keep running: make machines up to their group's max when tasks wait for room, and destroy them when they stand empty" };
        var common = new HostOptions();
        var command = new Command("apply", """
            Make the cluster what cluster.yaml says: install, join, label, drain, promote, demote, upgrade and remove. The quorum is never put
            at risk, and at most a tenth of the workers is disturbed at once. Before hosts are let go or managers demoted, it asks.

            Examples:
              skep apply --dry-run          what would change
              skep apply --yes              in scripts
              skep apply -f prod.yaml       another file
            """) { dryRun, watch };
        common.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var file = common.ExistingFile(arguments);
            var run = new HostRun(arguments, common, ClusterFile.Open(file), file);
            if (arguments.GetValue(dryRun))
                await run.PlanAsync(cancellation);
            else if (arguments.GetValue(watch))
                await ServiceProgram.RunAsync(new NodeWatch(arguments, common, ClusterFile.Open(file), file).RunAsync, cancellation);
            else
                await run.MakeAsync(scope: null, cancellation);
        });
    }
}
