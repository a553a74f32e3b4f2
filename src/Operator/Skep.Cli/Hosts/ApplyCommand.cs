using System.CommandLine;
using Skep.Hosts;
using Skep.Operations.Autoscaling;
using Skep.Operations.Clusters;

namespace Skep.Cli.Hosts;

/// <summary>skep apply changes the cluster to what cluster.yaml says.</summary>
internal static class ApplyCommand
{
    public static Command Create()
    {
        var watch = new Option<bool>("--watch")
        {
            Description = "Node autoscaling: keep running, add machines up to each group's max for pending tasks, and destroy idle ones. "
                + "With --dry-run, show which machines 'consolidate' would empty",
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
            var (context, options) = (arguments.Context(), common.RequestOf(arguments));
            var spec = ClusterFile.Open(options.File);
            var request = ApplyRequest.Of(options, spec,
                [.. spec.Addons.Select(addon => AddonCommand.RequestOf(addon, options.File))]);
            void PrintJson(ApplyResult result) => arguments.PrintJson(() => ApplyOutput.ToJson(result, options.AbandonedVolumes));
            if (arguments.GetValue(watch) && !options.IsDryRun)
            {
                await ServiceProgram.RunAsync(new NodeAutoscaler(context, options, spec, PrintJson).RunAsync, cancellation);
                return;
            }
            var result = await ApplyOperation.RunAsync(context, request, cancellation);
            var machines = arguments.GetValue(watch) ? await ConsolidationPreview.RunAsync(context, options, spec, cancellation) : null;
            ApplyOutput.Finish(arguments, options, result, machines);
        });
    }
}
