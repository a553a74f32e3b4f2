using System.CommandLine;
using Skep.Cli.Machines;
using Skep.Client;
using Skep.Docker;
using Skep.Leader.Errands;
using Skep.Operations;
using Skep.Operations.Monitoring;
using Skep.Operations.Provisioning;
using Skep.View;
using Skep.View.Health;
using Spectre.Console;

namespace Skep.Cli;

/// <summary>skep status prints the verdict on health, and a summary of the nodes and services.</summary>
internal static class StatusCommand
{
    private const int MostNodes = 20;
    private const int MostAddresses = 3;

    public static Command Create(Option<string?> host)
    {
        var project = new Argument<string?>("PROJECT")
        {
            Description = "Show the conditions of this project (default: the whole cluster)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var json = CommonOptions.Json();
        var wait = new Option<string?>("--wait", "-w")
        {
            Description = "Wait until COUNT machines are in STATE: new, active or off",
            HelpName = "state=count",
        };
        var limit = CommonOptions.Seconds("--timeout", "With --wait: how long to wait", 900);
        return new Command("status", """
            Show whether the cluster or a project is healthy, and each problem with its cause and advice. If a machine
            template is selected, its machines are shown too.

            Examples:
              skep status shop
              skep status --json
              skep status --wait active=3
            """) { project, json, wait, limit }.Does(async (arguments, cancellation) =>
        {
            var (address, awaited, isJson) = (arguments.GetValue(host), arguments.GetValue(wait), arguments.GetValue(json));
            if (arguments.GetValue(project) is not null && awaited is not null)
                throw new CommandException("--wait cannot be used with a project");
            if (ClusterHome.Here.Active is not null && address is null && arguments.GetValue(project) is null)
            {
                using var fleet = Fleet.Open(arguments.Context());
                if (await MachineStatus.ShowAsync(fleet, awaited, TimeSpan.FromSeconds(arguments.GetValue(limit)), isJson, Console.Out, cancellation))
                    return;
                // The docker command may lead to a manager that is switched off just now. Any other one will do.
                Show(await fleet.AskManagersAsync(link => ClusterStatus.ReadAsync(link.Api, cancellation), cancellation)
                    ?? throw new CommandException(
                    $"no manager of {fleet.Cluster} responds. Check that their machines are running: skep machine ls"), isJson);
                return;
            }
            if (awaited is not null)
                throw new CommandException("--wait needs a selected machine template: skep machine template use NAME");
            using var api = DockerApi.Connect(address, retry: RetryPolicy.NoWait);
            var result = arguments.GetValue(project) is [_, ..] name
                ? new StatusResult.OfProject(name)
                : await StatusOperation.RunAsync(arguments.Context(), api, cancellation);
            switch (result)
            {
                case StatusResult.OfProject one:
                    await ProjectStatus.ShowAsync(arguments.Context(), api, one.Name, isJson, cancellation);
                    break;
                case StatusResult.Current current:
                    Show(current.Status, isJson);
                    break;
                case StatusResult.Unavailable unavailable:
                    ShowUnavailable(unavailable, isJson);
                    throw unavailable.Failure;
            }
        });
    }

    private static void ShowUnavailable(StatusResult.Unavailable result, bool isJson)
    {
        if (result.LastKnown is { } verdict)
            ShowOutdated(verdict with { Problems = result.Problems }, isJson);
        else if (!isJson)
            HealthOutput.Write(result.Problems, DateTimeOffset.UtcNow);
        else if (result.Problems.Count > 0)
            Console.WriteLine(HealthOutput.AddTo([], "critical", result.Problems).ToJsonString());
    }

    private static void ShowOutdated(Overview verdict, bool isJson)
    {
        if (isJson)
        {
            Console.WriteLine(HealthOutput.AddTo(new() { ["last_known"] = verdict.LastKnown }, verdict).ToJsonString());
            return;
        }
        HealthOutput.Write(verdict.Problems, verdict.Time);
        Console.WriteLine("The state of nodes and tasks is unknown." + (verdict.LastKnown is not { } known ? ""
            : $" At the last change, {HealthOutput.Age(verdict.Time - known)} ago, {verdict.Nodes.Ready} of "
                + $"{verdict.Nodes.Total} nodes were ready, "
            + $"and {verdict.Tasks.Running} of {verdict.Tasks.Wanted} tasks ran."));
    }

    private static string AvailabilityOf(Types.Node node) =>
        node.ManagerStatus?.Reachability == "unreachable" ? "unreachable manager" : node.Spec.Availability;

    /// <summary>Managers are drained in every larger cluster, so that alone is not worth a line.</summary>
    private static bool IsRemarkable(Types.Node node) =>
        node.Status.State != NodeState.Ready || node.ManagerStatus?.Reachability == "unreachable"
        || (node.Spec.Availability != "active" && node.ManagerStatus is null);

    private static void Show(ClusterStatus status, bool isJson)
    {
        if (isJson)
            Console.WriteLine(StatusJson.Of(status).ToJsonString());
        else
            Show(status);
    }

    private static void Show(ClusterStatus status)
    {
        // The leader need not be among the nodes of a namespace.
        var leader = status.Leader is null && status.Nodes.All(node => node.ManagerStatus?.Reachability != "unreachable") ? "" : $", leader [bold]{Markup.Escape(status.Leader ?? "none")}[/]";
        AnsiConsole.MarkupLine($"[bold]{status.Ready}[/] of {status.Nodes.Count} nodes ready{leader}");
        foreach (var node in status.Nodes.Where(IsRemarkable).Take(MostNodes))
            AnsiConsole.MarkupLineInterpolated(
                $"  [yellow]{node.Description.Hostname}[/]: {node.Status.State.Name()}, {AvailabilityOf(node)}");
        if (status.Nodes.Count(IsRemarkable) - MostNodes is > 0 and var more)
            AnsiConsole.MarkupLineInterpolated($"  and {more} more: docker node ls");
        var tokens = status.Overview?.Tokens ?? [];
        if (tokens.Where(token => token.IsUntrusted).ToList() is [_, ..] donors)
            Console.WriteLine($"  {donors.Sum(one => one.Ready)} of {donors.Sum(one => one.Nodes)} untrusted nodes ready");
        if (tokens.Sum(token => token.Pending) is > 0 and var pending)
            Console.WriteLine($"  {Amounts.Say((pending, "node"))} awaiting approval by an admin: skep node approve");
        if (status.Silent is [_, ..] silent)
        {
            AnsiConsole.MarkupLineInterpolated(
                $"  [yellow]{silent.Count} of {status.NotDown} nodes lost contact with the managers at once.[/] Evictions are paused.");
            Console.WriteLine("    They may be reconnecting, so their tasks are not moved yet. "
                + "If one is gone for good: docker node update --availability drain NODE");
        }
        if (status.IsDrill)
        {
            AnsiConsole.MarkupLine($"  [yellow]{Overview.Drill}[/]");
        }
        else if (status.IsPaused)
        {
            var paused = status.HasStockManagers ? ClusterSettings.PausedOnStockUntil : ClusterSettings.PausedUntil;
            AnsiConsole.MarkupLine($"  [yellow]{paused}[/]\n    {ClusterSettings.ResumeCommand}");
        }
        foreach (var replica in status.Overview?.Replicas ?? [])
            Console.WriteLine($"  {replica.Volume} is replicated: on {replica.Owner}, {replica.Text}");
        foreach (var followed in status.Followed)
            Console.WriteLine($"  {status.Describe(followed)}");
        foreach (var errand in status.Errands.Where(errand => errand.Failures > 0))
        {
            var (purpose, times) = (ErrandStatus.PurposeOf(errand.Name), errand.Failures > 1 ? $"{errand.Failures} times; " : "");
            AnsiConsole.MarkupLineInterpolated(
                $"  the leader's background job for [yellow]{purpose}[/] is failing: {errand.Reason} ({times}retrying)");
        }
        foreach (var errand in status.Errands.Where(errand => errand.Progress.Length > 0))
            AnsiConsole.MarkupLineInterpolated($"  {ErrandStatus.PurposeOf(errand.Name)}: {errand.Progress}");
        var table = new Table { Border = TableBorder.Simple };
        // The tasks of a silent node count as running until it reports, as after a reboot.
        var isConfirmed = !status.Nodes.Any(node => SilentNodes.Includes(node));
        table.AddColumns("service", isConfirmed ? "running" : "last reported", "wanted");
        var hasAddresses = status.Addresses.Rows.Count > 0;
        if (hasAddresses)
            table.AddColumn("address");
        foreach (var service in status.Services)
        {
            var color = service.Running < service.Desired ? "red" : isConfirmed ? "green" : "yellow";
            string[] cells = [Markup.Escape(service.Name), $"[{color}]{service.Running}[/]", $"{service.Desired}"];
            var addresses = status.AddressesOf(service.Name).ToList();
            var rest = addresses.Count > MostAddresses ? $"\nand {addresses.Count - MostAddresses} more: skep edge routes" : "";
            table.AddRow(hasAddresses ? [.. cells, Markup.Escape(string.Join('\n', addresses.Take(MostAddresses)) + rest)] : cells);
        }
        if (status.Services.Count > 0)
            AnsiConsole.Write(table);
        if (status.Overview is not { } verdict)
            return;
        HealthOutput.Write(verdict.Problems, verdict.Time, namesApplications: true);
        foreach (var condition in verdict.Unknown.Take(MostNodes))
            Console.WriteLine($"unknown: {condition.Evidence}");
        HealthOutput.WriteNotes(verdict.Notes);
        AnsiConsole.MarkupLine(LastLine(verdict, status.IsWhole));
    }

    internal static string LastLine(Overview verdict, bool isWhole)
    {
        var color = verdict.Health switch { Condition.Good => "green", "critical" => "red", _ => "yellow" };
        var tasks = verdict.Health != Condition.Good ? isWhole ? "" : "; some services are missing tasks"
            : isWhole ? ": every service has all its tasks" : "; some tasks are starting";
        return $"[{color}]{HealthOutput.Headline(verdict.Health, verdict.ProblemsTotal)}[/]{tasks}";
    }
}
