namespace Skep.Docker;

/// <summary>
/// Says that a volume was created with a driver or options, although no service names them any more. An engine keeps them,
/// and applies them to each later mount of that name.
/// </summary>
/// <param name="Volume">Its name on the engines, which may have templates.</param>
/// <param name="IsShare">Whether it has only ever been an NFS or CIFS share. Any other may be a folder or device of the host.</param>
public sealed record VolumeOptionsRecord(string Volume, bool IsShare)
{
    public const string Kind = "volume-options";

    private const string VolumeLabel = $"{RecordLabels.Prefix}volume";
    private const string ShareLabel = $"{VolumeLabel}.share";

    /// <summary>The options themselves are not stored, because they may have a password.</summary>
    public static ReadOnlySpan<byte> Content =>
        "This volume was created with a driver or options. Remove this config once no node has the volume.\n"u8;

    public string ConfigName => NameOf(Volume);

    public static string NameOf(string volume) => RecordLabels.NameOf(volume, Kind);

    /// <returns>Null if this is another config.</returns>
    public static VolumeOptionsRecord? Parse(string name, IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(RecordLabels.Kind) == Kind && labels.TryGetValue(VolumeLabel, out var volume) && name == NameOf(volume)
            ? new(volume, labels.GetValueOrDefault(ShareLabel) == "true")
            : null;

    public Dictionary<string, string> ToLabels() =>
        new() { [RecordLabels.Kind] = Kind, [VolumeLabel] = Volume, [ShareLabel] = IsShare ? "true" : "false" };
}
