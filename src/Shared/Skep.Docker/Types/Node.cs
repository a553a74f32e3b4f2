namespace Skep.Docker.Types;

public sealed class Node : StoredObject
{
    public NodeSpec Spec { get; set; } = new();
    public NodeDescription Description { get; set; } = new();
    public NodeStatus Status { get; set; } = new();

    [OmitEmpty]
    public ManagerStatus? ManagerStatus { get; set; }

    /// <summary>Whether the scheduler may place new tasks on it.</summary>
    public bool TakesTasks() => Status.State == NodeState.Ready && Spec.Availability == "active";

    /// <summary>False if it is untrusted, or awaits approval.</summary>
    public bool IsTrusted() => NodeTrust.IsTrusted(Spec.Labels);
}

[OmitEmpty]
public sealed class NodeSpec : AnnotatedSpec
{
    public SwarmRole Role { get; set; }
    public string Availability { get; set; } = "";

    public bool IsManager() => Role == SwarmRole.Manager;
}

public sealed class NodeDescription
{
    [OmitEmpty]
    public string Hostname { get; set; } = "";

    public Platform Platform { get; set; } = new();
    public Resources Resources { get; set; } = new();
    public EngineDescription Engine { get; set; } = new();
    public TLSInfo TLSInfo { get; set; } = new();

    [OmitEmpty]
    public List<NodeCSIInfo>? CSIInfo { get; set; }
}

[OmitEmpty]
public sealed class EngineDescription
{
    public string EngineVersion { get; set; } = "";
    public Dictionary<string, string>? Labels { get; set; }
    public List<PluginDescription>? Plugins { get; set; }
}

[OmitEmpty]
public sealed class PluginDescription
{
    public string Type { get; set; } = "";
    public string Name { get; set; } = "";
}

[OmitEmpty]
public sealed class NodeCSIInfo
{
    public string PluginName { get; set; } = "";
    public string NodeID { get; set; } = "";
    public long MaxVolumesPerNode { get; set; }
    public Topology? AccessibleTopology { get; set; }
}

public sealed class Topology
{
    [OmitEmpty]
    public Dictionary<string, string>? Segments { get; set; }
}

[OmitEmpty]
public sealed class NodeStatus
{
    public NodeState State { get; set; }
    public string Message { get; set; } = "";
    public string Addr { get; set; } = "";
}

[OmitEmpty]
public sealed class ManagerStatus
{
    public bool Leader { get; set; }
    public string Reachability { get; set; } = "";
    public string Addr { get; set; } = "";
}
