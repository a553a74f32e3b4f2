using System.Security.Cryptography;
using System.Text;

namespace Skep.Docker;

/// <summary>Says that services have left a volume, host folder or shared storage for other storage, so its data is stale.</summary>
/// <param name="Target">The path at which they had it.</param>
/// <param name="Successor">The name or path of the storage that has the current data.</param>
/// <param name="Generation">The record's generation when they left.</param>
public sealed record Departure(string Target, string Successor, long Generation = 0)
{
    private const int MaxLength = 1000;
    private const int HashLength = 8;

    /// <summary>Whether a mount keeps data that its service writes, on any kind of storage.</summary>
    /// <param name="options">Those of the volume's driver.</param>
    /// <param name="labels">Those of the volume.</param>
    public static bool AppliesTo(string type, string source, bool isReadOnly,
        IReadOnlyDictionary<string, string>? options, IReadOnlyDictionary<string, string>? labels) =>
        !isReadOnly && source is { Length: > 0 } && type switch
        {
            "bind" => !MountStorage.IsSystemPath(source),
            "volume" => !VolumeLabels.IsFiles(source) && options?.GetValueOrDefault("type") != "tmpfs"
                && labels?.ContainsKey(VolumeLabels.Unprotected) != true,
            _ => false,
        };

    public static bool AppliesTo(Types.Mount mount) => mount is not null
        && AppliesTo(mount.Type, mount.Source, mount.ReadOnly, mount.VolumeOptions?.DriverConfig?.Options, mount.VolumeOptions?.Labels);

    /// <summary>A volume's name, or the one form that all spellings of a path have.</summary>
    public static string StorageOf(string source) => source?.StartsWith('/') == true ? SavedFolder.Clean(source) : source ?? "";

    /// <summary>The name under which a project records storage that is no local volume. Its deployers own that name.</summary>
    public static string NameOf(string project, string source) =>
        $"{project}_storage-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(StorageOf(source))))[..HashLength]}";

    /// <summary>Whether a record can take it, and a message print it. A deployer or a node may have written any text.</summary>
    public bool IsWellFormed() =>
        Array.TrueForAll([Target, Successor], text => text is { Length: > 0 and <= MaxLength } && !text.Any(char.IsControl));

    /// <summary>Whether a service with this mount would work on the stale data.</summary>
    public bool IsUndoneBy(Types.Mount mount) => mount is { ReadOnly: false } && mount.Target == Target;
}
