namespace Skep.Images.Export;

/// <summary>Finds layers in the registry that a new image is likely to have.</summary>
public static class KnownLayers
{
    /// <summary>Each costs a request.</summary>
    private const int MaxManifests = 32;

    /// <param name="records">The newest first. The newest of each name are read.</param>
    /// <param name="names">Those of the new images, which come first.</param>
    /// <returns>Their sizes, by digest.</returns>
    public static async Task<Dictionary<string, long>> ReadAsync(
        StoreClient store, IEnumerable<ImageRecord> records, IReadOnlyCollection<string> names, CancellationToken cancellation)
    {
        var layers = new Dictionary<string, long>();
        var newest = records.DistinctBy(record => record.Name).OrderByDescending(record => names.Contains(record.Name));
        var unread = new Stack<(string Name, string Digest)>(
            newest.DistinctBy(record => record.Digest).Select(record => (record.Name, record.Digest!)).Reverse());
        for (var count = 0; count < MaxManifests && unread.TryPop(out var next); count++)
        {
            var manifest = new Manifest(await store.ReadAsync(next.Name, $"manifests/{next.Digest}", cancellation));
            foreach (var image in manifest.IsIndex ? manifest.Needs : [])
                unread.Push((next.Name, image));
            // The first part of an image is its config, which a plan must read.
            foreach (var (part, size) in manifest.IsIndex ? [] : manifest.Parts.Skip(1))
                layers.TryAdd(part, size);
        }
        return layers;
    }
}
