using static Skep.Wire.AutomationLabels;
using NodeState = Skep.Wire.NodeStatus.Types.State;

namespace Skep.History;

/// <summary>Makes entries from committed changes: what people want to know afterwards, in a few of a million changes.</summary>
internal sealed class ChangeReader
{
    /// <summary>How many tasks may be between two nodes at the same time. If there are more, some moves are not told.</summary>
    private const int MostLeft = 100_000;

    private readonly Dictionary<string, Wire.Node> _nodes = [];

    /// <summary>The places that tasks have left, until their successors have a node.</summary>
    private readonly Dictionary<(string ServiceId, SlotKey Slot), TaskRecord> _left = [];

    /// <summary>Begins with a state whose changes will follow. Some of them may be in it already.</summary>
    public void Begin(IEnumerable<Wire.Node> nodes)
    {
        _nodes.Clear();
        _left.Clear();
        foreach (var node in nodes)
            _nodes[node.Id] = node;
    }

    public IEnumerable<HistoryEntry> Read(IReadOnlyList<Change> changes, DateTimeOffset at)
    {
        foreach (var change in changes)
        {
            if (change is ServiceChange { New.Automation: not null } decided && Decisions.Of(decided.New, decided.Old).ToList() is [_, ..] decisions)
            {
                foreach (var decision in decisions)
                    yield return decision;
                continue;
            }
            var entry = change switch
            {
                TaskChange { Old: { } old, New: { } task } => OfTask(old, task, at),
                ServiceChange service => OfService(service, at),
                NodeChange node => OfNode(node, at),
                ManagerChange manager => OfManager(manager, at),
                NetworkChange network => OfObject("network", network, network.Either.Spec?.Annotations, at),
                SecretChange { Old: { } old, New: { } secret } when Wire.FollowedRepository.Of(secret.Spec?.Annotations) is { } followed => Decisions.Of(followed, Wire.FollowedRepository.Of(old.Spec?.Annotations), at),
                SecretChange secret => OfObject("secret", secret, secret.Either.Spec?.Annotations, at),
                ErrandRecordChange { New: { Id: Docker.RecoveryNote.Job } record } =>
                    Decisions.Of(Docker.RecoveryNote.Parse(record.Content.ToStringUtf8()), at),
                ConfigChange lease when Leases.IsLease((lease.Old ?? lease.New)!.Spec)
                    && Leases.IsLease((lease.New ?? lease.Old)!.Spec) => null,
                ConfigChange config => OfObject("config", config, config.Either.Spec?.Annotations, at),
                ClusterChange { Old: var old, New: var cluster } when old.IsPaused() != cluster.IsPaused() =>
                    new HistoryEntry
                    {
                        At = at,
                        Kind = "swarm",
                        What = cluster.IsPaused() ? "paused" : "resumed",
                        Why =
                        "rebalancing, cron jobs, autoscaling and GitOps"
                    },
                ClusterChange { Old: { } old, New: var cluster } when !Equals(old.Spec, cluster.Spec) => new HistoryEntry { At = at, Kind = "swarm", What = "updated" },
                _ => null,
            };
            if (entry is not null)
                yield return entry;
        }
    }

    private HistoryEntry? OfTask(TaskRecord old, TaskRecord task, DateTimeOffset at)
    {
        if (task.ServiceId.Length == 0
            || task.Spec.ServiceAnnotations.Name.StartsWith(Docker.VolumeLabels.ProbePrefix, StringComparison.Ordinal))
            return null;
        if (old.State != task.State && task.State is Wire.TaskState.Complete or Wire.TaskState.Failed && task.Spec.ServiceAnnotations.HasSchedule())
            return OfRun(task, at);
        if (old.State != task.State && task.State is Wire.TaskState.Failed or Wire.TaskState.Rejected or Wire.TaskState.Orphaned)
            return Entry(task, task.State == Wire.TaskState.Orphaned ? "given up" : "failed", at) with { Node = NameOf(task.NodeId), Why = ReasonOf(task) };
        if (task.NodeId.Length == 0)
            return task.Status.Err.Length > 0 && task.Status.Err != old.Status.Err ? Entry(task, "waits", at) with { Why = task.Status.Err } : null;
        // The tasks of a global service belong to their nodes.
        if (task.Slot == 0)
            return null;
        if (old.DesiredState <= Wire.TaskState.Running && task.DesiredState == Wire.TaskState.Shutdown)
        {
            if (_left.Count >= MostLeft)
                _left.Clear();
            _left[(task.ServiceId, task.SlotKey)] = task;
        }
        return old.NodeId.Length == 0 ? OfArrival(task, at) : null;
    }

    private HistoryEntry OfRun(TaskRecord task, DateTimeOffset at)
    {
        var (isGood, code) = (task.State == Wire.TaskState.Complete, task.Status.ToWire().Container?.ExitCode ?? 0);
        return Entry(task, isGood ? "completed" : "failed", at) with { Node = NameOf(task.NodeId), Run = task.Id, Why = isGood || code > 0 ? $"exit code {code}" : ReasonOf(task) };
    }

    /// <summary>A task got its node. It has moved if its predecessor ran elsewhere, and if this is not because the service was updated.</summary>
    private HistoryEntry? OfArrival(TaskRecord task, DateTimeOffset at)
    {
        if (!_left.Remove((task.ServiceId, task.SlotKey), out var before) || before.NodeId == task.NodeId || !(ReferenceEquals(before.Spec, task.Spec) || before.Spec.SameAs(task.Spec)))
            return null;
        var node = _nodes.GetValueOrDefault(before.NodeId);
        return Entry(task, "moved", at) with
        {
            Node = NameOf(before.NodeId),
            To = NameOf(task.NodeId),
            Why = node is null ? "the node was removed"
                : node.Status?.State == NodeState.Down ? "the node is down"
                : node.Spec?.Availability == Wire.NodeSpec.Types.Availability.Drain ? "the node is drained"
                : before.IsTerminal ? "the task had ended"
                : null,
        };
    }

    private static HistoryEntry? OfService(ServiceChange change, DateTimeOffset at)
    {
        var name = change.Either.Spec?.Annotations?.Name ?? "";
        var entry = new HistoryEntry { At = at, Kind = "service", Name = name, What = "updated", Service = name };
        if (change.New is not { } service)
            return entry with { What = "removed" };
        if (change.Old is not { } old)
            return entry with { What = "created", Why = ServiceDifference.Describe(service.Spec!) };
        if (!Equals(old.Spec, service.Spec))
            return entry with { Why = ServiceDifference.Of(old.Spec!, service.Spec!) };
        if (service.UpdateStatus is not { } update || update.State == old.UpdateStatus?.State)
            return null;
        return entry with
        {
            Kind = HistoryEntry.UpdateOf,
            What = update.State switch
            {
                Wire.UpdateStatus.Types.UpdateState.Updating => "began",
                Wire.UpdateStatus.Types.UpdateState.Paused => "paused",
                Wire.UpdateStatus.Types.UpdateState.Completed => "completed",
                Wire.UpdateStatus.Types.UpdateState.RollbackStarted => "is rolled back",
                Wire.UpdateStatus.Types.UpdateState.RollbackPaused => "paused while it was rolled back",
                _ => "was rolled back",
            },
            Why = update.State is Wire.UpdateStatus.Types.UpdateState.Updating or Wire.UpdateStatus.Types.UpdateState.Completed || update.Message.Length == 0 ? null : update.Message,
        };
    }

    private HistoryEntry? OfNode(NodeChange change, DateTimeOffset at)
    {
        var (old, node) = (change.Old, change.New);
        if (node is null)
            _nodes.Remove(old!.Id);
        else
            _nodes[node.Id] = node;
        var name = HostnameOf(change.Either);
        var entry = new HistoryEntry { At = at, Kind = "node", Name = name, What = "removed", Node = name };
        if (node is null)
            return entry;
        var token = node.Token.Length > 0 ? $"with the token {node.Token}" : node.Certificate is null ? null : "with the worker token";
        if (old is null)
            return entry with { What = "joined", Why = token };
        // Only now does the node have the name by which people look for it.
        if (old.Description is null && node is { Description: not null, Token.Length: > 0 })
            return entry with { What = "ready", Why = $"joined {token}" };
        if (old.Status?.State != node.Status?.State)
            return entry with { What = node.Status?.State.ToString().ToLowerInvariant() ?? "", Why = node.Status is { Message.Length: > 0 } status ? status.Message : null };
        if (old.Spec?.Availability != node.Spec?.Availability)
            return entry with { What = "updated", Why = $"availability {node.Spec?.Availability.ToString().ToLowerInvariant()}" };
        if ((node.Spec?.Annotations).Label(Decision) is { } decision && decision != (old.Spec?.Annotations).Label(Decision))
            return entry with { What = "follows the load", Why = decision };
        return Equals(old.Spec, node.Spec) ? null : entry with { What = "updated" };
    }

    private HistoryEntry? OfManager(ManagerChange change, DateTimeOffset at)
    {
        var (old, manager) = (change.Old, change.New);
        var name = NameOf(change.Either.HostNodeId);
        var entry = new HistoryEntry { At = at, Kind = "manager", Name = name, What = "", Node = name };
        if (old is { IsMember: true } != manager is { IsMember: true })
            return entry with { What = manager is { IsMember: true } ? "joined" : "left" };
        if (manager is not { IsMember: true } || old!.Unreachable == manager.Unreachable)
            return null;
        return entry with { What = manager.Unreachable ? "unreachable" : "reachable" };
    }

    private static HistoryEntry OfObject<T>(string kind, ObjectChange<T> change, Wire.Annotations? annotations, DateTimeOffset at) where T : class =>
        new() { At = at, Kind = kind, Name = annotations?.Name ?? "", What = change.Old is null ? "created" : change.New is null ? "removed" : "updated" };

    private static HistoryEntry Entry(TaskRecord task, string what, DateTimeOffset at)
    {
        var service = task.Spec.ServiceAnnotations.Name;
        return new HistoryEntry { At = at, Kind = "task", Name = task.Slot == 0 ? service : $"{service}.{task.Slot}", What = what, Service = service };
    }

    private static string? ReasonOf(TaskRecord task) => task.Status.Err.Length > 0 ? task.Status.Err : task.Status.Message.Length > 0 ? task.Status.Message : null;

    private string NameOf(string nodeId) => _nodes.TryGetValue(nodeId, out var node) ? HostnameOf(node) : nodeId;

    private static string HostnameOf(Wire.Node node) => node.Description is { Hostname.Length: > 0 } description ? description.Hostname : node.Id;
}
