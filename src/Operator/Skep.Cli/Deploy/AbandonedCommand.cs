using System.CommandLine;
using Skep.Client;
using Skep.Docker.Access;
using Skep.Operations;
using Skep.Operations.Deploy;

namespace Skep.Cli.Deploy;

/// <summary>skep abandoned, which the leader runs after a command was killed.</summary>
internal static class AbandonedCommand
{
    public static Command Create() =>
        new("abandoned", "Clean up after an interrupted command. The leader runs this; repeat that command instead.")
        {
            Subcommands = { Release(), Volumes() },
            Hidden = true,
        };

    private static Command Release()
    {
        var role = new Argument<string>("ROLE") { Description = "Role of the interrupted command" };
        var project = new Argument<string>("PROJECT") { Description = "Project name" };
        var digest = new Argument<string>("DIGEST") { Description = "SHA-256 of the release's data" };
        var command = new Command("release", "Undo the latest release of a project.") { role, project, digest };
        return command.Does(async (arguments, cancellation) =>
        {
            var context = ContextOf(Permit.Parse(arguments.GetRequiredValue(role)));
            Console.WriteLine(await AbandonedOperations.RollBackAsync(
                context, arguments.GetRequiredValue(project), arguments.GetRequiredValue(digest), cancellation));
        });
    }

    private static Command Volumes()
    {
        var volumes = new Argument<string[]>("VOLUME") { Description = "Volume name", Arity = ArgumentArity.OneOrMore };
        return new Command("volumes", "Start the stopped services of volumes.") { volumes }.Does(async (arguments, cancellation) =>
            Console.WriteLine(await AbandonedOperations.StartServicesAsync(
                ContextOf(Permit.All), arguments.GetRequiredValue(volumes).ToHashSet(), cancellation)));
    }

    private static OperationContext ContextOf(Permit permit) =>
        new() { Errors = Console.Error, OpenApi = (host, _) => DockerApi.Connect(host, permit: permit) };
}
