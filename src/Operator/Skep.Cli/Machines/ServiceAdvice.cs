using System.CommandLine;
using Skep.Cli.Release020;
using Skep.Client;
using Skep.Operations.Provisioning;

namespace Skep.Cli.Machines;

/// <summary>Compose users type skep stop web, which is the old spelling of a command for machines.</summary>
internal static class ServiceAdvice
{
    /// <summary>Adds the command for services to the error of an old spelling that has found no machine.</summary>
    public static Func<ParseResult, CancellationToken, Task> Around(
        Func<ParseResult, CancellationToken, Task> work) => async (arguments, cancellation) =>
    {
        try
        {
            await work(arguments, cancellation);
        }
        catch (NoMachineException e) when (arguments.CommandResult.Command is OldSpelling old && For(old.Name) is { } advice)
        {
            throw new CommandException($"skep {old.Name} acts on machines, not on services: {e.Message}. {advice}");
        }
    };

    private static string? For(string command) => command switch
    {
        "stop" => "To stop a service: docker service scale PROJECT_SERVICE=0. To remove the project: skep down",
        "start" => "To start a service: skep deploy SERVICE",
        "rm" => "To remove a service, delete it from the Compose file and run skep deploy. To remove the project: skep down",
        _ => null,
    };
}
