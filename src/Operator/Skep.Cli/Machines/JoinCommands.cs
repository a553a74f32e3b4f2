using System.CommandLine;
using Skep.Cli.Hosts;
using Skep.Hosts;
using Skep.Operations.Clusters;
using Skep.Operations.Provisioning;

namespace Skep.Cli.Machines;

/// <summary>skep init and skep join make machines of the chosen cluster its nodes. It is what skep up does, with the machines' names.</summary>
internal static class JoinCommands
{
    public static Command Init()
    {
        var name = new Argument<string>("NODE") { Description = "The machine that becomes the first manager" };
        var stock = new Option<bool>("--stock") { Description = "Use stock Swarm managers instead of skepd" };
        return Create(new("init", """
            Create a cluster with a machine as its first manager. That machine becomes the active node.

            Example:
              skep machine init mg0
            """) { name, stock }, (arguments, fleet, options, cancellation) =>
                MachineJoin.InitAsync(fleet, options, arguments.GetValue(name)!, arguments.GetValue(stock), cancellation));
    }

    public static Command Join()
    {
        var names = MachineCommands.Machines();
        var manager = new Option<bool>("--manager") { Description = "Join as managers instead of workers" };
        return Create(new("join", """
            Join machines to the cluster, in parallel. Run it again to retry those that failed.

            Examples:
              skep machine join --manager mg1 mg2
              skep machine join node[1:500]
            """) { names, manager }, (arguments, fleet, options, cancellation) => MachineJoin.JoinAsync(
                fleet, options, arguments.GetValue(names)!, arguments.GetValue(manager)
                    ? HostRole.Manager
                    : HostRole.Worker, cancellation));
    }

    private static Command Create(Command command, Func<ParseResult, Fleet, HostRequest, CancellationToken, Task<ApplyResult>> join)
    {
        var options = new HostOptions();
        options.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            using var fleet = Fleet.Open(arguments.Context(), arguments.IsDryRun());
            var request = options.RequestOf(arguments, fleet.File);
            ApplyOutput.Finish(arguments, request, await join(arguments, fleet, request, cancellation));
        });
    }
}
