using System.CommandLine;
using Skep.Cli.Automation;
using Skep.Cli.Machines;
using Skep.Client;
using Skep.Client.View;
using Skep.Leader.Errands;
using Skep.View;
using Spectre.Console;

namespace Skep.Cli;

/// <summary>skep status prints a summary of the nodes and services.</summary>
internal static class StatusCommand
{
    private const int MostNodes = 20;
    private const int MostAddresses = 3;

    public static Command Create(Option<string?> host)
    {
        var json = CommonOptions.Json();
        var wait = new Option<string?>("--wait", "-w")
        {
            Description = "Wait until COUNT machines are in STATE: new, active or off",
            HelpName = "state=count",
        };
        var limit = CommonOptions.Seconds("--timeout", "With --wait: how long to wait", 900);
        return new Command("status", """
            Show the state of nodes and services. If a machine template is selected, its machines are shown too.

            Examples:
              skep status --json
              skep status --wait active=3
            """) { json, wait, limit }.Does(async (arguments, cancellation) =>
        {
            var (address, awaited, isJson) = (arguments.GetValue(host), arguments.GetValue(wait), arguments.GetValue(json));
            if (ClusterHome.Here.Active is not null && address is null)
            {
                using var fleet = Fleet.Open();
                if (await MachineStatus.ShowAsync(fleet, awaited, TimeSpan.FromSeconds(arguments.GetValue(limit)), isJson, Console.Out, cancellation))
                    return;
                // The docker command may lead to a manager that is switched off just now. Any other one will do.
                Show(await fleet.AskManagersAsync(link => ReadAsync(link.Api, cancellation), cancellation) ?? throw new CommandException($"no manager of {fleet.Cluster} responds. Check that their machines are running: skep machine ls"), isJson);
                return;
            }
            if (awaited is not null)
                throw new CommandException("--wait needs a selected machine template: skep machine template use NAME");
            using var api = DockerApi.Connect(address);
            Show(await ReadAsync(api, cancellation), isJson);
        });
    }

    /// <summary>Managers are drained in every larger cluster, so that alone is not worth a line.</summary>
    private static bool IsRemarkable(Types.Node node) => node.Status.State != "ready" || node.ManagerStatus?.Reachability == "unreachable" || (node.Spec.Availability != "active" && node.ManagerStatus is null);

    private static async Task<ClusterStatus> ReadAsync(DockerApi api, CancellationToken cancellation)
    {
        var services = await api.ListAsync<Types.Service>("/services?status=true", cancellation);
        return new(await api.ListAsync<Types.Node>("/nodes", cancellation), services, await ErrandsAsync(api, cancellation), StockAddresses.HasEdges(services) ? await StockAddresses.ReadAsync(api, services, cancellation) : Addresses.None)
        {
            Followed = await Follow.FollowOptions.ObserveAsync(api, services, cancellation),
            HasStockManagers = !await api.IsSkepAsync(cancellation),
            IsPaused = SkepManagers.ArePaused(await api.ReadAsync<Types.Swarm>("/swarm", cancellation)),
        };
    }

    private static async Task<IReadOnlyList<ErrandStatus>> ErrandsAsync(DockerApi api, CancellationToken cancellation)
    {
        try
        {
            return await api.ReadAsync("/skep/errands", ErrandJson.Default.IReadOnlyListErrandStatus, cancellation);
        }
        catch (CommandException)
        {
            return []; // stock managers have none
        }
    }

    private static void Show(ClusterStatus status, bool isJson)
    {
        if (isJson)
            Console.WriteLine(status.ToJson().ToJsonString());
        else
            Show(status);
    }

    private static void Show(ClusterStatus status)
    {
        // The leader need not be among the nodes of a namespace.
        var leader = status.Leader is null && status.Nodes.All(node => node.ManagerStatus?.Reachability != "unreachable") ? "" : $", leader [bold]{Markup.Escape(status.Leader ?? "none")}[/]";
        AnsiConsole.MarkupLine($"[bold]{status.Ready}[/] of {status.Nodes.Count} nodes ready{leader}");
        foreach (var node in status.Nodes.Where(IsRemarkable).Take(MostNodes))
            AnsiConsole.MarkupLineInterpolated($"  [yellow]{node.Description.Hostname}[/]: {(node.ManagerStatus?.Reachability == "unreachable" ? $"{node.Status.State}, unreachable manager" : $"{node.Status.State}, {node.Spec.Availability}")}");
        if (status.Nodes.Count(IsRemarkable) - MostNodes is > 0 and var more)
            AnsiConsole.MarkupLineInterpolated($"  and {more} more: docker node ls");
        if (status.Silent is [_, ..] silent)
        {
            AnsiConsole.MarkupLineInterpolated(
                $"  [yellow]{silent.Count} of {status.NotDown} nodes lost contact with the managers at once.[/] Evictions are paused.");
            Console.WriteLine("    They may be reconnecting. If one is gone for good: docker node update --availability drain NODE");
        }
        if (status.IsPaused)
        {
            var paused = status.HasStockManagers ? PauseCommands.PausedOnStockUntil : PauseCommands.PausedUntil;
            AnsiConsole.MarkupLine($"  [yellow]{paused}[/]\n    {PauseCommands.ResumeCommand}");
        }
        foreach (var followed in status.Followed)
            Console.WriteLine($"  {status.Describe(followed)}");
        foreach (var errand in status.Errands.Where(errand => errand.Failures > 0))
            AnsiConsole.MarkupLineInterpolated(
                $"  [yellow]{errand.Name}[/] is failing: {errand.Reason}{(errand.Failures > 1 ? $" ({errand.Failures} times; retrying)" : "")}");
        foreach (var errand in status.Errands.Where(errand => errand.Progress.Length > 0))
            AnsiConsole.MarkupLineInterpolated($"  {errand.Name}: {errand.Progress}");
        foreach (var trouble in status.Addresses.Troubles.Take(MostNodes))
            AnsiConsole.MarkupLineInterpolated($"  [yellow]{trouble.Name}[/]: {trouble.Text}");
        var table = new Table { Border = TableBorder.Simple };
        table.AddColumns("service", "running", "wanted");
        var hasAddresses = status.Addresses.Rows.Count > 0;
        if (hasAddresses)
            table.AddColumn("address");
        foreach (var service in status.Services)
        {
            var color = service.Running >= service.Desired ? "green" : "red";
            string[] cells = [Markup.Escape(service.Name), $"[{color}]{service.Running}[/]", $"{service.Desired}"];
            var addresses = status.AddressesOf(service.Name).ToList();
            var rest = addresses.Count > MostAddresses ? $"\nand {addresses.Count - MostAddresses} more: skep edge routes" : "";
            table.AddRow(hasAddresses ? [.. cells, Markup.Escape(string.Join('\n', addresses.Take(MostAddresses)) + rest)] : cells);
        }
        if (status.Services.Count > 0)
            AnsiConsole.Write(table);
        AnsiConsole.MarkupLine(Verdict(status));
    }

    internal static string Verdict(ClusterStatus status) => status switch
    {
        { HasRoom: false } when status.Nodes.Any(node => node.Spec.Availability == "active") =>
            "[red]no node can run new tasks[/]: none of the active nodes is ready",
        { HasRoom: false } => "[red]no node can run tasks[/]: all ready nodes are drained or paused. To activate one: "
            + "docker node update --availability active NODE",
        { IsWhole: false } => "[red]some services are missing tasks[/]. To find the cause: skep why NAME",
        _ when status.Nodes.Any(node => Docker.SilentNodes.Includes(node.Status.State, node.Status.Message)) =>
            "[yellow]tasks on unknown nodes are counted as last reported[/], and may have stopped",
        _ => "[green]every service has all its tasks[/]",
    };
}
