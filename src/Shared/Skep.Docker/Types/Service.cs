using Google.Protobuf.WellKnownTypes;

namespace Skep.Docker.Types;

public sealed class Service : StoredObject
{
    public ServiceSpec Spec { get; set; } = new();

    [OmitEmpty]
    public ServiceSpec? PreviousSpec { get; set; }

    public Endpoint Endpoint { get; set; } = new();

    [OmitEmpty]
    public UpdateStatus? UpdateStatus { get; set; }

    [OmitEmpty]
    public ServiceStatus? ServiceStatus { get; set; }

    [OmitEmpty]
    public JobStatus? JobStatus { get; set; }
}

public sealed class ServiceSpec : AnnotatedSpec
{
    public TaskSpec TaskTemplate { get; set; } = new();
    public ServiceMode Mode { get; set; } = new();

    [OmitEmpty]
    public UpdateConfig? UpdateConfig { get; set; }

    [OmitEmpty]
    public UpdateConfig? RollbackConfig { get; set; }

    /// <summary>The deprecated place of TaskTemplate.Networks. It is only read.</summary>
    [OmitEmpty]
    public List<NetworkAttachmentConfig>? Networks { get; set; }

    [OmitEmpty]
    public EndpointSpec? EndpointSpec { get; set; }
}

[OmitEmpty]
public sealed class ServiceMode
{
    public ReplicatedService? Replicated { get; set; }
    public GlobalService? Global { get; set; }
    public ReplicatedJob? ReplicatedJob { get; set; }
    public GlobalJob? GlobalJob { get; set; }
}

public sealed class ReplicatedService
{
    [GoPointer]
    public ulong? Replicas { get; set; }
}

public sealed class GlobalService;

public sealed class ReplicatedJob
{
    [GoPointer]
    public ulong? MaxConcurrent { get; set; }

    [GoPointer]
    public ulong? TotalCompletions { get; set; }
}

public sealed class GlobalJob;

public sealed class UpdateConfig
{
    public ulong Parallelism { get; set; }

    /// <summary>Nanoseconds.</summary>
    [OmitEmpty]
    public long Delay { get; set; }

    [OmitEmpty]
    public string FailureAction { get; set; } = "";

    /// <summary>Nanoseconds.</summary>
    [OmitEmpty]
    public long Monitor { get; set; }

    public float MaxFailureRatio { get; set; }
    public string Order { get; set; } = "";
}

[OmitEmpty]
public sealed class UpdateStatus
{
    public string State { get; set; } = "";
    public Timestamp? StartedAt { get; set; }
    public Timestamp? CompletedAt { get; set; }
    public string Message { get; set; } = "";
}

public sealed class ServiceStatus
{
    public ulong RunningTasks { get; set; }
    public ulong DesiredTasks { get; set; }
    public ulong CompletedTasks { get; set; }
}

public sealed class JobStatus
{
    public ObjectVersion JobIteration { get; set; } = new();
    public Timestamp? LastExecution { get; set; }
}

public sealed class Endpoint
{
    public EndpointSpec Spec { get; set; } = new();

    [OmitEmpty]
    public List<PortConfig>? Ports { get; set; }

    [OmitEmpty]
    public List<EndpointVirtualIP>? VirtualIPs { get; set; }
}

[OmitEmpty]
public sealed class EndpointSpec
{
    public string Mode { get; set; } = "";
    public List<PortConfig>? Ports { get; set; }
}

[OmitEmpty]
public sealed class EndpointVirtualIP
{
    public string NetworkID { get; set; } = "";
    public string Addr { get; set; } = "";
}

public sealed class ServiceCreateResponse
{
    [OmitEmpty]
    public string ID { get; set; } = "";

    public List<string>? Warnings { get; set; }
}

public sealed class ServiceUpdateResponse
{
    public List<string>? Warnings { get; set; }
}
