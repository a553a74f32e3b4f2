using System.CommandLine;
using Skep.Cli.Hosts;
using Skep.Client;
using Skep.Machines;

namespace Skep.Cli.Machines;

/// <summary>Switches machines of the chosen cluster on and off, and changes their size.</summary>
internal static class PowerCommands
{
    private const int AtOnce = 8;

    public static Command Start() => Power("start", "Start machines. Example: skep machine start mg1", (fleet, machine, cancellation) => fleet.Driver.PowerAsync(machine, on: true, cancellation), mayTakeQuorum: false);

    public static Command Stop() => Power("stop", """
        Shut machines down. In a cluster with several managers, it refuses to break the quorum. If you stop the only
        manager, containers keep running, but nothing can be changed until you start it again.

        Example:
          skep machine stop mg1
        """, (fleet, machine, cancellation) => fleet.Driver.PowerAsync(machine, on: false, cancellation), mayTakeQuorum: true);

    public static Command Resize()
    {
        var size = new Argument<string>("SIZE") { Description = "New machine size, as the provider names it" };
        return Power("resize", """
            Resize machines. Running machines are stopped and restarted, one at a time.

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
            command.Add(force);
        if (size is not null)
            command.Add(options.Yes);
        command.Add(options.DryRun);
        command.Add(options.Json);
        return command.Does(async (arguments, cancellation) =>
        {
            using var fleet = Fleet.Open(arguments.GetValue(options.DryRun));
            var machines = await fleet.FindAsync(arguments.GetValue(names)!, cancellation);
            var output = CommonOptions.TextOutput(arguments.GetValue(options.Json));
            void PrintJson()
            {
                if (arguments.GetValue(options.Json))
                    Console.WriteLine(ChangeList.ToJson(machines.Select(machine => $"{name} {machine.Name}")));
            }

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
                await changes(fleet, machine, stop);
                output.WriteLine(machine.Name);
                // The next manager may go only when this one is back. One that was off stays off.
                if (size is not null && machine.State != MachineState.Off && !arguments.GetValue(force))
                    await Quorum.WaitAsync(fleet, stop);
            });
            PrintJson();
        });
    }

    private static string ResizeDetails(Machine machine, string size, string? price) =>
        $"  to {size}{(price is null ? "" : $" ({price} per hour)")}{(machine.State == MachineState.Off ? "" : ", with a restart")}";

    private static async Task<Func<Fleet, Machine, CancellationToken, Task>> ResizeAsync(Fleet fleet, IReadOnlyList<Machine> machines, string size, HostOptions options, ParseResult arguments, CancellationToken cancellation)
    {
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
