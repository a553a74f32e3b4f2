using System.Globalization;
using Skep.Dispatch.Outgoing;
using Skep.Leader.Replicas;
using Action = Skep.Wire.AssignmentChange.Types.AssignmentAction;

namespace Skep.Dispatch.Assignments;

/// <summary>Knows what one node was told, so that it is told only what is new. One stream uses it. Its methods need the store's lock, since they read the state.</summary>
internal sealed class AssignmentSet(TaskMessages messages, string nodeId, UrgentTasks urgent)
{
    private readonly Dictionary<string, ToldTask> _told = [];
    private readonly Dictionary<string, HashSet<string>> _secretUsers = [];
    private readonly Dictionary<string, HashSet<string>> _configUsers = [];
    private ToldTask? _lastTold;
    private long _sent;
    private bool _isTrusted; // a node never loses its trust

    /// <summary>Returns everything that the node must have. The node removes what is not in it.</summary>
    public List<OutgoingChange> Everything(ClusterState state)
    {
        var changes = new List<OutgoingChange>();
        foreach (var task in state.Tasks.OnNode(nodeId))
            Update(state, task, changes);
        return changes;
    }

    /// <summary>Adds what the node must be told about a task that has changed.</summary>
    public void Add(ClusterState state, string taskId, List<OutgoingChange> changes)
    {
        if (state.Tasks.Find(taskId) is { } task && task.NodeId == nodeId)
            Update(state, task, changes);
        else if (_told.Remove(taskId, out var gone))
            Remove(taskId, gone.Spec, changes);
    }

    /// <summary>Makes the stream's next message. Each message names the one before it, and a node that misses one opens a new session.</summary>
    public OutgoingAssignments NextMessage(Wire.AssignmentsMessage.Types.Type type, IReadOnlyCollection<OutgoingChange> changes)
    {
        var message = new OutgoingAssignments { Type = type, AppliesTo = NameOf(_sent), ResultsIn = NameOf(_sent + 1) };
        message.Changes.AddRange(changes);
        _sent++;
        return message;
    }

    private void Update(ClusterState state, TaskRecord task, List<OutgoingChange> changes)
    {
        // A node is told of a task only when the task is assigned to it.
        if (task.State < Wire.TaskState.Assigned)
            return;
        _isTrusted = _isTrusted || state.Trusts(nodeId);
        if (!_isTrusted && (state.Nodes.GetValueOrDefault(nodeId)?.IsPending() != false || !UntrustedTasks.Allow(state, task)))
            return;
        if (task.IsTerminal)
            urgent.Remove(task.Id);
        var told = _told.GetValueOrDefault(task.Id);
        if (_lastTold is null || !_lastTold.Is(task))
            _lastTold = ToldTask.Of(task);
        _told[task.Id] = _lastTold;
        if (told is not null && told.Suffices(task))
        {
            // Ended tasks no longer need their secrets.
            if (task.IsTerminal && !told.IsTerminal)
                ReleaseDependencies(task.Id, task.Spec, changes);
            return;
        }
        if (told is null && !task.IsTerminal)
            AddDependencies(state, task, changes);
        urgent.Told(state, task);
        var change = Change(new OutgoingAssignment { Task = messages.Make(state, task, _isTrusted) }, Action.Update);
        changes.Add(change);
        if (task.State == Wire.TaskState.Assigned && (IsRewrittenByEngine(task.Spec) || ReplicaTasks.HasData(state, task.Spec.Spec)))
            changes.Add(change);
    }

    /// <summary>
    /// An engine expands templates and volume options in its copy of a new task, so the same task later looks changed. After a
    /// reconnection it would stop waiting for the health check, and report the task as running. Listing the task twice in its first
    /// message replaces that copy before any work begins.
    /// </summary>
    private static bool IsRewrittenByEngine(TaskSpecRecord spec) =>
        spec.Encoded.Span.IndexOf("{{"u8) >= 0 || spec.Spec.Container?.Mounts.Any(mount => mount.VolumeOptions is not null) == true;

    private void Remove(string taskId, TaskSpecRecord spec, List<OutgoingChange> changes)
    {
        urgent.Remove(taskId);
        changes.Add(Change(new OutgoingAssignment { Task = new OutgoingTask { Id = taskId } }, Action.Remove));
        ReleaseDependencies(taskId, spec, changes);
    }

    private void AddDependencies(ClusterState state, TaskRecord task, List<OutgoingChange> changes)
    {
        if (task.Spec.Spec.Container is not { } container)
            return;
        foreach (var reference in container.Secrets)
        {
            if (Use(_secretUsers, reference.SecretId, task.Id) && state.Secrets.TryGetValue(reference.SecretId, out var secret))
                changes.Add(Change(new OutgoingAssignment { Secret = secret }, Action.Update));
        }
        foreach (var reference in container.Configs)
        {
            if (Use(_configUsers, reference.ConfigId, task.Id) && state.Configs.TryGetValue(reference.ConfigId, out var config))
                changes.Add(Change(new OutgoingAssignment { Config = config }, Action.Update));
        }
    }

    private void ReleaseDependencies(string taskId, TaskSpecRecord spec, List<OutgoingChange> changes)
    {
        if (spec.Spec.Container is not { } container)
            return;
        foreach (var reference in container.Secrets)
        {
            if (Release(_secretUsers, reference.SecretId, taskId))
                changes.Add(Change(new OutgoingAssignment { Secret = new Wire.Secret { Id = reference.SecretId } }, Action.Remove));
        }
        foreach (var reference in container.Configs)
        {
            if (Release(_configUsers, reference.ConfigId, taskId))
                changes.Add(Change(new OutgoingAssignment { Config = new Wire.Config { Id = reference.ConfigId } }, Action.Remove));
        }
    }

    // Returns true for the first task that uses it.
    private static bool Use(Dictionary<string, HashSet<string>> users, string id, string taskId)
    {
        if (users.TryGetValue(id, out var tasks))
        {
            tasks.Add(taskId);
            return false;
        }
        users[id] = [taskId];
        return true;
    }

    // Returns true for the last task that uses it.
    private static bool Release(Dictionary<string, HashSet<string>> users, string id, string taskId)
    {
        if (!users.TryGetValue(id, out var tasks) || !tasks.Remove(taskId) || tasks.Count > 0)
            return false;
        users.Remove(id);
        return true;
    }

    private static string NameOf(long message) => message == 0 ? "" : message.ToString(CultureInfo.InvariantCulture);

    private static OutgoingChange Change(OutgoingAssignment assignment, Action action) => new() { Assignment = assignment, Action = action };
}

/// <summary>The part of a task that its node is told and that can change. All tasks of a service that have no addresses share one object.</summary>
internal sealed record ToldTask(TaskSpecRecord Spec, IReadOnlyList<Attachment> Attachments, Wire.Endpoint? Endpoint, Wire.TaskState DesiredState, bool IsTerminal)
{
    public static ToldTask Of(TaskRecord task) => new(task.Spec, task.Attachments, task.Endpoint, task.DesiredState, task.IsTerminal);

    /// <summary>Whether this is what the node would be told of the task.</summary>
    public bool Is(TaskRecord task) => IsTerminal == task.IsTerminal && SaysTheSame(task);

    /// <summary>Whether the node need not be told: only the observed state has changed, and the node itself reported that.</summary>
    public bool Suffices(TaskRecord task) => task.State > Wire.TaskState.Assigned && SaysTheSame(task);

    /// <summary>Whether a change does not matter to the task's node. Most changes do not: they are statuses that the node reported.</summary>
    public static bool IsOfNoInterest(TaskRecord old, TaskRecord now) =>
        old.NodeId == now.NodeId && !now.IsTerminal && now.State > Wire.TaskState.Assigned
        && SaysTheSame(now, old.Spec, old.Attachments, old.Endpoint, old.DesiredState);

    private bool SaysTheSame(TaskRecord task) => SaysTheSame(task, Spec, Attachments, Endpoint, DesiredState);

    private static bool SaysTheSame(TaskRecord task, TaskSpecRecord spec, IReadOnlyList<Attachment> attachments, Wire.Endpoint? endpoint, Wire.TaskState desiredState) =>
        desiredState == task.DesiredState
        && ReferenceEquals(spec, task.Spec)
        && ReferenceEquals(attachments, task.Attachments)
        && ReferenceEquals(endpoint, task.Endpoint);
}
