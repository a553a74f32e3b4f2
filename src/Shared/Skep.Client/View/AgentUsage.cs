using System.Globalization;
using Skep.Client.Objects;
using Skep.Docker;
using Skep.View;

namespace Skep.Client.View;

/// <summary>
/// Reads what the agents of skep monitor write into their logs each minute. Managers hand out logs already, Skep's and stock ones, so no port is opened for this and nothing is kept but on the
/// nodes themselves.
/// </summary>
/// <param name="view">Says where tasks run.</param>
public sealed class AgentUsage(DockerApi api, IClusterView view, TimeProvider time) : IUsageView, IDisposable
{
    /// <summary>A minute has one line for the node, and one for a few hundred tasks.</summary>
    private const int LinesPerMinute = 2;

    /// <summary>The past of a service is that of its tasks on so many nodes.</summary>
    private const int MostNodes = 10;

    /// <summary>Logs that are read at once. Managers give them to few readers at a time.</summary>
    private const int AtOnce = 4;

    /// <summary>What a large cluster costs is paid so seldom that it takes 2 % of the time.</summary>
    private const int Rest = 50;

    private static readonly TimeSpan Age = TimeSpan.FromSeconds(20);

    /// <summary>Older notes are of agents that run no more.</summary>
    private static readonly TimeSpan Old = TimeSpan.FromMinutes(3);

    private readonly SemaphoreSlim _places = new(AtOnce);
    private readonly Lock _lock = new();
    private Task<ClusterUsage>? _last;
    private Task<ClusterUsage>? _next;
    private long _asked;
    private TimeSpan _keep = Age;

    /// <summary>How long logs are read. Silent nodes are not waited for.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromSeconds(10);

    public Task<ClusterUsage> NowAsync(CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_next is { IsCompleted: true })
                (_last, _next) = (_next, null);
            if (_next is null && (_last is null || time.GetElapsedTime(_asked) > _keep))
                (_next, _asked) = (ReadNowAsync(), time.GetTimestamp());
            return (_last ?? _next!).WaitAsync(cancellation);
        }
    }

    public async Task<UsagePast> PastAsync(UsageQuery of, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(of);
        if ((await NowAsync(cancellation)).Missing is { Length: > 0 } missing)
            return new UsagePast(missing, 0, []);
        var tasks = of.Node.Length > 0 ? [] : (await view.TasksAsync(new RowQuery(of.Task, of.Service), cancellation)).Rows;
        var placed = tasks.Where(task => task.NodeId.Length > 0).OrderBy(task => task.State != TaskState.Running);
        var nodes = of.Node.Length > 0 ? [of.Node] : placed.Select(task => task.NodeId).Distinct().Take(MostNodes).ToList();
        if (nodes.Count == 0)
            return new UsagePast("", 0, []);
        var agents = await api.Tasks.ListAsync(cancellation,
            [Filter.Service(UsageNotes.Service), Filter.DesiredRunning, .. nodes.Select(node => Filter.Node(node))]);
        var lines = (Math.Clamp(of.Minutes, 1, UsageQuery.MostMinutes) * LinesPerMinute) + 1;
        var minutes = await Task.WhenAll(agents.Select(agent => ReadAsync(LogRequest.OfTask(agent.ID), lines, cancellation)));
        var service = tasks.Count > 0 ? tasks[0].Service : "";
        return UsagePast.Of(minutes.SelectMany(node => node), minute => of.Node.Length > 0 ? [minute.Node] : minute.Tasks.Where(task => of.Task.Length > 0 ? task.Task == of.Task : task.Service == service).Select(task => task.Usage));
    }

    public void Dispose() => _places.Dispose();

    /// <summary>It is read for all who ask, so none of them ends it.</summary>
    private async Task<ClusterUsage> ReadNowAsync()
    {
        var began = time.GetTimestamp();
        try
        {
            if ((await api.Services.ListAsync(CancellationToken.None, Filter.Name(UsageNotes.Service))).Count == 0)
                return new ClusterUsage((await api.NamespaceAsync(CancellationToken.None)).Length > 0
                    ? "Resource usage is not available in a namespace"
                        : "Resource usage needs the monitoring agents: `skep monitor up`", []);
            var present = (await api.InfoAsync(CancellationToken.None)).SystemTime?.ToDateTimeOffset() ?? time.GetUtcNow();
            var minutes = (await ReadAsync(LogRequest.OfService(UsageNotes.Service), LinesPerMinute + 1, CancellationToken.None))
                .Where(minute => present - minute.At < Old).ToList();
            return new ClusterUsage(minutes.Count > 0 ? ""
                : "The monitoring agents have not reported yet. If they run an older version: `skep monitor up`", minutes);
        }
        catch (CommandException e)
        {
            return new ClusterUsage($"Resource usage is unavailable: {e.Message}", []);
        }
        finally
        {
            var cost = time.GetElapsedTime(began) * Rest;
            _keep = cost > Age ? cost : Age;
        }
    }

    /// <param name="of">The agents' service, or one of its tasks.</param>
    /// <param name="lines">Of each task.</param>
    private async Task<IReadOnlyList<NodeMinute>> ReadAsync(LogRequest of, int lines, CancellationToken cancellation)
    {
        var found = new Dictionary<(string Node, string Task), List<(DateTimeOffset, string)>>();
        await _places.WaitAsync(cancellation);
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            limit.CancelAfter(Limit);
            await foreach (var line in await api.Logs.OpenAsync(of with { IncludesStderr = false, Tail = lines }, limit.Token))
            {
                if (!found.TryGetValue((line.NodeId, line.TaskId), out var ofAgent))
                    found[(line.NodeId, line.TaskId)] = ofAgent = [];
                if (DateTimeOffset.TryParse(line.Time, CultureInfo.InvariantCulture, out var at))
                    ofAgent.Add((at, Encoding.UTF8.GetString(line.Text.Span).TrimEnd()));
            }
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // Nodes that are down have no log. What the others have said counts.
        }
        finally
        {
            _places.Release();
        }
        return [.. found.SelectMany(agent => UsageNotes.Read(agent.Key.Node, agent.Value))];
    }
}
