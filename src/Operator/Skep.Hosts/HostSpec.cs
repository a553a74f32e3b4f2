namespace Skep.Hosts;

public enum HostRole
{
    Worker,
    Manager,
}

/// <summary>What cluster.yaml says of one host.</summary>
public sealed record HostSpec(SshTarget Target, HostRole Role)
{
    /// <summary>The address at which other hosts reach it; null to find it out.</summary>
    public string? Address { get; init; }

    /// <summary>active, pause or drain. Null leaves it as it is, except for managers, which are drained when there are enough workers.</summary>
    public string? Availability { get; init; }

    /// <summary>Node labels, the site among them. Others that the node has are left alone.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether it gets the runtime wrapper, for services with devices and privileges.</summary>
    public bool HasHostAccess { get; init; }

    /// <summary>Whether it may have copies of replicated volumes.</summary>
    public bool HasReplicas { get; init; }

    /// <summary>The name of the machine, if a group in cluster.yaml made it; null for hosts that the file names.</summary>
    public string? Machine { get; init; }

    /// <summary>Whether the machine was made a moment ago, so that it may need a while until ssh reaches it.</summary>
    public bool IsNew { get; init; }
}
