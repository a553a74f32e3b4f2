namespace Skep.Docker.Types;

/// <summary>What /skep/namespaces tells, which only skepd has. Its id is its name.</summary>
public sealed class ClusterNamespace : StoredObject
{
    public NamespaceSpec Spec { get; set; } = new();

    /// <summary>What its services ask for.</summary>
    public NamespaceAmounts Used { get; set; } = new();

    public int Services { get; set; }

    /// <summary>Its own nodes, and those on their way to it.</summary>
    public List<NamespaceNode> Nodes { get; set; } = [];
}

public sealed class NamespaceSpec
{
    public string Name { get; set; } = "";

    /// <summary>False: it shares the common nodes.</summary>
    public bool OwnNodes { get; set; }

    /// <summary>0 is no limit.</summary>
    public NamespaceAmounts Limits { get; set; } = new();

    /// <summary>The highest priority that its services may have.</summary>
    public int MaxPriority { get; set; }

    /// <summary>What may reach beyond it.</summary>
    public List<string> Allow { get; set; } = [];
}

public sealed record NamespaceAmounts
{
    public long NanoCPUs { get; set; }
    public long MemoryBytes { get; set; }
    public long Tasks { get; set; }
}

public sealed class NamespaceNode
{
    public string ID { get; set; } = "";
    public string Hostname { get; set; } = "";

    /// <summary>"arriving" or "leaving"; empty for a node that stays.</summary>
    public string Move { get; set; } = "";
}
