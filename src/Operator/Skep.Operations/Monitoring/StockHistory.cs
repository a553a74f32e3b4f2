using Skep.Client;
using Skep.Dashboard;
using Skep.Docker;
using Skep.History;

namespace Skep.Operations.Monitoring;

/// <summary>What stock managers can tell of the past: the tasks that they still have, and the last events.</summary>
public static class StockHistory
{
    /// <summary>Logs, history and changes of a cluster, whoever manages it.</summary>
    public static async Task<DockerClusterApi> OpenAsync(DockerApi api, CancellationToken cancellation) =>
        new(api, await api.IsSkepAsync(cancellation) ? null : (query, end) => ReadAsync(api, query, end));

    private static async Task<IReadOnlyList<HistoryEntry>> ReadAsync(DockerApi api, HistoryQuery query, CancellationToken cancellation)
    {
        var services = await api.Services.ListAsync(cancellation);
        var nodes = await api.Nodes.ListAsync(cancellation);
        var tasks = await api.Tasks.ListAsync(cancellation);
        var (since, now) = (Math.Max(0, query.Since.ToUnixTimeSeconds()), DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        var events = await api.EventsAsync([Filter.SwarmScope], since, until: now, cancellation).ToListAsync(cancellation);
        return query.Choose(
            OfTasks(tasks, services, nodes).Concat(events.Where(message => !IsLeaseRenewal(message)).Select(OfEvent))
            .OrderByDescending(entry => entry.At).Select(
                entry =>
                entry with { Position = (entry.At - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond }));
    }

    /// <summary>Failures, and moves: the next task of a slot ran on another node.</summary>
    internal static IEnumerable<HistoryEntry> OfTasks(IEnumerable<Types.Task> tasks, IEnumerable<Types.Service> services, IEnumerable<Types.Node> nodes)
    {
        var serviceNames = services.ToDictionary(service => service.ID, service => service.Spec.Name);
        var hostnames = nodes.ToDictionary(node => node.ID, node => node.Description.Hostname);
        foreach (var slot in tasks.GroupBy(task => (task.ServiceID, task.Slot, Place: task.Place())))
        {
            var service = serviceNames.GetValueOrDefault(slot.Key.ServiceID, slot.Key.ServiceID);
            var name = slot.Key.Slot == 0 ? service : $"{service}.{slot.Key.Place}";
            string? before = null;
            foreach (var task in slot.OrderBy(task => task.CreatedAt))
            {
                var node = hostnames.GetValueOrDefault(task.NodeID, task.NodeID);
                var entry = new HistoryEntry { At = task.CreatedAt?.ToDateTimeOffset() ?? default, Kind = "task", Name = name, What = "moved", Service = service, Node = before, To = node };
                if (before is not null && node.Length > 0 && before != node)
                    yield return entry;
                if (task.HasFailed())
                    yield return entry with { At = task.Status.Timestamp?.ToDateTimeOffset() ?? default, What = "failed", Node = node, To = null, Why = task.Status.Err };
                before = node.Length > 0 ? node : before;
            }
        }
    }

    /// <summary>Events have no labels, so a lease is known by its name.</summary>
    internal static bool IsLeaseRenewal(Types.EventMessage message) => message is { Type: "config", Action: "update" }
        && message.Actor.Attributes.GetValueOrDefault("name", "").EndsWith($".{RecordLabels.Lease}", StringComparison.Ordinal);

    /// <summary>An event's attributes are what has changed, such as image.old and image.new.</summary>
    internal static HistoryEntry OfEvent(Types.EventMessage message)
    {
        var attributes = message.Actor.Attributes;
        var (kind, name) = (message.Type, attributes.GetValueOrDefault("name", ""));
        var changes = attributes.Where(pair => pair.Key.EndsWith(".new", StringComparison.Ordinal)).Select(pair => pair.Key[..^4])
            .Select(what => $"{what} {(attributes.TryGetValue(what + ".old", out var old) ? $"{old} → " : "")}{attributes[what + ".new"]}");
        return new HistoryEntry
        {
            At = DateTimeOffset.UnixEpoch.AddTicks(message.TimeNano / 100),
            Kind = kind,
            Name = name,
            What = message.Action switch { "create" => "created", "update" => "updated", "remove" => "removed", var other => other },
            Service = kind == "service" ? name : null,
            Why = string.Join(", ", changes) is { Length: > 0 } why ? why : null,
        };
    }
}
