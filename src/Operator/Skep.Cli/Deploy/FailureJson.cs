using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Stacks.Engine;

namespace Skep.Cli.Deploy;

/// <summary>A failed deployment for --json. The message on standard error and the exit code stay as they are.</summary>
internal static class FailureJson
{
    public static Func<ParseResult, CancellationToken, Task> Around(
        Option<bool> json, Func<ParseResult, CancellationToken, Task> work) => async (arguments, cancellation) =>
    {
        try
        {
            await work(arguments, cancellation);
        }
        catch (Exception e) when (arguments.GetValue(json) && e is CommandException or InvalidDataException or IOException
            or UnauthorizedAccessException or OperationCanceledException)
        {
            Console.WriteLine(Of(e).ToJsonString());
            throw;
        }
    };

    private static JsonObject Of(Exception failure) => new()
    {
        ["error"] = failure is OperationCanceledException ? "interrupted" : CommandException.WithoutRpcPrefix(failure.Message),
        ["details"] = Array((failure as CommandException)?.Details),
        ["deployed"] = failure is DeployFailedException { IsDeployed: true },
        ["differences"] = Array((failure as DeployFailedException)?.Differences),
    };

    private static JsonArray Array(IEnumerable<string>? lines) => new([.. (lines ?? []).Select(line => (JsonNode)line)]);
}
