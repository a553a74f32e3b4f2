namespace Skep.Images.Export;

/// <summary>Finds layers in the registry that a new image is likely to have.</summary>
public static class KnownLayers
{
    /// <summary>Each costs a request.</summary>
    private const int MaxImages = 24;

    /// <param name="records">The newest first. The newest of each name are read.</param>
    /// <param name="names">Those of the new images, which come first.</param>
    /// <returns>Their sizes, by digest.</returns>
    public static async Task<Dictionary<string, long>> ReadAsync(
        StoreClient store, IEnumerable<ImageRecord> records, IReadOnlyCollection<string> names, CancellationToken cancellation)
    {
        var layers = new Dictionary<string, long>();
        async Task AddAsync(string name, string digest)
        {
            var manifest = new Manifest(await store.ReadAsync(name, $"manifests/{digest}", cancellation));
            // The first part of an image is its config, which a plan must read.
            foreach (var (part, size) in manifest.IsIndex ? [] : manifest.Parts.Skip(1))
                layers[part] = size;
            foreach (var image in manifest.IsIndex ? manifest.Needs : [])
                await AddAsync(name, image);
        }

        var newest = records.DistinctBy(record => record.Name).OrderByDescending(record => names.Contains(record.Name));
        foreach (var record in newest.DistinctBy(record => record.Digest).Take(MaxImages))
            await AddAsync(record.Name, record.Digest!);
        return layers;
    }
}
