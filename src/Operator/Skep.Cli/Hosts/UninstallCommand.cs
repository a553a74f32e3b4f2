using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Uninstalling;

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
            var (file, output) = (options.ExistingFile(arguments), CommonOptions.TextOutput(arguments.GetValue(options.Json)));
            var spec = ClusterFile.Open(file);
            using var ssh = options.Ssh.Connect(arguments);
            var synchronized = TextWriter.Synchronized(output);
            var uninstaller = new Uninstaller(spec, ssh, (target, text) => synchronized.WriteLine($"{target}: {text}"));
            var plan = await uninstaller.PlanAsync(arguments.GetValue(deleteData), cancellation);
            Print(spec, plan, output);
            if (confirmation.Proceed(arguments))
            {
                await uninstaller.RunAsync(plan, cancellation);
                if (DockerEndpoint.Named(spec.Name) is { } context && spec.Hosts.Any(one => context.Address == $"ssh://{one.Target}"))
                    await DockerContext.RemoveAsync(spec.Name, cancellation);
                TextFile.Write(file, ClusterFile.Unset(ClusterFile.Read(file), "cluster"));
                output.WriteLine(plan.DeletesData ? "Skep and its data are removed."
                    : $"Skep is removed. To delete the data too: skep uninstall --delete-data -f {Path.GetFullPath(file)}");
            }
            if (arguments.GetValue(options.Json))
            {
                var changes = plan.Lines().Select(line => new JsonObject { ["host"] = $"{line.Host}", ["change"] = line.Text });
                Console.WriteLine(new JsonObject { ["changes"] = new JsonArray([.. changes]) }.ToJsonString());
            }
        });
    }

    private static void Print(ClusterSpec spec, UninstallPlan plan, TextWriter output)
    {
        output.WriteLine($"This removes the cluster {spec.Name} from {Amounts.Say((plan.Hosts.Count, "host"))}:");
        foreach (var lines in plan.Lines().GroupBy(line => line.Host, line => line.Text))
            output.WriteLine($"  {lines.Key}\n    {string.Join("\n    ", lines)}");
        output.WriteLine("The Docker Engine stays, with its settings, other containers and images. So do bind mounts, and backups outside the cluster.");
        if (plan.Strangers.Count > 0)
        {
            output.WriteLine($"warning: cluster.yaml lacks these nodes: {Machines.Fleet.Shorten([.. plan.Strangers])}. "
                + "Their containers run on until you run there: docker swarm leave --force");
        }
    }
}
