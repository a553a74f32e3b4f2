namespace Skep.Volumes;

/// <summary>Data that a restore or move has replaced. It stays on its node until somebody removes it.</summary>
/// <param name="Size">The bytes that it takes on the disk.</param>
public sealed record KeptCopy(string Volume, string Name, long Size)
{
    private const string Prefix = "kept-";

    public static bool IsName(string? text) =>
        text?.StartsWith(Prefix, StringComparison.Ordinal) == true && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '-');

    internal static string NameAt(DateTimeOffset time) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{time.UtcDateTime:yyyyMMdd-HHmmss}");

    /// <summary>Whether the volume is known to have got no other data since copies of this name were made.</summary>
    internal static bool IsUntouchedSince(string? name, VolumeRecord? record) =>
        record is not null
        && DateTimeOffset.TryParseExact(string.Join('-', name?.Split('-').Skip(1).Take(2) ?? []), "yyyyMMdd-HHmmss",
            CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        && record.Replaced < time.ToUnixTimeSeconds();

    /// <summary>Says how to get the data back, and how to remove it.</summary>
    internal static string Describe(IReadOnlyList<string> volumes, string name, string node) => $"""
        The data that {node} had in {string.Join(", ", volumes)} is kept there until you remove it.
          to restore it: skep volume restore {volumes[0]} --snapshot {name} --to {node}
          to remove it:  skep volume rm {string.Join(' ', volumes)} --snapshot {name} --node {node}
        """;
}
