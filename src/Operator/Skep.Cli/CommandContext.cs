using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json.Nodes;
using Skep.Operations;

namespace Skep.Cli;

/// <summary>Reads the options that mean the same in every command, and connects operations to the terminal.</summary>
internal static class CommandContext
{
    /// <param name="isStdoutTaken">Whether stdout has only the result, even without --json.</param>
    public static OperationContext Context(this ParseResult arguments, bool isStdoutTaken = false)
    {
        var usesStderr = isStdoutTaken || arguments.IsJson();
        return arguments.Connection() with
        {
            Output = usesStderr ? Console.Error : Console.Out,
            Errors = Console.Error,
            TerminalWidth = (usesStderr ? Console.IsErrorRedirected : Console.IsOutputRedirected) ? null : () => Console.WindowWidth,
            Confirm = arguments.IsConfirmed() ? () => { }
            : Agreement.Ask,
            AskUnlockKey = UnlockKeyInput.Ask,
            DockerContexts = new(),
        };
    }

    /// <summary>A context that does not touch <see cref="Console"/>.</summary>
    public static OperationContext Connection(this ParseResult arguments) => new()
    {
        Host = ValueOf<string?>(arguments, arguments.RootCommandResult, "--host"),
        Ssh = new(ValueOf<string?>(arguments, "--identity"), ValueOf<bool>(arguments, "--accept-new-hosts")),
    };

    public static bool IsJson(this ParseResult arguments) => ValueOf<bool>(arguments, "--json");

    public static bool IsDryRun(this ParseResult arguments) => ValueOf<bool>(arguments, "--dry-run");

    public static bool IsConfirmed(this ParseResult arguments) => ValueOf<bool>(arguments, "--yes");

    /// <summary>The value of an option; null if it is not on the command line.</summary>
    public static T? Given<T>(this ParseResult arguments, Option<T> option)
        where T : struct => arguments.IsGiven(option) ? arguments.GetValue(option) : null;

    /// <summary>Prints the result if the user has asked for --json.</summary>
    public static void PrintJson(this ParseResult arguments, Func<JsonNode> result)
    {
        if (arguments.IsJson())
            Console.WriteLine(result().ToJsonString());
    }

    /// <summary>Ends the output of a command that has --json and --dry-run.</summary>
    public static void Finish(this ParseResult arguments, Func<JsonNode> result)
    {
        if (arguments.IsDryRun())
            Confirmation.ReportDryRun();
        arguments.PrintJson(result);
    }

    private static T? ValueOf<T>(ParseResult arguments, string name) => ValueOf<T>(arguments, arguments.CommandResult, name);

    /// <returns>The default if the command has no such option.</returns>
    private static T? ValueOf<T>(ParseResult arguments, CommandResult command, string name) =>
        command.Command.Options.FirstOrDefault(option => option.Name == name) is Option<T> found ? arguments.GetValue(found) : default;
}
