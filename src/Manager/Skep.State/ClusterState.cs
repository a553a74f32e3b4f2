using Google.Protobuf.Collections;

namespace Skep.State;

/// <summary>
/// Everything the cluster has agreed on, in memory. Only mutations change it, and the same mutations in the same order give equal states on every manager. It does
/// no I/O and knows no clock. It is not thread-safe (see <see cref="StateStore"/>).
/// </summary>
/// <remarks>Objects are frozen once they are in the state. To change an object, clone it and replace it.</remarks>
public sealed class ClusterState
{
    /// <summary>The newest format of batches that this program understands.</summary>
    public static readonly uint Format = Formats.NewestOfChanges();

    private readonly IObjectTable[] _tables;
    private readonly SharedTexts _texts = new();
    private TaskStatusRecord? _allocatedStatus; // shared by all tasks that the present batch allocates

    // A snapshot stores the tables in this order.
    public ClusterState() =>
        _tables = [Managers, Nodes, Sessions, Services, Networks, Secrets, Configs, ErrandRecords, Namespaces, Tokens, Replicas];

    /// <summary>The number of the last batch; 0 if there was none. The API shows it as Version.Index of the objects that the batch changed.</summary>
    public ulong Version { get; private set; }

    /// <summary>The time at which the last batch was made, by the clock of the leader that made it.</summary>
    public DateTimeOffset Time { get; private set; } = DateTimeOffset.UnixEpoch;

    /// <summary>True for what one namespace sees of the cluster.</summary>
    public bool IsPart { get; internal init; }

    /// <summary>For a part: what it may know of its volumes' backups, whose secrets and scheduler are outside it.</summary>
    public Namespaces.NamespaceBackups? BackupsOfPart { get; internal init; }

    /// <summary>The one cluster object; null before swarm init.</summary>
    public Wire.Cluster? Cluster { get; private set; }

    public ObjectTable<Manager> Managers { get; } = new(manager => manager.Id, (old, now) => new ManagerChange(old, now),
        m => m.PutManager?.Manager, m => m.RemoveManager?.Id, r => r.Manager, manager => new() { Manager = manager });

    public NodeTable Nodes { get; } = new();

    /// <summary>By node id: the last session that the node registered, and the manager that holds it. A node that never registered has none.</summary>
    /// <remarks>Sessions are not part of the node object, so that they do not disturb an update of the node by its version. A session is removed with its node.</remarks>
    public ObjectTable<HeldSession> Sessions { get; } = new(session => session.NodeId, (old, now) => new SessionChange(old, now),
        m => m.SetNodeSession, _ => null, r => r.Session, session => new() { Session = session });

    /// <summary>The IDs of the nodes that had a session, and are in state UNKNOWN.</summary>
    public IEnumerable<string> ReconnectingNodes => Nodes.Unknown.Where(Sessions.ContainsKey);

    public ServiceTable Services { get; } = new();

    public ObjectTable<Wire.Network> Networks { get; } = new(network => network.Id, (old, now) => new NetworkChange(old, now),
        m => m.PutNetwork?.Network, m => m.RemoveNetwork?.Id, r => r.Network, network => new() { Network = network });

    public ObjectTable<Wire.Secret> Secrets { get; } = new(secret => secret.Id, (old, now) => new SecretChange(old, now),
        m => m.PutSecret?.Secret, m => m.RemoveSecret?.Id, r => r.Secret, secret => new() { Secret = secret });

    public ConfigTable Configs { get; } = new();

    /// <summary>By the name of the errand.</summary>
    public ObjectTable<ErrandRecord> ErrandRecords { get; } = new(record => record.Id, (old, now) => new ErrandRecordChange(old, now),
        m => m.PutErrandRecord?.Record, m => m.RemoveErrandRecord?.Id, r => r.ErrandRecord, record => new() { ErrandRecord = record });

    /// <summary>By name.</summary>
    public ObjectTable<Wire.ClusterNamespace> Namespaces { get; } = new(space => space.Id, (old, now) => new NamespaceChange(old, now),
        m => m.PutNamespace?.Namespace, m => m.RemoveNamespace?.Id, r => r.Namespace, space => new() { Namespace = space });

    /// <summary>The join tokens with limits, by name.</summary>
    public ObjectTable<Wire.NodeToken> Tokens { get; } = new(token => token.Id, (old, now) => new TokenChange(old, now),
        m => m.PutToken, m => m.RemoveToken?.Id, r => r.Token, token => new() { Token = token });

    public ReplicaTable Replicas { get; } = new();

    public TaskTable Tasks { get; private init; } = new();

    /// <summary>The newest format of batches that every member understands. A leader may write no newer one while managers of two versions are in the group.</summary>
    public uint SharedFormat => Managers.Values.Where(manager => manager.IsMember).Select(manager => manager.KnownFormat).Append(Format).Min();

    /// <summary>The <see cref="Wire.Node.Owner"/> of the nodes that a namespace uses: itself, or "" if it shares the common ones. Nodes of one owner have one routing mesh.</summary>
    public string NodeOwnerFor(string space) => space.Length == 0 || Namespaces.GetValueOrDefault(space) is { Spec.OwnNodes: false } ? "" : space;

    /// <summary>The owner of the nodes on which a service's tasks run; null if they run on all that this state has.</summary>
    public string? NodeOwnerFor(Wire.Annotations service) => IsPart ? null
        : service.Namespace is { Length: > 0 } space ? NodeOwnerFor(space) : service.Labels.GetValueOrDefault(Wire.FullName.EverywhereLabel) == "true" ? null : "";

    /// <summary>Whether a node is one of those that a service's namespace uses.</summary>
    public bool IsNodeFor(Wire.Annotations service, Wire.Node node) => (NodeOwnerFor(service) ?? node.Owner) == node.Owner;

    /// <summary>Finds a service by its name. Names are compared without case, as in stock Docker.</summary>
    public Wire.Service? ServiceByName(string name) => Services.ByName(name);

    /// <summary>The spec that new tasks of a service get; null for an unknown service. A task whose Spec is another object is outdated.</summary>
    public TaskSpecRecord? TaskSpecOf(string serviceId) => Services.TaskSpecOf(serviceId);

    /// <summary>Applies a whole batch and returns what changed, in order.</summary>
    /// <exception cref="StateFormatException">The batch is of a newer format.</exception>
    /// <exception cref="StateDivergedException">A mutation does not fit this state; nothing after it was applied.</exception>
    public List<Change> Apply(Batch batch)
    {
        if (batch.Format > Format)
            throw new StateFormatException("log entry", batch.Format, Format);
        Begin(SwarmTime.FromLog(batch.Time));
        var changes = new List<Change>(batch.Mutations.Count);
        foreach (var mutation in batch.Mutations)
            Apply(mutation, changes);
        return changes;
    }

    /// <summary>Takes over what a batch did to a copy of this state. The two states then share the changed objects, which are frozen.</summary>
    /// <exception cref="ArgumentException">The changes were made in a state of another version.</exception>
    /// <param name="onChange">Called after each change.</param>
    public void TakeOver(BatchChanges made, Action<Change>? onChange = null)
    {
        if (made.Version != Version + 1)
            throw new ArgumentException($"changes up to version {made.Version} do not follow version {Version}", nameof(made));
        Begin(made.Time);
        foreach (var change in made.Changes)
        {
            Put(change);
            onChange?.Invoke(change);
        }
    }

    /// <summary>Starts a batch. The mutations that follow belong to it and carry its version and time.</summary>
    public void Begin(DateTimeOffset time)
    {
        Version++;
        Time = time;
        _allocatedStatus = null;
    }

    /// <summary>Applies one mutation of the present batch and appends its changes.</summary>
    public void Apply(Mutation mutation, List<Change> changes)
    {
        switch (mutation.KindCase)
        {
            case Mutation.KindOneofCase.PutCluster: PutCluster(mutation, changes); break;
            case Mutation.KindOneofCase.SetNodeStatus: SetNodeStatus(mutation.SetNodeStatus, changes); break;
            case Mutation.KindOneofCase.SetNodeAttachments: SetNodeAttachments(mutation.SetNodeAttachments, changes); break;
            case Mutation.KindOneofCase.CreateTasks: CreateTasks(mutation.CreateTasks, changes); break;
            case Mutation.KindOneofCase.CreateAttachment: CreateAttachment(mutation.CreateAttachment, changes); break;
            case Mutation.KindOneofCase.AllocateTask: AllocateTask(mutation.AllocateTask, changes); break;
            case Mutation.KindOneofCase.AssignTask: AssignTask(mutation.AssignTask, changes); break;
            case Mutation.KindOneofCase.AssignTasks: AssignTasks(mutation.AssignTasks, changes); break;
            case Mutation.KindOneofCase.SetTaskDesiredState: SetTaskDesiredState(mutation.SetTaskDesiredState, changes); break;
            case Mutation.KindOneofCase.SetTaskStatus: SetTaskStatus(mutation.SetTaskStatus, changes); break;
            case Mutation.KindOneofCase.RemoveTasks: RemoveTasks(mutation.RemoveTasks, changes); break;
            default: PutObject(mutation, changes); break;
        }
    }

    /// <summary>Creates a second state that shares the frozen objects. This takes milliseconds for 100,000 tasks.</summary>
    public ClusterState Clone()
    {
        var copy = new ClusterState { Version = Version, Time = Time, IsPart = IsPart, BackupsOfPart = BackupsOfPart, Cluster = Cluster, Tasks = Tasks.Clone() };
        foreach (var record in Records)
            copy.TryRestore(record);
        foreach (var service in Services.Keys)
            copy.Services.Restore(TaskSpecOf(service)!);
        return copy;
    }

    /// <summary>All objects except the tasks, as a snapshot stores them.</summary>
    internal IEnumerable<SnapshotRecord> Records =>
        (Cluster is { } cluster ? [new SnapshotRecord { Cluster = cluster }] : Enumerable.Empty<SnapshotRecord>()).Concat(_tables.SelectMany(table => table.Records));

    /// <summary>Sets the version and time of a state that is read from a snapshot. Its objects keep their own versions and times.</summary>
    internal void Restore(ulong version, DateTimeOffset time) => (Version, Time) = (version, time);

    /// <summary>Adds an object from a snapshot. Returns false if its kind is unknown.</summary>
    internal bool TryRestore(SnapshotRecord record)
    {
        Cluster = record.Cluster ?? Cluster;
        return record.Cluster is not null || Array.Exists(_tables, table => table.TryRestore(record));
    }

    internal void Restore(TaskRecord task) => Tasks.Put(null, task);

    /// <summary>Returns the id string of the node object, if the node exists. Otherwise each of a million tasks would hold a string of its own.</summary>
    internal string OwnId(string nodeId) => Nodes.TryGetValue(nodeId, out var node) ? node.Id : nodeId;

    /// <summary>Returns the service's endpoint object if it is equal, so that all tasks of the service share it.</summary>
    internal Wire.Endpoint? OwnEndpoint(string serviceId, Wire.Endpoint? endpoint) =>
        Services.TryGetValue(serviceId, out var service) && Equals(service.Endpoint, endpoint) ? service.Endpoint : endpoint;

    /// <summary>Trims the attachments to the smallest size, because a task keeps them for its whole life.</summary>
    internal IReadOnlyList<Attachment> OwnAttachments(RepeatedField<Attachment> attachments)
    {
        if (attachments.Count == 0)
            return [];
        foreach (var attachment in attachments)
        {
            attachment.NetworkId = Networks.TryGetValue(attachment.NetworkId, out var network) ? network.Id : attachment.NetworkId;
            attachment.Addresses.Capacity = attachment.Addresses.Count;
        }
        return [.. attachments];
    }

    internal TaskStatusRecord NewStatus(Wire.TaskStatus status) => new(status, _texts);

    /// <summary>The version and times of an object that the present batch changes.</summary>
    /// <param name="isSaved">See <see cref="Mutation.Saved"/>.</param>
    internal Wire.Meta NextMeta(Wire.IVersioned? old, Wire.IVersioned now, bool isSaved = false) => new()
    {
        Version = new Wire.Version { Index = Version },
        CreatedAt = old?.Meta.CreatedAt ?? SwarmTime.ToWire(Time),
        UpdatedAt = SwarmTime.ToWire(Time),
        SavedAt = now.Saved is not { } saved ? 0 : old is null || isSaved || !saved.Equals(old.Saved) ? Version : old.Meta.SavedAt != 0 ? old.Meta.SavedAt : old.Meta.Version.Index,
    };

    private void PutCluster(Mutation mutation, List<Change> changes)
    {
        var cluster = mutation.PutCluster.Cluster;
        cluster.Meta = NextMeta(Cluster, cluster, mutation.Saved);
        Put(new ClusterChange(Cluster, cluster), changes);
    }

    /// <summary>Puts or removes an object of one of the tables.</summary>
    private void PutObject(Mutation mutation, List<Change> changes)
    {
        if (mutation.SetNodeSession is { } session)
            Nodes.Get(session.NodeId);
        if (mutation.RemoveNode is { } removed && Sessions.TryGetValue(removed.Id, out var ended))
            Put(new SessionChange(ended, null), changes);
        if (!Array.Exists(_tables, table => table.TryApply(mutation, this, changes)))
            throw new StateDivergedException("a mutation of a kind that this version of skepd does not know");
    }

    private void SetNodeStatus(SetNodeStatus set, List<Change> changes)
    {
        var old = Nodes.Get(set.NodeId);
        var node = old.ShallowCopy();
        node.Meta = NextMeta(old, node);
        node.Status = new Wire.NodeStatus
        {
            State = set.State,
            Message = set.Message,
            Addr = set.Addr.Length > 0 ? set.Addr : old.Status?.Addr ?? "",
        };
        Put(new NodeChange(old, node), changes);
    }

    private void SetNodeAttachments(SetNodeAttachments set, List<Change> changes)
    {
        var old = Nodes.Get(set.NodeId);
        var node = old.Clone();
        node.Meta = NextMeta(old, node);
        node.Attachments.Clear();
        foreach (var attachment in set.Attachments)
            node.Attachments.Add(new Wire.NetworkAttachment { Network = Networks.Get(attachment.NetworkId), Addresses = { attachment.Addresses } });
#pragma warning disable CS0612 // Deprecated on the wire. Engines older than 18.09 know only this attachment, which is the ingress network's.
        node.Attachment = node.Attachments.FirstOrDefault(a => a.Network.Spec.Ingress);
#pragma warning restore CS0612
        Put(new NodeChange(old, node), changes);
    }

    private void CreateTasks(CreateTasks create, List<Change> changes)
    {
        var spec = Services.TaskSpecOf(create.ServiceId) ?? throw new StateDivergedException($"a mutation names the unknown service {create.ServiceId}");
        var status = CreatedStatus();
        foreach (var task in create.Tasks)
        {
            if (Tasks.Find(task.Id) is not null)
                throw new StateDivergedException($"task {task.Id} is created twice");
            Put(new TaskChange(null, new TaskRecord
            {
                Id = task.Id,
                Spec = spec,
                Slot = task.Slot,
                NodeId = OwnId(task.NodeId),
                DesiredState = task.DesiredState,
                Restarts = task.Restarts,
                Status = status,
                Version = Version,
                CreatedAt = Time,
                UpdatedAt = Time,
            }), changes);
        }
    }

    private void CreateAttachment(CreateAttachment create, List<Change> changes) => Put(new TaskChange(null, new TaskRecord
    {
        Id = create.Id,
        Spec = new TaskSpecRecord("", Version, new(), create.Spec),
        NodeId = OwnId(create.NodeId),
        DesiredState = Wire.TaskState.Running,
        Status = CreatedStatus(),
        Version = Version,
        CreatedAt = Time,
        UpdatedAt = Time,
    }), changes);

    private TaskStatusRecord CreatedStatus() => StatusNow(Wire.TaskState.New, "created");

    private TaskStatusRecord StatusNow(Wire.TaskState reached, string message) =>
        new(new Wire.TaskStatus { State = reached, Message = message, Timestamp = SwarmTime.ToWire(Time) });

    private void AllocateTask(AllocateTask allocate, List<Change> changes)
    {
        var task = GetTask(allocate.TaskId, out var at);
        Replace(at, task, task with
        {
            Attachments = OwnAttachments(allocate.Attachments),
            Endpoint = Services.GetValueOrDefault(task.ServiceId)?.Endpoint,
            Status = _allocatedStatus ??= StatusNow(Wire.TaskState.Pending, "pending task scheduling"),
            Version = Version,
            UpdatedAt = Time,
        }, changes);
    }

    private void AssignTask(AssignTask assign, List<Change> changes)
    {
        var task = GetTask(assign.TaskId, out var at);
        var message = task.NodeId.Length > 0 ? "scheduler confirmed task can run on preassigned node" : "scheduler assigned task to node";
        Assign(task, at, OwnId(assign.NodeId), [.. assign.GenericResources], StatusNow(Wire.TaskState.Assigned, message), changes);
    }

    private void AssignTasks(AssignTasks assign, List<Change> changes)
    {
        if (assign.TaskIds.Count != assign.Nodes.Count)
            throw new StateDivergedException($"a mutation assigns {assign.TaskIds.Count} tasks to {assign.Nodes.Count} nodes");
        string[] nodeIds = [.. assign.NodeIds.Select(OwnId)];
        var status = StatusNow(Wire.TaskState.Assigned, "scheduler assigned task to node");
        changes.EnsureCapacity(changes.Count + assign.TaskIds.Count);
        for (var i = 0; i < assign.TaskIds.Count; i++)
        {
            if (assign.Nodes[i] >= nodeIds.Length)
                throw new StateDivergedException($"a mutation assigns task {assign.TaskIds[i]} to a node that it does not name");
            Assign(GetTask(assign.TaskIds[i], out var at), at, nodeIds[assign.Nodes[i]], [], status, changes);
        }
    }

    private void Assign(TaskRecord task, int at, string nodeId, IReadOnlyList<Wire.GenericResource> genericResources, TaskStatusRecord status, List<Change> changes)
    {
        var assigned = task with { NodeId = nodeId, GenericResources = genericResources, Status = status, Version = Version, UpdatedAt = Time };
        Replace(at, task, assigned, changes);
    }

    /// <summary>Unlike Put, it does not look the task up again.</summary>
    private void Replace(int at, TaskRecord old, TaskRecord task, List<Change> changes)
    {
        Tasks.Replace(at, old, task);
        changes.Add(new TaskChange(old, task) { Place = at });
    }

    private void SetTaskDesiredState(SetTaskDesiredState set, List<Change> changes)
    {
        var task = GetTask(set.TaskId, out var at);
        Replace(at, task, task with { DesiredState = set.DesiredState, Version = Version, UpdatedAt = Time }, changes);
    }

    private void SetTaskStatus(SetTaskStatus set, List<Change> changes)
    {
        var task = GetTask(set.TaskId, out var at);
        Replace(at, task, task with { Status = NewStatus(set.Status), Version = Version, UpdatedAt = Time }, changes);
    }

    private void RemoveTasks(RemoveTasks remove, List<Change> changes)
    {
        foreach (var id in remove.TaskIds)
            Put(new TaskChange(GetTask(id), null), changes);
    }

    /// <summary>Every change of the state is made here or in <see cref="Replace"/>.</summary>
    private void Put(Change change)
    {
        switch (change)
        {
            case TaskChange { New: { } task } changed: Tasks.Put(changed.Old, task, changed.Place); break;
            case TaskChange { Old: { } task }: Tasks.Remove(task); break;
            case ClusterChange cluster: Cluster = cluster.New; break;
            default:
                if (!Array.Exists(_tables, table => table.TryTakeOver(change)))
                    throw new ArgumentException(change.GetType().Name, nameof(change));
                break;
        }
    }

    private void Put(Change change, List<Change> changes)
    {
        Put(change);
        changes.Add(change);
    }

    private TaskRecord GetTask(string id) => GetTask(id, out _);

    private TaskRecord GetTask(string id, out int at) =>
        Tasks.Find(id, out at) ?? throw new StateDivergedException($"a mutation names the unknown task {id}");
}
