using System.CommandLine;
using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using Skep.Cli.Containers;
using Skep.Cli.Deploy;
using Skep.Client;
using Skep.Images;
using Skep.Stacks.Engine;
using Skep.View;
using Skep.Volumes.Importing;

namespace Skep.Cli.Volumes;

/// <summary>skep volume import copies a local folder into a volume.</summary>
[SupportedOSPlatform("linux")]
internal static class ImportCommand
{
    public static Command Create(Option<string?> host)
    {
        var volume = new Argument<string>("VOLUME")
        {
            Description = "Full volume name, such as shop_data. It need not exist yet",
        };
        var path = new Argument<string>("FOLDER") { Description = "Local folder whose content becomes the volume's" };
        var node = new Option<string?>("--node")
        {
            Description = "Node for the volume (default: where it is, or the node with the fewest volumes)",
        };
        var replace = new Option<bool>("--replace") { Description = "Replace the data that the volume has. A copy of it is kept" };
        var (image, json) = (VolumeOptions.Image(), CommonOptions.Json());
        var (confirmation, ssh) = (new Confirmation(), new SshOptions());
        var command = new Command("import", """
            Copy a local folder into a volume, with owners, modes, links and times. Stop whatever uses the folder or the volume
            first. Repeat an interrupted import to continue it.

            Example:
              skep volume import shop_data ./pg
            """) { volume, path, node, replace, image, confirmation.DryRun, confirmation.Yes, json };
        ssh.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            ImportPlan.CheckName(arguments.GetRequiredValue(volume));
            var folder = ImportFolder.Read(arguments.GetRequiredValue(path), cancellation);
            var printer = new PlanPrinter(CommonOptions.TextOutput(arguments.GetValue(json)));
            using var api = DockerApi.Connect(arguments.GetValue(host));
            using var engines = new NodeEngines(api, arguments.GetValue(host), () => ssh.Connect(arguments));
            var import = new VolumeImport(
                new(api, TimeProvider.System, printer), arguments.GetValue(host), arguments.GetValue(replace));

            var plan = await import.PlanAsync(arguments.GetRequiredValue(volume), arguments.GetValue(node), cancellation);
            if (plan.Copies.Contains(plan.Hostname))
                await CheckContainersAsync(engines, plan, printer, cancellation);
            foreach (var line in LinesOf(plan, folder))
                printer.Report(line);
            var program = new StoreService(api, arguments.GetValue(host), printer.Report);
            if (confirmation.IsDryRun(arguments))
                await program.EnsureImageAsync(arguments.GetValue(image), cancellation, isDryRun: true);
            if (confirmation.Proceed(arguments))
            {
                var helper = await program.EnsureImageAsync(arguments.GetValue(image), cancellation);
                var result = await import.RunAsync(
                    plan, folder, new(helper.Name, helper.Credentials), DeployOptions.DefaultTimeout, cancellation);
                printer.Report($"Imported {Amount(result.Files, result.Size)} into {plan.Volume} on {plan.Hostname}");
            }
            if (arguments.GetValue(json))
            {
                var result = new JsonObject
                {
                    ["volume"] = plan.Volume,
                    ["node"] = plan.Hostname,
                    ["files"] = folder.Files,
                    ["size"] = folder.Size,
                };
                Console.WriteLine(result.ToJsonString());
            }
        });
    }

    private static string Amount(long files, long size) => $"{Amounts.Say((files, "file"))} ({Quantities.Size(size)})";

    private static IEnumerable<string> LinesOf(ImportPlan plan, ImportFolder folder)
    {
        if (!plan.IsUsed)
            yield return $"note: no service uses {plan.Volume} yet. "
                + "A Compose project calls its volumes PROJECT_KEY, unless they have a name";
        foreach (var hostname in plan.Copies)
        {
            yield return hostname == plan.Hostname
                ? $"replace the data in {plan.Volume} on {hostname}, and keep a copy of it"
                : $"leave   the data in {plan.Volume} on {hostname} behind";
        }
        yield return $"import  {folder.Path}  {Amount(folder.Files, folder.Size)} into {plan.Volume} on {plan.Hostname}";
    }

    /// <summary>The managers know nothing of plain containers, such as Compose's.</summary>
    private static async Task CheckContainersAsync(
        NodeEngines engines, ImportPlan plan, PlanPrinter printer, CancellationToken cancellation)
    {
        IReadOnlyList<Types.ContainerSummary> users;
        try
        {
            var engine = await engines.OpenAsync(plan.Node, cancellation);
            users = await engine.ListAsync<Types.ContainerSummary>("/containers/json", cancellation, Filter.Volume(plan.Volume));
        }
        catch (CommandException e)
        {
            printer.Report($"warning: make sure that no container on {plan.Hostname} uses {plan.Volume}. "
                + $"It could not be asked: {e.Message}");
            return;
        }
        if (users is [var user, ..])
            throw new CommandException(
                $"the container {user.Names?[0].TrimStart('/')} on {plan.Hostname} uses {plan.Volume}. Stop it first");
    }
}
