using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Cli.Hosts;
using Skep.Client;
using Skep.Machines;
using Skep.Operations.Clusters;
using Skep.Operations.Provisioning;

namespace Skep.Cli.Machines;

/// <summary>Makes, lists and destroys the machines of the chosen cluster.</summary>
internal static class MachineCommands
{
    public static Argument<string[]> Machines() => new("NAME")
    {
        Description = "Machine name, or a range such as node[1:40]",
        Arity = ArgumentArity.OneOrMore,
    };

    public static Command CreateMachines()
    {
        var size = new Argument<string>("SIZE") { Description = "Machine size, as the provider names it" };
        var names = Machines();
        var region = new Option<string?>("--region")
        {
            Description = "Region (default: the name's prefix, as in nyc3-node1, or else the template's)",
        };
        var image = new Option<string?>("--image") { Description = "OS image (default: the template's)" };
        var options = new HostOptions();
        return new Command("create", """
            Create machines. It returns once they are ordered, before they have booted. It is safe to run again after
            an interruption.

            Examples:
              skep machine create s-4vcpu-8gb mg[0:2]
              skep machine create s-2vcpu-4gb nyc3-node[1:250] ams3-node[1:250] --yes
            """) { size, names, region, image, options.Yes, options.DryRun, options.Json }.Does(async (arguments, cancellation) =>
            {
                using var fleet = Fleet.Open(arguments.Context(), arguments.IsDryRun());
                var request = new CreationRequest(
                    arguments.GetValue(names)!, arguments.GetValue(size)!, arguments.GetValue(region), arguments.GetValue(image));
                var created = await MachineCreation.RunAsync(fleet, request, cancellation);
                arguments.Finish(() => Json.Changes(created.Select(name => $"create {name}")));
            });
    }

    public static Command List()
    {
        var all = new Option<bool>("--all", "-a")
        {
            Description = "List all machines of the account, not only those of this cluster",
        };
        var json = CommonOptions.Json();
        return new Command("ls", "List the machines of the selected cluster. Example: skep machine ls") { all, json }.Does(async (arguments, cancellation) =>
        {
            using var fleet = Fleet.Open(arguments.Context());
            var machines = (arguments.GetValue(all) ? await fleet.Driver.ListAsync(tag: null, cancellation) : await fleet.OwnAsync(cancellation)).OrderBy(machine => machine.Name, StringComparer.Ordinal).ToList();
            arguments.PrintJson(() => Json.Array(machines.Select(ToJson)));
            if (!arguments.IsJson())
                TextTable.Write(["NAME", "ADDRESS", "SIZE", "REGION", "IMAGE", "STATUS"], machines.Select(RowOf));
        });
    }

    public static Command Address()
    {
        var name = new Argument<string>("NAME") { Description = "Machine name" };
        return new Command("ip", "Show the address of a machine. Example: ssh root@$(skep machine ip mg0)") { name }.Does(async (arguments, cancellation) =>
        {
            using var fleet = Fleet.Open(arguments.Context());
            Console.WriteLine(fleet.TargetOf((await fleet.FindAsync([arguments.GetValue(name)!], cancellation))[0]).Host);
        });
    }

    public static Command Remove()
    {
        var names = new Argument<string[]>("NAME")
        {
            Description = "Machine name, or a range such as node[1:40]",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var all = new Option<bool>("--all", "-a")
        {
            Description = "Destroy all machines that skep created for this cluster, and delete the cluster",
        };
        var options = new HostOptions();
        var command = new Command("rm", """
            Remove machines from the cluster, and destroy them. Only machines that skep created are destroyed. One
            with data needs --abandon-volume, or --all. If no host is left, the cluster is deleted too.

            Examples:
              skep machine rm node[41:60]
              skep machine rm --all
            """) { names, all };
        options.AddTo(command);
        return command.Does(ServiceAdvice.Around(async (arguments, cancellation) =>
        {
            using var fleet = Fleet.Open(arguments.Context(), arguments.IsDryRun());
            if (arguments.GetValue(names)!.Length == 0 && !arguments.GetValue(all))
                throw new CommandException("specify the machines to destroy, or use --all");
            var chosen = arguments.GetValue(all) ? null : arguments.GetValue(names);
            var result = await MachineRemoval.RunAsync(fleet, options.RequestOf(arguments, fleet.File), chosen, cancellation);
            arguments.Finish(() => ToJson(result, fleet.IsDryRun));
            result.Cluster?.ThrowIfFailed();
        }));
    }

    internal static JsonObject ToJson(MachineRemovalResult result, bool isDryRun)
    {
        if (result.Cluster is not null)
            return ApplyOutput.ToJson(result.Cluster, result.Abandoned);
        if (!isDryRun)
            return new() { ["destroyed"] = Json.Array(result.Machines.Select(machine => machine.Name)) };
        var json = Json.HostChanges(result.Machines.Select(machine => new PlannedChange(machine.Name, "destroy the machine")));
        json["data"] = DataOption.ToJson(result.Abandoned, result.Costs);
        return json;
    }

    private static JsonObject ToJson(Machine machine) => new()
    {
        ["name"] = machine.Name,
        ["id"] = machine.Id,
        ["address"] = machine.Address,
        ["state"] = Fleet.StateOf(machine),
        ["size"] = machine.Size,
        ["region"] = machine.Region,
        ["image"] = machine.Image,
    };

    private static string[] RowOf(Machine machine) =>
        [machine.Name, machine.Address ?? "-", machine.Size, machine.Region, machine.Image, Fleet.StateOf(machine)];
}
