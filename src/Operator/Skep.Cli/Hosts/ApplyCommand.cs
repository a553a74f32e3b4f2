using System.CommandLine;
using Skep.Hosts;
using Skep.Hosts.Addons;
using Skep.Stacks;

namespace Skep.Cli.Hosts;

/// <summary>skep apply changes the cluster to what cluster.yaml says.</summary>
internal static class ApplyCommand
{
    public static Command Create()
    {
        var watch = new Option<bool>("--watch")
        {
            Description = "Node autoscaling: keep running, add machines up to each group's max for pending tasks, and destroy idle ones",
        };
        var common = new HostOptions();
        var command = new Command("apply", """
            Change the cluster to match cluster.yaml. It installs, joins, labels, drains, promotes, demotes, upgrades
            and removes hosts, and starts the add-ons. It never risks the quorum, and disrupts at most a tenth of the
            workers at once. It asks before it removes hosts or demotes managers.

            Examples:
              skep apply --dry-run          what would change
              skep apply --yes              in scripts
              skep apply -f prod.yaml       another file
            """) { watch };
        common.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var file = common.ExistingFile(arguments);
            var spec = ClusterFile.Open(file);
            // A wrong option must be found before any host changes.
            foreach (var addon in spec.Addons)
                AddonRun.ArgumentsOf(addon);
            var run = new HostRun(arguments, common, spec, file)
            {
                PlanAddons = spec.Addons.Count == 0 ? null : facts => AddonPlan.Apply(spec.Addons, facts, SystemImage.Version),
            };
            if (arguments.GetValue(common.DryRun))
                await run.PlanAsync(scope: null, cancellation);
            else if (arguments.GetValue(watch))
                await ServiceProgram.RunAsync(new NodeWatch(arguments, common, spec, file).RunAsync, cancellation);
            else
                await run.MakeAsync(scope: null, cancellation);
        });
    }
}
