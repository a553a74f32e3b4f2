using System.Security.Cryptography;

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
    private const int MaxLength = 1024;

    /// <inheritdoc cref="Docker.VolumeRecord.Lineage"/>
    public string? Lineage { get; init; }

    /// <inheritdoc cref="Docker.VolumeRecord.Left"/>
    public Departure? Left { get; init; }

    /// <summary>An HMAC whose key is the volume's ID. Workers cannot read records, so they cannot make up a generation.</summary>
    public string? Signature { get; init; }

    /// <summary>Identifies the volume in its backups, which workers read, without giving away the key.</summary>
    public static string PublicIdOf(VolumeRecord record) =>
        record.Id.Length == 0 ? "" : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(record.Id)))[..24];

    public Stamp SignedFor(VolumeRecord record) => this with
    {
        Signature = Convert.ToHexStringLower(
            HMACSHA256.HashData(Encoding.UTF8.GetBytes(record.Id), Encoding.UTF8.GetBytes(Content() + DepartureContent()))),
    };

    public bool IsSignedFor(VolumeRecord record) => record.Id.Length > 0 && this == SignedFor(record);

    /// <summary>Whether a record can take its values.</summary>
    public bool IsWellFormed() => Math.Max(Generation, Replaced) < DateTimeOffset.MaxValue.ToUnixTimeSeconds()
        && NodeId is [_, ..] && Hostname is [_, ..] && Content().Length <= MaxLength && Left?.IsWellFormed() != false;

    /// <summary>Empty without a departure, so that the signatures of 0.4.0 stay valid.</summary>
    private string DepartureContent() =>
        Left is null ? "" : FormattableString.Invariant($"\n{Left.Generation}\n{Left.Target}\n{Left.Successor}");

    private string Content() => FormattableString.Invariant(
        $"{Generation}\n{NodeId}\n{Hostname}\n{Replaced}\n{DirectoryId}\n{Fingerprint is null}\n{Fingerprint}\n{Lineage}");
}
