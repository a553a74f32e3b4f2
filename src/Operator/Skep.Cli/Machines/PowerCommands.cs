using System.CommandLine;
using Skep.Cli.Hosts;
using Skep.Client;
using Skep.Machines;
using Skep.Planning.Nodes;
using Skep.Stacks.Nodes;

namespace Skep.Cli.Machines;

/// <summary>Switches machines of the chosen cluster on and off, and changes their size.</summary>
internal static class PowerCommands
{
    private const int AtOnce = 8;

    public static Command Start() => Power("start", "Start machines. Example: skep machine start mg1", (fleet, machine, cancellation) => fleet.Driver.PowerAsync(machine, on: true, cancellation), mayTakeQuorum: false);

    public static Command Stop() => Power("stop", """
        Shut machines down. In a cluster with several managers, it refuses to break the quorum. If you stop the only
        manager, containers keep running, but nothing can be changed until you start it again. A service that would
        start elsewhere without its data needs --abandon-volume.

        Example:
          skep machine stop mg1
        """, (fleet, machine, cancellation) => fleet.Driver.PowerAsync(machine, on: false, cancellation), mayTakeQuorum: true);

    public static Command Resize()
    {
        var size = new Argument<string>("SIZE") { Description = "New machine size, as the provider names it" };
        return Power("resize", """
            Resize machines. Running machines are drained, stopped and restarted, one at a time. Services with data on a
            machine wait for it.

            Example:
              skep machine resize s-8vcpu-16gb mg1
            """, null, mayTakeQuorum: true, size);
    }

    private static Command Power(string name, string description, Func<Fleet, Machine, CancellationToken, Task>? work, bool mayTakeQuorum, Argument<string>? size = null)
    {
        var names = MachineCommands.Machines();
        var options = new HostOptions();
        var force = new Option<bool>("--force") { Description = "Proceed even if the cluster loses its quorum" };
        var command = new Command(name, description);
        if (size is not null)
            command.Add(size);
        command.Add(names);
        if (mayTakeQuorum)
        {
            command.Add(force);
            command.Add(options.Data.Option);
        }
        if (size is not null)
            command.Add(options.Yes);
        command.Add(options.DryRun);
        command.Add(options.Json);
        return command.Does(ServiceAdvice.Around(async (arguments, cancellation) =>
        {
            using var fleet = Fleet.Open(arguments.GetValue(options.DryRun));
            var machines = await fleet.FindAsync(arguments.GetValue(names)!, cancellation);
            var output = CommonOptions.TextOutput(arguments.GetValue(options.Json));
            void PrintJson()
            {
                if (arguments.GetValue(options.Json))
                    Console.WriteLine(ChangeList.ToJson(machines.Select(machine => $"{name} {machine.Name}")));
            }

            using var ssh = new Ssh(fleet.Driver.Identity, acceptsNewHosts: true);
            var guard = options.Data.GuardOf(arguments, ssh);
            if (mayTakeQuorum)
                await ReportDataAsync(fleet, machines, size is null ? NodeAction.Drain : NodeAction.Maintenance, guard, cancellation);
            if (fleet.IsDryRun)
            {
                if (mayTakeQuorum && !arguments.GetValue(force))
                    await Quorum.CheckAsync(fleet, machines, oneByOne: size is not null, cancellation);
                var newSize = size is null ? null : arguments.GetValue(size);
                var price = newSize is null ? null : await fleet.Driver.PriceAsync(newSize, cancellation);
                foreach (var machine in machines)
                    output.WriteLine($"{name}  {machine.Name}{(newSize is null ? "" : ResizeDetails(machine, newSize, price))}");
                Confirmation.ReportDryRun();
                PrintJson();
                return;
            }
            var changes = size is null ? work! : await ResizeAsync(fleet, machines, arguments.GetValue(size)!, options, arguments, cancellation);
            if (mayTakeQuorum && !arguments.GetValue(force))
                await Quorum.CheckAsync(fleet, machines, oneByOne: size is not null, cancellation);
            if (mayTakeQuorum && size is null)
                await LeadAwayAsync(fleet, machines, cancellation);
            await Parallel.ForEachAsync(machines, new ParallelOptions { MaxDegreeOfParallelism = size is null ? AtOnce : 1, CancellationToken = cancellation }, async (machine, stop) =>
            {
                // One that was off stays off.
                if (size is null || machine.State == MachineState.Off)
                {
                    await changes(fleet, machine, stop);
                }
                else
                {
                    await fleet.MaintainAsync(machine, guard, async () =>
                    {
                        await changes(fleet, machine, stop);
                        // The next manager may go only when this one is back.
                        if (!arguments.GetValue(force))
                            await Quorum.WaitAsync(fleet, stop);
                    }, stop);
                }
                output.WriteLine(machine.Name);
            });
            PrintJson();
        }));
    }

    private static async Task ReportDataAsync(Fleet fleet, IEnumerable<Machine> machines, NodeAction action, NodeGuard guard, CancellationToken cancellation)
    {
        // Without a manager, no task starts elsewhere.
        var costs = await fleet.CostsAsync([.. machines.Where(machine => machine.State != MachineState.Off)], action, guard, cancellation) ?? [];
        DataOption.Report(guard, costs, fleet.IsDryRun, Console.Error);
        foreach (var cost in costs.Where(cost => cost.WaitingServices.Any()))
            Console.Error.WriteLine($"note: these services wait for their data on {cost.Hostname}: {string.Join(", ", cost.WaitingServices)}");
    }

    private static string ResizeDetails(Machine machine, string size, string? price) =>
        $"  to {size}{(price is null ? "" : $" ({price} per hour)")}{(machine.State == MachineState.Off ? "" : ", with a drain and a restart")}";

    private static async Task<Func<Fleet, Machine, CancellationToken, Task>> ResizeAsync(Fleet fleet, IReadOnlyList<Machine> machines, string size, HostOptions options, ParseResult arguments, CancellationToken cancellation)
    {
        if (!fleet.Driver.CanResize)
            throw new CommandException("this driver cannot resize machines. The driver command needs the setting resize for that");
        var price = await fleet.Driver.PriceAsync(size, cancellation);
        foreach (var machine in machines)
            Console.Error.WriteLine($"resize  {machine.Name}{ResizeDetails(machine, size, price)}");
        options.Confirm(arguments);
        return async (_, machine, stop) =>
        {
            if (machine.State != MachineState.Off)
            {
                await LeadAwayAsync(fleet, [machine], stop);
                await fleet.Driver.PowerAsync(machine, on: false, stop);
            }
            try
            {
                await fleet.Driver.ResizeAsync(machine, size, stop);
            }
            catch (CommandException e) when (machine.State != MachineState.Off)
            {
                await fleet.Driver.PowerAsync(machine, on: true, stop);
                throw new CommandException($"{machine.Name} was not resized, and is running again. {e.Message}");
            }
            if (machine.State != MachineState.Off)
                await fleet.Driver.PowerAsync(machine, on: true, stop);
        };
    }

    /// <summary>Lets the docker command on this machine lead to a manager that stays.</summary>
    private static async Task LeadAwayAsync(Fleet fleet, IEnumerable<Machine> machines, CancellationToken cancellation)
    {
        var stopping = machines.Where(machine => machine.Address is not null).Select(fleet.TargetOf).ToHashSet();
        var other = await fleet.AskManagersAsync(async link =>
        {
            await link.NodesAsync(cancellation);
            return link.Host!;
        }, cancellation, except: stopping);
        if (other is not null)
            DockerContext.Avoid(fleet.Cluster, stopping, other);
    }
}
