namespace Skep.Images.Builds;

/// <summary>Chooses among the registry's images of one service, so that what runs is not restarted.</summary>
/// <param name="records">The newest first.</param>
/// <param name="running">The images of the services that use one of them now.</param>
public sealed class StoredBuilds(IEnumerable<ImageRecord> records, IEnumerable<string> running)
{
    /// <summary>An image that was built from these inputs. After a forced rebuild there are several.</summary>
    /// <param name="notBefore">Images that were pushed earlier do not count.</param>
    public ImageRecord? WithHash(string? hash, DateTimeOffset notBefore = default) => records
        .Where(record => hash is not null && BuiltTag.HasHash(record.Tag, hash) && record.Changed >= notBefore)
        .OrderByDescending(record => running.Any(image => image.EndsWith($"@{record.Digest}", StringComparison.Ordinal)))
        .FirstOrDefault();

    public ImageRecord? WithId(string id) => records.FirstOrDefault(record => BuiltTag.HasId(record.Tag, id));

    /// <summary>The name by which nodes pull an image: with the tag that runs, or else with its first one.</summary>
    public string ReferenceOf(ImageRecord image)
    {
        var names = records.Where(record => record.Digest == image.Digest)
            .Select(record => $"{StoreService.Registry}/{record.Title}@{record.Digest}")
            .ToList();
        return names.Find(running.Contains) ?? names[^1];
    }
}
