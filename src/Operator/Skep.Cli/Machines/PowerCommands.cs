using System.CommandLine;
using Skep.Cli.Hosts;
using Skep.Machines;
using Skep.Operations.Provisioning;

namespace Skep.Cli.Machines;

/// <summary>Switches machines of the chosen cluster on and off, and changes their size.</summary>
internal static class PowerCommands
{
    private delegate Task Change(ParseResult arguments, MachinePower power, IReadOnlyList<Machine> machines,
        CancellationToken cancellation);

    public static Command Start() => Create(
        new("start", "Start machines. Example: skep machine start mg1"), stops: false,
        (_, power, machines, cancellation) => power.StartAsync(machines, cancellation));

    public static Command Stop() => Create(new("stop", """
        Shut machines down. In a cluster with several managers, it refuses to break the quorum. If you stop the only
        manager, containers keep running, but nothing can be changed until you start it again. A service that would
        start elsewhere without its data needs --abandon-volume.

        Example:
          skep machine stop mg1
        """), stops: true, (_, power, machines, cancellation) => power.StopAsync(machines, cancellation));

    public static Command Resize()
    {
        var size = new Argument<string>("SIZE") { Description = "New machine size, as the provider names it" };
        var command = new Command("resize", """
            Resize machines. Running machines are drained, stopped and restarted, one at a time. Services with data on a
            machine wait for it.

            Example:
              skep machine resize s-8vcpu-16gb mg1
            """) { size };
        Change resize = (arguments, power, machines, cancellation) =>
            power.ResizeAsync(machines, arguments.GetRequiredValue(size), cancellation);
        return Create(command, stops: true, resize, CommonOptions.Yes());
    }

    /// <param name="stops">Whether machines stop, which may cost data or the quorum.</param>
    private static Command Create(Command command, bool stops, Change change, params Option[] more)
    {
        var (names, data) = (MachineCommands.Machines(), new DataOption());
        var force = new Option<bool>("--force") { Description = "Proceed even if the cluster loses its quorum" };
        Option[] guards = stops ? [force, data.Option] : [];
        command.Add(names);
        foreach (var option in (Option[])[.. guards, .. more, CommonOptions.DryRun(), CommonOptions.Json()])
            command.Add(option);
        return command.Does(ServiceAdvice.Around(async (arguments, cancellation) =>
        {
            using var fleet = Fleet.Open(arguments.Context(), arguments.IsDryRun());
            var machines = await fleet.FindAsync(arguments.GetValue(names)!, cancellation);
            await change(arguments, new(fleet, data.Of(arguments), keepsQuorum: !arguments.GetValue(force)), machines, cancellation);
            arguments.Finish(() => Json.Changes(machines.Select(machine => $"{command.Name} {machine.Name}")));
        }));
    }
}
