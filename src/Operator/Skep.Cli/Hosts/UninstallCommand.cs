using System.CommandLine;
using Skep.Operations.Clusters;

namespace Skep.Cli.Hosts;

/// <summary>skep uninstall undoes skep up.</summary>
internal static class UninstallCommand
{
    public static Command Create(Option<string?> host)
    {
        var (options, confirmation) = (new HostOptions(), new Confirmation());
        var deleteData = new Option<bool>("--delete-data") { Description = "Also delete the cluster's state and the volumes that the plan lists" };
        var command = new Command("uninstall", """
            Remove the cluster and Skep from all hosts of cluster.yaml. All applications stop. The Docker Engine, the
            volumes and a copy of the cluster's state stay. To remove one project, use 'skep down'.

            Examples:
              skep uninstall --dry-run        what would be removed and kept
              skep uninstall --delete-data
            """) { deleteData, options.File, confirmation.DryRun, confirmation.Yes, options.Json };
        options.Ssh.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            HostOptions.RefuseHost(arguments, host);
            var plan = await UninstallOperation.RunAsync(
                arguments.Context(), options.RequestOf(arguments), arguments.GetValue(deleteData), cancellation);
            arguments.Finish(() => Json.HostChanges(plan.Lines().Select(line => new PlannedChange($"{line.Host}", line.Text))));
        });
    }
}
