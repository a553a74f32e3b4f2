namespace Skep.Volumes.Saving;

/// <summary>What a snapshot says of its own data. A restore reads this, because the policy may have changed since.</summary>
/// <param name="Excluded">The folders that were saved without their content, from the volume's root, which is "/".</param>
/// <param name="SavedWith">The other volumes of its services, which were saved at the same moment.</param>
/// <param name="Migrations">Those that had run on the data, or may have.</param>
public sealed record SnapshotContents(IReadOnlyList<string> Excluded, IReadOnlyList<string> SavedWith, IReadOnlyList<Migration> Migrations)
{
    /// <param name="tag">Finds the value of a restic tag.</param>
    /// <returns>Null if the snapshot does not describe itself.</returns>
    internal static SnapshotContents? Parse(Func<string, string?> tag)
    {
        List<string> List(string name) =>
            [.. (tag(name) ?? "").Split('+', StringSplitOptions.RemoveEmptyEntries).Select(Uri.UnescapeDataString)];
        return tag("contents") is null ? null : new(List("excluded"), List("saved-with"), Migration.ParseAll(List("migrations")));
    }

    internal IEnumerable<string> ToTags()
    {
        static string List(IEnumerable<string> values) => string.Join('+', values.Select(Uri.EscapeDataString));
        return
        [
            "contents=1", $"excluded={List(Excluded)}", $"saved-with={List(SavedWith)}",
            $"migrations={List(Migrations.Select(migration => $"{migration}"))}",
        ];
    }
}
