using System.Text.RegularExpressions;

namespace Skep.Client;

/// <summary>A command has failed. The message is one line for the user on standard error, and the exit code is 1.</summary>
public partial class CommandException(string message) : Exception(message)
{
    /// <summary>The message without the name of the host, for texts that name it already.</summary>
    public virtual string Reason => Message;

    /// <summary>Lines that stand below the message, such as what a container said.</summary>
    public IReadOnlyList<string> Details { get; init; } = [];

    /// <summary>Runs a command, and returns its exit code. An expected failure gives 1 and a line on standard error. Other exceptions are bugs and pass through.</summary>
    /// <param name="isExpected">Says which other exceptions have messages for the user.</param>
    public static Task<int> GuardAsync(Func<Task> command, Func<Exception, bool>? isExpected = null) => GuardAsync(async () =>
    {
        await command();
        return 0;
    }, isExpected);

    /// <summary>The same for a command with an exit code of its own.</summary>
    public static async Task<int> GuardAsync(Func<Task<int>> command, Func<Exception, bool>? isExpected = null)
    {
        ArgumentNullException.ThrowIfNull(command);
        try
        {
            return await command();
        }
        catch (OperationCanceledException)
        {
            await Console.Error.WriteLineAsync("skep: the command was interrupted before it finished");
            return 1;
        }
        catch (Exception e) when (IsExpected(e) || isExpected?.Invoke(e) == true)
        {
            await Console.Error.WriteLineAsync("skep: " + WithoutRpcPrefix(e.Message).ReplaceLineEndings(" "));
            foreach (var line in (e as CommandException)?.Details ?? [])
                await Console.Error.WriteLineAsync("    " + WithoutRpcPrefix(line));
            return 1;
        }
    }

    /// <summary>Whether a failure has a message for the user, and is no bug.</summary>
    public static bool IsExpected(Exception failure) =>
        failure is CommandException or InvalidDataException or IOException or UnauthorizedAccessException;

    /// <summary>Managers prefix their errors with a gRPC status, which tells the user nothing.</summary>
    public static string WithoutRpcPrefix(string message) => RpcPrefix().Replace(message, "");

    [GeneratedRegex(@"rpc error: code = \w+ desc = ")]
    private static partial Regex RpcPrefix();
}
