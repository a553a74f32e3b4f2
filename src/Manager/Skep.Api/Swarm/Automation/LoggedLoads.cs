using System.Text;
using Skep.Api.Swarm.Logs;
using Skep.Leader.Rebalancing;
using Skep.View;

namespace Skep.Api.Swarm.Automation;

/// <summary>Reads the loads that the agents and the edges' control write into their logs. Managers are in no overlay network, but they get every log.</summary>
/// <param name="logs">Null when there are none.</param>
public sealed class LoggedLoads(IServiceLogs? logs, TimeProvider time)
{
    /// <summary>Silent nodes are not waited for.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    /// <summary>Agents write once a minute, and each reading asks all nodes.</summary>
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(25);

    private static readonly TimeSpan DiskAge = TimeSpan.FromMinutes(1);

    private Reading? _last;
    private (Dictionary<string, Usage> ByNode, long At)? _disks;

    public async Task<IReadOnlyDictionary<string, Amount>> UsageAsync(StateStore store, CancellationToken cancellation)
    {
        if (_last is { } last && time.GetElapsedTime(last.At) < Age)
            return last.Used;
        var (used, lines) = (new Dictionary<string, Amount>(), await ReadAsync(store, UsageNotes.Service, 6, TimeSpan.FromMinutes(3), cancellation));
        foreach (var minute in lines.GroupBy(line => line.NodeId, line => (line.At, line.Text)).Select(node => UsageNotes.Read(node.Key, node).LastOrDefault()).OfType<NodeMinute>())
        {
            // A node's word counts only for its own tasks.
            var tasks = store.Read(state => minute.Tasks.Where(task => state.Tasks.Find(task.Task)?.NodeId == minute.NodeId).ToList());
            foreach (var (id, usage) in tasks.Select(task => (task.Task, task.Usage)).Append((Task: minute.NodeId, Usage: minute.Node)).Where(one => double.IsFinite(one.Usage.Cores + one.Usage.Memory)))
                used[id] = new(usage.Cores, usage.Memory);
        }
        _last = new(used, time.GetTimestamp());
        return used;
    }

    /// <summary>
    /// The last report of each node that has an agent, by the node's ID. It counts however old it is, because an agent
    /// cannot write its log on a full disk.
    /// </summary>
    public async Task<IReadOnlyDictionary<string, Usage>> DisksAsync(StateStore store, CancellationToken cancellation)
    {
        if (_disks is { } last && time.GetElapsedTime(last.At) < DiskAge)
            return last.ByNode;
        var lines = await ReadAsync(store, UsageNotes.Service, 6, TimeSpan.MaxValue, cancellation);
        var watched = store.Read(state => state.ServiceByName(UsageNotes.Service) is { } agents
            ? state.Tasks.OfService(agents.Id).Where(task => task.IsWanted).Select(task => task.NodeId).ToHashSet()
            : []);
        var disks = (_disks?.ByNode ?? []).Where(node => watched.Contains(node.Key)).ToDictionary();
        foreach (var node in lines.Where(line => watched.Contains(line.NodeId)).GroupBy(line => line.NodeId, line => (line.At, line.Text)))
        {
            if (UsageNotes.Read(node.Key, node).LastOrDefault() is { } minute)
                disks[node.Key] = minute.Node;
        }
        _disks = (disks, time.GetTimestamp());
        return disks;
    }

    public async Task<IReadOnlyDictionary<string, double>> RequestsAsync(StateStore store, CancellationToken cancellation)
    {
        var rates = new Dictionary<string, double>();
        // Each namespace has its own edges.
        foreach (var space in store.Read(state => state.Namespaces.Keys.Append("").ToList()))
        {
            foreach (var (service, rate) in (await ReadAsync(store, Routes.EdgeNames.ControlOf(space), 100, RequestNotes.Interval * 4, cancellation)).SelectMany(line => RequestNotes.Read(line.Text)))
                rates[Wire.FullName.Of(service, space)] = rate;
        }
        return rates;
    }

    /// <summary>The last lines of a service's running tasks, as far as they are not old.</summary>
    private async Task<List<(string NodeId, DateTimeOffset At, string Text)>> ReadAsync(StateStore store, string service, int tail, TimeSpan old, CancellationToken cancellation)
    {
        var lines = new List<(string, DateTimeOffset, string)>();
        if (logs is null || store.Read(state => state.ServiceByName(service)) is not { } found)
            return lines;
        var most = tail * store.Read(state => state.Tasks.OfService(found.Id).Count);
        using var limit = new CancellationTokenSource(Limit, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            await foreach (var line in logs.ReadAsync(new() { ServiceIds = [found.Id], Tail = tail, Stdout = true }, both.Token).Take(most))
            {
                if (line.Timestamp?.ToDateTimeOffset() is { } at && time.GetUtcNow() - at < old)
                    lines.Add((line.NodeId, at, Encoding.UTF8.GetString(line.Data.Span).TrimEnd()));
            }
        }
        catch (Exception e) when (e is ApiException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // Nodes that are down have no log. What the others have said counts.
        }
        return [.. lines.OrderBy(line => line.Item2)];
    }

    private sealed record Reading(IReadOnlyDictionary<string, Amount> Used, long At);
}
