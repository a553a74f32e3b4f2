namespace Skep.Volumes.Generations;

/// <summary>
/// What a node stores beside a volume: which node had the current copy at a generation. The node that a move leaves gets
/// one too, so it points to the newer copy.
/// </summary>
/// <param name="Replaced">See <see cref="Docker.VolumeRecord.Replaced"/>.</param>
/// <param name="DirectoryId">Of this node's own copy.</param>
/// <param name="Fingerprint">Of this node's own copy when it was left; null for the current copy.</param>
internal sealed record Stamp(long Generation, string NodeId, string Hostname, long Replaced, string DirectoryId, string? Fingerprint)
{
    /// <inheritdoc cref="Docker.VolumeRecord.Lineage"/>
    public string? Lineage { get; init; }
}
