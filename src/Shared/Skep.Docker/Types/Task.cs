using Google.Protobuf.WellKnownTypes;

namespace Skep.Docker.Types;

public sealed class Task : StoredObject
{
    [OmitEmpty]
    public string Name { get; set; } = "";

    public Dictionary<string, string>? Labels { get; set; }
    public TaskSpec Spec { get; set; } = new();

    [OmitEmpty]
    public string ServiceID { get; set; } = "";

    [OmitEmpty]
    public long Slot { get; set; }

    [OmitEmpty]
    public string NodeID { get; set; } = "";

    public TaskStatus Status { get; set; } = new();

    [OmitEmpty]
    public TaskState DesiredState { get; set; }

    [OmitEmpty]
    public List<NetworkAttachment>? NetworksAttachments { get; set; }

    [OmitEmpty]
    public List<GenericResource>? GenericResources { get; set; }

    [OmitEmpty]
    public ObjectVersion? JobIteration { get; set; }

    public List<VolumeAttachment>? Volumes { get; set; }

    public bool HasEnded() => Status.State >= TaskState.Complete;

    public bool HasFailed() => Status.State is TaskState.Failed or TaskState.Rejected;

    /// <summary>Whether its container runs, or has run.</summary>
    public bool HasStarted() =>
        Status.State is TaskState.Starting or TaskState.Running or TaskState.Complete or TaskState.Failed
        || Status.ContainerStatus?.ContainerID is { Length: > 0 };

    /// <summary>
    /// Whether it has ended after it was running, and so had passed any health check. A failure leaves the message of
    /// the last state that the engine had reached.
    /// </summary>
    public bool WasUp() => Status is { State: TaskState.Complete } or { State: TaskState.Failed, Message: "started" };

    /// <summary>Whether the managers want it to run now.</summary>
    public bool IsWanted() => DesiredState is TaskState.Ready or TaskState.Running or TaskState.Complete;

    public bool IsRunning() => IsWanted() && Status.State == TaskState.Running;
}

public sealed class TaskSpec
{
    [OmitEmpty]
    public ContainerSpec? ContainerSpec { get; set; }

    [OmitEmpty]
    public NetworkAttachmentSpec? NetworkAttachmentSpec { get; set; }

    [OmitEmpty]
    public ResourceRequirements? Resources { get; set; }

    [OmitEmpty]
    public RestartPolicy? RestartPolicy { get; set; }

    [OmitEmpty]
    public Placement? Placement { get; set; }

    [OmitEmpty]
    public List<NetworkAttachmentConfig>? Networks { get; set; }

    [OmitEmpty]
    public Driver? LogDriver { get; set; }

    public ulong ForceUpdate { get; set; }

    [OmitEmpty]
    public string Runtime { get; set; } = "";
}

public sealed class NetworkAttachmentSpec
{
    public string ContainerID { get; set; } = "";
}

[OmitEmpty]
public sealed class ResourceRequirements
{
    public Limit? Limits { get; set; }
    public Resources? Reservations { get; set; }

    [GoPointer]
    public long? SwapBytes { get; set; }

    [GoPointer]
    public long? MemorySwappiness { get; set; }
}

[OmitEmpty]
public sealed class Limit
{
    public long NanoCPUs { get; set; }
    public long MemoryBytes { get; set; }
    public long Pids { get; set; }
}

public sealed class RestartPolicy
{
    [OmitEmpty]
    public string Condition { get; set; } = "";

    /// <summary>Nanoseconds.</summary>
    [GoPointer]
    public long? Delay { get; set; }

    [GoPointer]
    public ulong? MaxAttempts { get; set; }

    /// <summary>Nanoseconds.</summary>
    [GoPointer]
    public long? Window { get; set; }
}

[OmitEmpty]
public sealed class Placement
{
    public List<string>? Constraints { get; set; }
    public List<PlacementPreference>? Preferences { get; set; }
    public ulong MaxReplicas { get; set; }
    public List<Platform>? Platforms { get; set; }
}

public sealed class PlacementPreference
{
    public SpreadOver? Spread { get; set; }
}

public sealed class SpreadOver
{
    public string SpreadDescriptor { get; set; } = "";
}

public sealed class TaskStatus
{
    public Timestamp? Timestamp { get; set; }

    [OmitEmpty]
    public TaskState State { get; set; }

    [OmitEmpty]
    public string Message { get; set; } = "";

    [OmitEmpty]
    public string Err { get; set; } = "";

    [OmitEmpty]
    public ContainerStatus? ContainerStatus { get; set; }

    public PortStatus PortStatus { get; set; } = new();
}

public sealed class ContainerStatus
{
    public string ContainerID { get; set; } = "";
    public int PID { get; set; }
    public int ExitCode { get; set; }
}

public sealed class PortStatus
{
    [OmitEmpty]
    public List<PortConfig>? Ports { get; set; }
}

[OmitEmpty]
public sealed class VolumeAttachment
{
    public string ID { get; set; } = "";
    public string Source { get; set; } = "";
    public string Target { get; set; } = "";
}
