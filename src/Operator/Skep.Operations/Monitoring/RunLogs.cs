using System.Text;
using Skep.Client;
using Skep.Client.Objects;

namespace Skep.Operations.Monitoring;

/// <summary>The last lines of scheduled runs. They stay on the nodes, because the history holds nothing that may be secret.</summary>
public static class RunLogs
{
    /// <summary>A cluster usually keeps so many tasks of a slot, and their logs.</summary>
    public const int Runs = 5;

    public static async Task<IReadOnlyList<string>> ReadAsync(DockerApi api, string task, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(TimeSpan.FromSeconds(3));
        try
        {
            var log = await api.Logs.OpenAsync(LogRequest.OfTask(task) with { Tail = 10 }, limit.Token);
            return await log.OrderBy(line => line.Time, StringComparer.Ordinal)
                .Select(line => string.Concat(Encoding.UTF8.GetString(line.Text.Span).Where(letter => letter == '\t' || !char.IsControl(letter)))).ToListAsync(limit.Token);
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return []; // the task or its node is gone
        }
    }
}
