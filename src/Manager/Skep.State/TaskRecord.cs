using Google.Protobuf;

namespace Skep.State;

/// <summary>A task as the cluster knows it. It is immutable and small, and shares its spec with all tasks of the same service version.</summary>
/// <remarks>This is not the wire's message, which is too large: a cluster has up to a million tasks.</remarks>
public sealed record TaskRecord
{
    // Times are stored as in the log, which takes half the memory of a DateTimeOffset.
    private readonly long _createdAt;
    private readonly long _updatedAt;

    public required string Id { get; init; }

    /// <summary>What to run. Never null. Tasks share it.</summary>
    public required TaskSpecRecord Spec { get; init; }

    /// <summary>The id of the task's service; empty for a network attachment made by <c>docker run --network</c>.</summary>
    public string ServiceId => Spec.ServiceId;

    /// <summary>From 1 in a replicated service; 0 in a global one.</summary>
    public ulong Slot { get; init; }

    /// <summary>The id of the task's node; empty until the task is assigned. A task of a global service is created for its node.</summary>
    public string NodeId { get; init; } = "";

    public required Wire.TaskState DesiredState { get; init; }

    /// <summary>The latest observed status.</summary>
    public required TaskStatusRecord Status { get; init; }

    public IReadOnlyList<Attachment> Attachments { get; init; } = [];

    /// <summary>The service's endpoint when the task was allocated; null before. Frozen.</summary>
    public Wire.Endpoint? Endpoint { get; init; }

    public IReadOnlyList<Wire.GenericResource> GenericResources { get; init; } = [];

    /// <summary>How often its slot was restarted; null when its restart policy has no limit, or when a manager of an earlier build has created it. Frozen.</summary>
    public Restarts? Restarts { get; init; }

    /// <summary>The state version in which the task last changed. The API shows it as Version.Index.</summary>
    public ulong Version { get; init; }

    public DateTimeOffset CreatedAt
    {
        get => SwarmTime.FromLog(_createdAt);
        init => _createdAt = SwarmTime.ToLog(value);
    }

    public DateTimeOffset UpdatedAt
    {
        get => SwarmTime.FromLog(_updatedAt);
        init => _updatedAt = SwarmTime.ToLog(value);
    }

    /// <summary>The task's place in its service: a slot of a replicated service, a node of a global one.</summary>
    public SlotKey SlotKey => Slot != 0 ? new SlotKey(Slot, "") : new SlotKey(0, NodeId);

    public Wire.TaskState State => Status.State;

    public bool IsAttachment => Spec.Spec.RuntimeCase == Wire.TaskSpec.RuntimeOneofCase.Attachment;

    /// <summary>True if the task is meant to run, or as a job's task to complete.</summary>
    public bool IsWanted => DesiredState <= Wire.TaskState.Complete;

    /// <summary>True for a job's task that has completed. Nothing more is wanted of it.</summary>
    public bool IsDone => DesiredState == Wire.TaskState.Complete && Status.State == Wire.TaskState.Complete;

    /// <summary>The slot as clients and engines see it. As in stock Docker, they count the slots of jobs from 0.</summary>
    public ulong ShownSlot => Spec.JobIteration is not null && Slot > 0 ? Slot - 1 : Slot;

    /// <summary>True if the observed state is final: the task does not run and never will again.</summary>
    public bool IsTerminal => Status.State > Wire.TaskState.Running;

    /// <summary>True if the task runs as desired or is on its way there, and counts no restarts.</summary>
    /// <remarks>Most tasks are steady, and need no orchestration while their nodes and services are in order.</remarks>
    public bool IsSteady => DesiredState == Wire.TaskState.Running && !IsTerminal && Restarts is not { Total: > 0 };

    /// <summary>True if the task has ended and is only kept for users to see. Restart limits may count ended tasks.</summary>
    public bool IsHistory =>
        IsTerminal && (DesiredState == Wire.TaskState.Shutdown || IsDone)
        && ServiceId.Length > 0 && Spec.Spec.Restart is not { MaxAttempts: > 0 };

    /// <summary>Docker's name of the task: web.1.ID, or web.NODE.ID in a global service.</summary>
    public string Name => NameIn(Spec.ServiceAnnotations.Name);

    /// <summary>Its name where its service has this one.</summary>
    public string NameIn(string service) => ServiceId.Length == 0 ? Id : $"{service}.{(ShownSlot != 0 ? ShownSlot.ToString(System.Globalization.CultureInfo.InvariantCulture) : NodeId)}.{Id}";
}

/// <summary>A place in a service: its slot (replicated) or its node (global).</summary>
public readonly record struct SlotKey(ulong Slot, string NodeId);

/// <summary>The task spec of one version of one service. Its encoded form is made once and copied into every task message.</summary>
/// <param name="jobIteration">How often the service's job was started again before; null if the service is no job.</param>
public sealed class TaskSpecRecord(string serviceId, ulong version, Wire.Annotations serviceAnnotations, Wire.TaskSpec spec, ulong? jobIteration = null)
{
    private ByteString? _encoded;

    public string ServiceId { get; } = serviceId;

    /// <summary>The service's spec_version from which this spec was made.</summary>
    public ulong Version { get; } = version;

    /// <summary>Frozen.</summary>
    public Wire.Annotations ServiceAnnotations { get; } = serviceAnnotations;

    /// <summary>Frozen.</summary>
    public Wire.TaskSpec Spec { get; } = spec;

    public ulong? JobIteration { get; } = jobIteration;

    /// <summary>The desired state of a task that may do its work.</summary>
    public Wire.TaskState Goal => JobIteration is null ? Wire.TaskState.Running : Wire.TaskState.Complete;

    /// <summary>The wire form of <see cref="Spec"/>. It is made on first use. Two threads may both make it, which is harmless.</summary>
    public ByteString Encoded => _encoded ??= Spec.ToByteString();

    /// <summary>True if the tasks of both specs would be the same.</summary>
    public bool SameAs(TaskSpecRecord other) => JobIteration == other.JobIteration && Spec.Equals(other.Spec) && ServiceAnnotations.Equals(other.ServiceAnnotations);
}
