namespace Skep.Hosts.Replicas;

/// <summary>The agent for replicated volumes on a host.</summary>
/// <param name="Tag">That of the system image from which its skep is; null after an interrupted installation.</param>
/// <param name="Volumes">How many copies are attached.</param>
public sealed record ReplicaFacts(string? Tag, bool IsRunning, int Volumes)
{
    /// <summary>The newest installed kernel, if it has no DRBD.</summary>
    public string? KernelWithoutDrbd { get; init; }

    /// <returns>Null if the host has no agent.</returns>
    internal static ReplicaFacts? Parse(HostOutput output) => HostOutput.Count(output["replicas.volumes"]) is { } volumes
        ? new(output["replicas.tag"], output.Has("replicas.running"), volumes) { KernelWithoutDrbd = output["replicas.bare-kernel"] }
        : null;
}
