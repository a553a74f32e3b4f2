using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using Skep.Client;
using Skep.Machines;
using Skep.Operations.Provisioning;

namespace Skep.Cli.Machines;

/// <summary>skep docker runs docker commands on machines of the chosen cluster, and skep env leads this shell's docker command there.</summary>
internal static class DockerCommand
{
    private const string Name = "docker";

    public static Command Create() => new(Name, """
        Run a docker command on the active node, or on others. The remaining arguments are passed to docker.

        Examples:
          skep machine docker node ls
          skep machine docker --host mg[0:2] info
        """) { new Argument<string[]>("COMMAND") { Description = "The docker command", Arity = ArgumentArity.ZeroOrMore } };

    public static Command Env()
    {
        var unset = new Option<bool>("--unset", "-u") { Description = "Print commands that unset the variables" };
        return new Command("env", "Print shell commands that point docker at the active node. Example: eval \"$(skep machine env)\"") { unset }.Does(async (arguments, cancellation) =>
        {
            using var fleet = Fleet.Open(arguments.Context());
            Console.WriteLine(arguments.GetValue(unset) ? "unset DOCKER_HOST" : $"export DOCKER_HOST=ssh://{Reach(fleet, (await fleet.FindAsync([Chosen(fleet)], cancellation))[0])}");
        });
    }

    /// <summary>The words from "docker" on, or null for any other command. Its options are docker's, so skep must not read them.</summary>
    public static string[]? ArgumentsIn(string[] commandLine)
    {
        var arguments = commandLine is ["machine", .. var rest] ? rest : commandLine;
        return arguments is [Name, not ("--help" or "-h" or "-?"), ..] ? arguments : null;
    }

    public static Task<int> RunAsync(string[] arguments, CancellationToken cancellation) => CommandException.GuardAsync(async () =>
    {
        using var fleet = Fleet.Open(new());
        var isGiven = arguments is [_, "--host", _, ..];
        var machines = await fleet.FindAsync(isGiven ? arguments[2].Split(',') : [Chosen(fleet)], cancellation);
        var code = 0;
        foreach (var machine in machines)
        {
            if (machines.Count > 1)
                Console.Error.WriteLine($"== {machine.Name}");
            try
            {
                using var docker = ChildProcess.Start(new ProcessStartInfo(Name, ["-H", $"ssh://{Reach(fleet, machine)}", .. arguments[(isGiven ? 3 : 1)..]]));
                await docker.WaitForExitAsync(cancellation);
                code = code == 0 ? docker.ExitCode : code;
            }
            catch (Win32Exception)
            {
                throw new CommandException(
                    "the docker command is not installed on this machine. Install docker-cli (docker-ce-cli in "
                    + "Docker's packages)");
            }
        }
        return code;
    });

    /// <exception cref="CommandException">It is switched off.</exception>
    private static SshTarget Reach(Fleet fleet, Machine machine) => machine.State != MachineState.Off ? fleet.TargetOf(machine)
        : throw new CommandException(
            $"{machine.Name} is powered off. Start it with 'skep machine start {machine.Name}', or select another "
            + "node: skep machine active NODE");

    private static string Chosen(Fleet fleet) => ClusterHome.Here.ActiveNode(fleet.Cluster) ?? throw new CommandException(
        "no active node. To select one: skep machine active NODE");
}
