using System.Text;
using Skep.Client.Objects;
using Skep.View;

namespace Skep.Stacks.Engine;

/// <summary>Reads the end of a task's log for an error message, before a rollback removes the task.</summary>
public static class TaskLog
{
    private const int Lines = 20;
    private const int SearchedLines = 500;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <returns>Nothing if the log cannot be read.</returns>
    public static async Task<IReadOnlyList<string>> TailAsync(DeployContext context, string task)
    {
        ArgumentNullException.ThrowIfNull(context);
        using var limit = new CancellationTokenSource(Timeout, context.Clock);
        var lines = new List<LogLine>();
        try
        {
            await foreach (var line in await context.Api.Logs.OpenAsync(LogRequest.OfTask(task) with { Tail = SearchedLines }, limit.Token))
                lines.Add(line);
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException)
        {
            // Its node may be gone, and its log with it.
        }
        var texts = lines.OrderBy(line => line.Time, StringComparer.Ordinal)
            .Select(line => LastWords.Plain(Encoding.UTF8.GetString(line.Text.Span)))
            .Where(line => line.Length > 0);
        return LogExcerpt.WithEarlierErrors([.. texts], Lines);
    }
}
