using System.Text;
using Skep.Api.Swarm.Logs;
using Skep.View;

namespace Skep.Api.Swarm.View;

/// <summary>Asks the engines what tasks printed last.</summary>
public static class TaskWords
{
    /// <param name="logs">Null when there are none.</param>
    public static LastWords Of(IServiceLogs? logs, TimeProvider time) => new((task, cancellation) => ReadAsync(logs, task, cancellation), time);

    private static async Task<IReadOnlyList<TimedLine>> ReadAsync(IServiceLogs? logs, string task, CancellationToken cancellation)
    {
        var lines = new List<TimedLine>();
        try
        {
            await foreach (var message in (logs?.ReadAsync(new ServiceLogQuery { TaskIds = [task], Tail = LogExcerpt.Tail, Stdout = true, Stderr = true }, cancellation) ?? AsyncEnumerable.Empty<ServiceLogMessage>()).ConfigureAwait(false))
                lines.Add(new(message.Timestamp?.ToDateTimeOffset() ?? default, Encoding.UTF8.GetString(message.Data.Span)));
        }
        catch (Exception e) when (e is ApiException or OperationCanceledException)
        {
            // Its node may be gone, and its log with it.
        }
        return lines;
    }
}
