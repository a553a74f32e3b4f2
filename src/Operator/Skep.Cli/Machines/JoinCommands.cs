using System.CommandLine;
using Skep.Client;
using Skep.Cli.Hosts;
using Skep.Hosts;
using Skep.Machines;

namespace Skep.Cli.Machines;

/// <summary>skep init and skep join make machines of the chosen cluster its nodes. It is what skep up does, with the machines' names.</summary>
internal static class JoinCommands
{
    public static Command Init()
    {
        var name = new Argument<string>("NODE") { Description = "The machine that becomes the first manager" };
        var stock = new Option<bool>("--stock") { Description = "Use stock Swarm managers instead of skepd" };
        return Create("init", """
            Create a cluster with a machine as its first manager. That machine becomes the active node.

            Example:
              skep machine init mg0
            """, [name, stock], async (arguments, fleet, spec) =>
        {
            if (spec.Managers.Any())
                throw new CommandException("the cluster already exists. To add managers: skep machine join --manager NODE");
            if (fleet.IsDryRun)
                return ([arguments.GetValue(name)!], HostRole.Manager);
            if (arguments.GetValue(stock))
                TextFile.Write(fleet.File, ClusterFile.Set(TextFile.Read(fleet.File), "stock", "true"));
            ClusterHome.Here.UseNode(fleet.Cluster, arguments.GetValue(name)!);
            return ([arguments.GetValue(name)!], HostRole.Manager);
        });
    }

    public static Command Join()
    {
        var names = MachineCommands.Machines();
        var manager = new Option<bool>("--manager") { Description = "Join as managers instead of workers" };
        return Create("join", """
            Join machines to the cluster, in parallel. Run it again to retry those that failed.

            Examples:
              skep machine join --manager mg1 mg2
              skep machine join node[1:500]
            """, [names, manager], (arguments, _, spec) => spec.Managers.Any()
                ? Task.FromResult((arguments.GetValue(names)!, arguments.GetValue(manager) ? HostRole.Manager : HostRole.Worker))
                : throw new CommandException("the cluster does not exist yet. To create it: skep machine init NODE"));
    }

    private static Command Create(string name, string description, IEnumerable<Symbol> symbols, Func<ParseResult, Fleet, ClusterSpec, Task<(string[] Machines, HostRole Role)>> choose)
    {
        var options = new HostOptions();
        var command = new Command(name, description);
        foreach (var symbol in symbols)
        {
            if (symbol is Argument argument)
                command.Add(argument);
            else
                command.Add((Option)symbol);
        }
        options.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            using var fleet = Fleet.Open(arguments.GetValue(options.DryRun));
            var (patterns, role) = await choose(arguments, fleet, fleet.Spec());
            // Of hundreds of machines some never come up. The others need not wait for them.
            var isUp = (await fleet.FindAsync(patterns, cancellation)).ToLookup(machine => machine is { State: MachineState.Active, Address: not null });
            var away = isUp[false].Select(machine => $"{machine.Name} ({MachineCommands.StateOf(machine)})").ToList();
            if (!isUp[true].Any())
                throw new CommandException(
                    $"not running: {Fleet.Shorten(away)}. Wait with 'skep status --wait active=COUNT', or see: skep "
                    + "machine ls");
            var targets = isUp[true].Select(fleet.TargetOf).ToHashSet();
            var present = fleet.Spec();
            if (fleet.IsDryRun && name == "init" && arguments.GetValue<bool>("--stock"))
                present = present with { HasStockManagers = true };
            var machines = (await fleet.OwnAsync(cancellation)).Concat(isUp[true]).ToList();
            var startsPrivate = ClusterMachines.MayShareNetwork(present, machines);
            if (startsPrivate)
                present = present with { UsesPrivateNetwork = true };
            if (ClusterMachines.RegionWarning(present, machines) is { } warning)
                await Console.Error.WriteLineAsync($"warning: {warning}");
            var added = isUp[true].ExceptBy(present.Hosts.Select(host => host.Target), fleet.TargetOf)
                .Select(machine => new HostSpec(fleet.TargetOf(machine), role) { Address = present.UsesPrivateNetwork == true ? machine.PrivateAddress : null }).ToList();
            await new HostRun(arguments, options, present with { Hosts = [.. present.Hosts, .. added] }, fleet.File)
            {
                Identity = fleet.Driver.Identity,
                HasNewHosts = true,
                Edit = (text, answered) => ClusterFile.Add(
                    startsPrivate ? ClusterFile.Set(text!, "private-network", "true") : text!,
                    added.Where(host => answered.Contains(host.Target))),
                Retry = _ =>
                    $"skep machine {name}{(role == HostRole.Manager && name == "join" ? " --manager" : "")} "
                    + $"{string.Join(' ', patterns)}",
            }.MakeAsync(all => all.Hosts.Where(host => targets.Contains(host.Target)), cancellation);
            if (away.Count > 0)
                throw new CommandException(
                    $"{away.Count} machine{(away.Count == 1 ? " is" : "s are")} not running and did not join: "
                    + $"{string.Join(", ", away)}");
        });
    }
}
