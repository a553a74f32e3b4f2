using System.CommandLine;
using Skep.Client;

namespace Skep.Cli;

/// <summary>Gives commands their work. If that fails as it may, one line on standard error says why, and the exit code is 1.</summary>
internal static class CommandWork
{
    public static Command Does(this Command command, Func<ParseResult, CancellationToken, Task> work)
    {
        command.SetAction((arguments, cancellation) => CommandException.GuardAsync(() => work(arguments, cancellation)));
        return command;
    }

    public static Command Does(this Command command, Action<ParseResult> work) => command.Does((arguments, _) =>
    {
        work(arguments);
        return Task.CompletedTask;
    });
}
