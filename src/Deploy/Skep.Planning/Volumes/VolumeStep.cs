namespace Skep.Planning.Volumes;

public enum VolumeState
{
    /// <summary>The services get the current copy.</summary>
    Existing,

    /// <summary>No node is known to have it.</summary>
    New,

    /// <summary>It has data, which the user has abandoned for an empty volume.</summary>
    Empty,

    /// <summary>It has data, which the user has abandoned for another node's copy.</summary>
    OtherCopy,

    /// <summary>No service uses it any more. Its data and its record stay.</summary>
    Detached,
}

/// <summary>What happens to a local volume.</summary>
/// <param name="Hostname">Its node; empty if that is unknown, or if each node has a copy.</param>
public sealed record VolumeStep(string Name, VolumeState State, string Hostname)
{
    /// <summary>The record before the deployment.</summary>
    public VolumeRecord? OldRecord { get; init; }

    /// <summary>The record after it. An empty ID asks for a new one.</summary>
    public VolumeRecord? NewRecord { get; init; }

    /// <summary>Whether its present copy was found empty.</summary>
    public bool WasEmpty { get; init; }

    /// <summary>A namespace cannot search the nodes, so its new volume may be one that an admin has restored.</summary>
    public bool MayExist { get; init; }

    public bool ChangesRecord => OldRecord != NewRecord;

    /// <summary>Whether its services have not been seen to start on its data, so that the deployment forgives no crash.</summary>
    public bool IsUntried => State != VolumeState.Detached && NewRecord?.FirstStart == FirstStart.Pending;

    /// <summary>Whether the record changes only when a service starts on the volume, and changes back if that fails.</summary>
    public bool IsAbandoned => State is VolumeState.Empty or VolumeState.OtherCopy;

    /// <summary>Whether services get it in the place of data that the user has abandoned.</summary>
    internal bool ReplacesData(PlanOptions options) => State != VolumeState.Existing && options.AbandonedVolumes.Count > 0 && ChangesRecord;
}
