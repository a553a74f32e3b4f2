using System.Globalization;
using Skep.Client.Objects;

namespace Skep.Stacks.Engine;

/// <summary>Finds the tasks that were up for a while before they ended, when no command watched them.</summary>
internal sealed class ProvenTasks(DeployContext context, TimeSpan provenTime)
{
    private const int SearchedLines = 500;

    private static readonly TimeSpan LogTimeout = TimeSpan.FromSeconds(10);

    /// <returns>The first such task of each service.</returns>
    public async Task<List<Types.Task>> FindAsync(IEnumerable<Types.Task> ended, CancellationToken cancellation)
    {
        var proven = new List<Types.Task>();
        foreach (var task in ended.Where(task => task.WasUp()).OrderBy(task => task.CreatedAt))
        {
            if (!proven.Exists(other => other.ServiceID == task.ServiceID) && await HasRunLongEnoughAsync(task, cancellation))
                proven.Add(task);
        }
        return proven;
    }

    /// <summary>A task's age includes the pull of its image. Its log, if it has one, says when its program began.</summary>
    private async Task<bool> HasRunLongEnoughAsync(Types.Task task, CancellationToken cancellation) =>
        task.UpdatedAt?.ToDateTimeOffset() - task.CreatedAt?.ToDateTimeOffset() >= provenTime
        && !(task.Status.Timestamp?.ToDateTimeOffset() - await LogStartAsync(task, cancellation) < provenTime);

    /// <returns>Null if the log is empty, too long, or cannot be read.</returns>
    private async Task<DateTimeOffset?> LogStartAsync(Types.Task task, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(LogTimeout, context.Clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        var times = new List<DateTimeOffset>();
        try
        {
            var request = LogRequest.OfTask(task.ID) with { Tail = SearchedLines };
            await foreach (var line in await context.Api.Logs.OpenAsync(request, limit.Token))
            {
                if (DateTimeOffset.TryParse(line.Time, CultureInfo.InvariantCulture, out var time))
                    times.Add(time);
            }
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
        }
        return times.Count is > 0 and < SearchedLines ? times.Min() : null;
    }
}
