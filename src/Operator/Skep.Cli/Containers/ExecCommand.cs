using System.CommandLine;
using System.CommandLine.Parsing;
using Skep.Client;

namespace Skep.Cli.Containers;

/// <summary>skep exec runs a command in a container of a service, whatever node it is on.</summary>
internal static class ExecCommand
{
    private const string Name = "exec";

    public static Command Create(Option<string?> host)
    {
        var tty = new Option<bool>("--tty", "-t") { Description = "Allocate a pseudo-TTY" };
        var task = ContainerOptions.Task();
        var container = new ContainerOptions(host);
        var command = new Command(Name, """
            Run a command in a service's container, on any node. skep exits with the command's exit code. Options for
            skep go before the service name.

            Examples:
              skep exec -it web sh                   a shell in the newest task of web
              skep exec web.2 ps                     in the task in slot 2
              skep exec -i db psql app < new.sql     with a file from here
            """)
        {
            new Option<bool>("--interactive", "-i") { Description = "Keep stdin open" },
            tty,
            new Option<string?>("--user", "-u") { Description = "Run as this user", HelpName = "user[:group]" },
            new Option<string?>("--workdir", "-w")
            {
                Description = "Working directory inside the container",
                HelpName = "dir",
            },
            new Option<string[]>("--env", "-e")
            {
                Description = "Set an environment variable; without a value, copy it from your shell",
                HelpName = "name=value",
            },
            task,
            new Argument<string[]>("COMMAND") { Description = "The command and its arguments", Arity = ArgumentArity.OneOrMore },
        };
        container.AddTo(command);
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            using var found = await container.FindAsync(arguments, arguments.GetValue(task)!, isInteractive: arguments.GetValue(tty), cancellation);
            return await NodeDocker.RunAsync(found, ForDocker(arguments, found.Id), cancellation);
        }));
        return command;
    }

    /// <summary>Reads a command line of skep. As with docker, all that follows the container of skep exec is the command, even what looks like an option of skep.</summary>
    public static ParseResult Parse(RootCommand root, string[] arguments)
    {
        for (var count = Array.IndexOf(arguments, Name) + 2; count is > 1 && count <= arguments.Length; count++)
        {
            var result = root.Parse(arguments[..count]).CommandResult;
            if (result.Command.Name != Name || !result.Children.OfType<ArgumentResult>().Any(argument => argument.Tokens.Count > 0))
                continue;
            // Other tools need a -- here, so people may type one.
            var command = arguments[count..];
            return root.Parse([.. arguments[..(count - 1)].Where(word => word != "--"), "--", arguments[count - 1], .. command is ["--", ..] ? command[1..] : command]);
        }
        return root.Parse(arguments);
    }

    /// <summary>The same for the docker command of the container's engine.</summary>
    internal static IReadOnlyList<string> ForDocker(ParseResult arguments, string container)
    {
        var docker = new List<string> { Name };
        docker.AddRange(new[] { "--interactive", "--tty" }.Where(arguments.GetValue<bool>));
        docker.AddRange(from option in new[] { "--user", "--workdir" } let value = arguments.GetValue<string?>(option) where value is not null select $"{option}={value}");
        docker.AddRange((arguments.GetValue<string[]>("--env") ?? []).Select(variable => $"--env={variable}"));
        return [.. docker, container, .. arguments.GetRequiredValue<string[]>("COMMAND")];
    }
}
