using System.Text.Json;
using System.Text.Json.Serialization;

namespace Skep.Storage.Backups;

/// <summary>The description of a backup. It can be read without a key, and contains no secrets.</summary>
public sealed record BackupManifest
{
    /// <summary>The version of the skepd that made the backup.</summary>
    public required string SkepVersion { get; init; }

    public required DateTimeOffset CreatedAt { get; init; }

    public required string ClusterId { get; init; }

    /// <summary>The id of the manager that made the backup.</summary>
    public required string ManagerId { get; init; }

    /// <summary>The address of that manager (host:port), at which engines look for it.</summary>
    public required string ManagerAddr { get; init; }

    /// <summary>The Version.Index of the newest change in the backup, as docker shows it.</summary>
    public required ulong StateVersion { get; init; }

    /// <summary>See <see cref="State.StateSnapshot.Format"/>.</summary>
    public required uint StateFormat { get; init; }

    public required int Nodes { get; init; }

    public required int Services { get; init; }

    public required int Tasks { get; init; }

    public required int Secrets { get; init; }

    public required int Configs { get; init; }

    public required int Networks { get; init; }

    /// <summary>The content's key is derived from this and the cluster's unlock key; null when autolock was off and the content is not encrypted.</summary>
    public byte[]? Salt { get; init; }

    /// <summary>Whether the content can be read only with the unlock key of that time.</summary>
    [JsonIgnore]
    public bool IsSealed => Salt is not null;

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, BackupManifestJson.Default.BackupManifest);

    /// <exception cref="JsonException">The text is not a manifest.</exception>
    internal static BackupManifest Decode(ReadOnlySpan<byte> json) =>
        JsonSerializer.Deserialize(json, BackupManifestJson.Default.BackupManifest) ?? throw new JsonException("it is null");
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(BackupManifest))]
internal sealed partial class BackupManifestJson : JsonSerializerContext;
