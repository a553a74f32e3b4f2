using System.CommandLine;
using System.CommandLine.Parsing;
using Skep.Cli.Projects;
using Skep.Client;
using Skep.Operations.Containers;

namespace Skep.Cli.Containers;

/// <summary>skep exec runs a command in a container of a service, whatever node it is on.</summary>
internal static class ExecCommand
{
    private const string Name = "exec";

    public static bool IsTerminal => !Console.IsInputRedirected && !Console.IsOutputRedirected;

    public static Option<bool> NoTty() => new("--no-tty", "-T", "--no-TTY") { Description = "Do not allocate a pseudo-TTY" };

    public static Option<string?> User() =>
        new("--user", "-u") { Description = "Run as this user", HelpName = "user[:group]" };

    public static Option<string?> Workdir() =>
        new("--workdir", "-w") { Description = "Working directory inside the container", HelpName = "dir" };

    public static Option<string[]> Variables() => new("--env", "-e")
    {
        Description = "Set an environment variable; without a value, copy it from your shell",
        HelpName = "name=value",
    };

    public static Command Create()
    {
        var tty = new Option<bool>("--tty", "-t") { Description = "Allocate a pseudo-TTY" };
        var index = new Option<int?>("--index")
        {
            Description = "Use the service's task in this slot, as web.2 does",
            HelpName = "slot",
        };
        var task = ContainerOptions.Task();
        var container = new ContainerOptions();
        var command = new Command(Name, """
            Run a command in a service's container, on any node. skep exits with the command's exit code. Options for
            skep go before the service name. With a name from the Compose file, -i and -t are the default, as in Compose.

            Examples:
              skep exec web sh                    a shell in the newest task of web
              skep exec web.2 ps                  in the task in slot 2
              skep exec db psql app < new.sql     with a file from here
              skep exec -it shop_web sh           from any directory
            """)
        {
            new Option<bool>("--interactive", "-i") { Description = "Keep stdin open" },
            tty,
            NoTty(),
            User(),
            Workdir(),
            Variables(),
            index,
            task,
            new Argument<string[]>("COMMAND") { Description = "The command and its arguments", Arity = ArgumentArity.OneOrMore },
        };
        container.AddTo(command);
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(async () =>
        {
            var (name, flags) = (arguments.GetValue(task)!, new List<string>());
            var choice = await container.Finder(arguments).FindAsync(name, needsHost: false, onlyExecs: true, cancellation, full =>
            {
                flags = FlagsOf(arguments, isShortName: full != name, IsTerminal);
                return InSlot(full, arguments.GetValue(index));
            });
            using var found = container.Announce(arguments, choice, isInteractive: flags.Contains("--tty"));
            return await NodeDocker.RunAsync(found, ForDocker(arguments, found.Id, flags), cancellation);
        }));
        return command;
    }

    /// <summary>
    /// Reads a command line of skep. As with docker, all that follows the service of skep exec or run is the command,
    /// even what looks like an option of skep.
    /// </summary>
    public static ParseResult Parse(RootCommand root, string[] arguments)
    {
        var position = Array.FindIndex(arguments, word => word is Name or RunCommand.Name);
        for (var count = position + 2; count is > 1 && count <= arguments.Length; count++)
        {
            var result = root.Parse(arguments[..count]).CommandResult;
            if (result is not { Command.Name: Name or RunCommand.Name, Parent: CommandResult { Command: RootCommand } }
                || !result.Children.OfType<ArgumentResult>().Any(argument => argument.Tokens.Count > 0))
                continue;
            // Other tools need a -- here, so people may type one.
            var command = arguments[count..];
            return root.Parse([.. arguments[..(count - 1)].Where(word => word != "--"), "--", arguments[count - 1], .. command is ["--", ..] ? command[1..] : command]);
        }
        return root.Parse(arguments);
    }

    /// <param name="slot">The value of --index.</param>
    internal static string InSlot(string name, int? slot) => slot switch
    {
        null => name,
        < 1 => throw new CommandException("--index must be 1 or more"),
        _ when name.Contains('.', StringComparison.Ordinal) =>
            throw new CommandException($"--index needs a service, and {name} is a task"),
        _ => $"{name}.{slot}",
    };

    /// <summary>Short names have Compose's defaults. Full names keep docker's, on which scripts depend.</summary>
    internal static List<string> FlagsOf(ParseResult arguments, bool isShortName, bool isTerminal)
    {
        bool IsOn(string flag, bool byDefault) =>
            arguments.GetResult(flag) is OptionResult { Implicit: false } ? arguments.GetValue<bool>(flag) : byDefault;
        List<string> flags = IsOn("--interactive", isShortName) ? ["--interactive"] : [];
        if (IsOn("--tty", isShortName && isTerminal) && !arguments.GetValue<bool>("--no-tty"))
            flags.Add("--tty");
        return flags;
    }

    /// <summary>The same for the docker command of the container's engine.</summary>
    internal static IReadOnlyList<string> ForDocker(
        ParseResult arguments, string container, IEnumerable<string>? flags = null)
    {
        var docker = new List<string> { Name };
        docker.AddRange(flags ?? FlagsOf(arguments, isShortName: false, isTerminal: false));
        docker.AddRange(from option in new[] { "--user", "--workdir" } let value = arguments.GetValue<string?>(option) where value is not null select $"{option}={value}");
        docker.AddRange((arguments.GetValue<string[]>("--env") ?? []).Select(variable => $"--env={variable}"));
        return [.. docker, container, .. arguments.GetRequiredValue<string[]>("COMMAND")];
    }
}
