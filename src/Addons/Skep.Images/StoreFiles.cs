using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;

namespace Skep.Images;

/// <summary>A blob's file. A packed one takes less of the disk, and its digest is that of the unpacked content.</summary>
internal sealed record StoredBlob(string File, bool IsPacked)
{
    /// <summary>Opens the content that the digest is about.</summary>
    public Stream Open()
    {
        var content = new FileStream(File, new FileStreamOptions { Options = FileOptions.SequentialScan });
        return IsPacked ? new GZipStream(content, CompressionMode.Decompress) : content;
    }
}

/// <summary>The files of an image store: blobs, which are named by their digests, and a record for each tag. What is there is whole, also after a loss of power.</summary>
internal sealed class StoreFiles
{
    /// <summary>A blob that no image names may belong to one that is still being pushed.</summary>
    public static readonly TimeSpan UnusedLife = TimeSpan.FromHours(1);

    /// <summary>So long a removal is remembered for stores that were away.</summary>
    private static readonly TimeSpan RemovalLife = TimeSpan.FromDays(30);

    /// <summary>The disk belongs to the node's containers too.</summary>
    private const long LeastFree = 1L << 30;

    private readonly Lock _lock = new();
    private readonly string _blobs;
    private readonly string _records;
    private readonly string _arrivals;
    private readonly string _incompleteMarker;
    private readonly Dictionary<string, ImageRecord> _known = [];

    public StoreFiles(string folder)
    {
        (_blobs, _records, _arrivals) = (Path.Combine(folder, "blobs"), Path.Combine(folder, "records"), Path.Combine(folder, "arrivals"));
        _incompleteMarker = Path.Combine(folder, "incomplete");
        if (!Directory.Exists(_records))
        {
            Directory.CreateDirectory(folder);
            File.WriteAllBytes(_incompleteMarker, []);
        }
        if (Directory.Exists(_arrivals))
            Directory.Delete(_arrivals, recursive: true);
        foreach (var part in (string[])[_blobs, _records, _arrivals])
            Directory.CreateDirectory(part);
        foreach (var file in Directory.EnumerateFiles(_records))
        {
            if (JsonSerializer.Deserialize(File.ReadAllBytes(file), StoreJson.Default.ImageRecord) is { } record)
                _known[record.Title] = record;
        }
    }

    public IReadOnlyList<ImageRecord> Records
    {
        get
        {
            lock (_lock)
                return [.. _known.Values];
        }
    }

    /// <summary>Whether the folder has ever been served. A new one has not, nor has one whose first copy was interrupted.</summary>
    public bool IsComplete => !File.Exists(_incompleteMarker);

    public void MarkComplete() => File.Delete(_incompleteMarker);

    /// <returns>Null if the blob is not here.</returns>
    public StoredBlob? Find(string digest) => ((bool[])[false, true]).Select(isPacked => new StoredBlob(FileOf(digest, isPacked), isPacked)).FirstOrDefault(blob => File.Exists(blob.File));

    /// <summary>The manifest with this digest; null if it is not here.</summary>
    public Manifest? FindManifest(string digest)
    {
        if (Find(digest) is not { } blob)
            return null;
        using var content = blob.Open();
        var text = new byte[Manifest.MostBytes];
        return new Manifest(text[..content.ReadAtLeast(text, text.Length, throwOnEndOfStream: false)]);
    }

    public ImageRecord? Find(string name, string tag)
    {
        lock (_lock)
            return _known.GetValueOrDefault($"{name}:{tag}") is { Digest: not null } found ? found : null;
    }

    /// <summary>Somebody counts on a blob: it must not go before the image that will name it is here.</summary>
    public static void Touch(StoredBlob blob) => File.SetLastWriteTimeUtc(blob.File, DateTime.UtcNow);

    /// <param name="isPacked">Whether the content is packed by gzip, unlike what the digest is about.</param>
    /// <exception cref="InvalidDataException">The content has another digest.</exception>
    /// <exception cref="IOException">The disk is too full.</exception>
    public async Task SaveAsync(string digest, Stream content, bool isPacked, CancellationToken cancellation)
    {
        var arrival = new StoredBlob(Path.Combine(_arrivals, Path.GetRandomFileName()), isPacked);
        try
        {
            await using (var file = new FileStream(arrival.File, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0))
            {
                var buffer = new byte[1 << 20];
                while (await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellation) is > 0 and var read)
                {
                    if (new DriveInfo(_arrivals).AvailableFreeSpace < LeastFree)
                    {
                        throw new IOException($"not enough disk space for more images on {Environment.MachineName}. "
                            + "To free some: skep image prune");
                    }
                    await file.WriteAsync(buffer.AsMemory(0, read), cancellation);
                }
                file.Flush(flushToDisk: true);
            }
            await using (var written = arrival.Open())
            {
                if (Convert.ToHexStringLower(await SHA256.HashDataAsync(written, cancellation)) != digest["sha256:".Length..])
                    throw new InvalidDataException($"the received data does not match {digest}");
            }
            File.Move(arrival.File, FileOf(digest, isPacked), overwrite: true);
        }
        finally
        {
            File.Delete(arrival.File);
        }
    }

    /// <summary>Keeps a record, unless a newer one is known.</summary>
    public void Keep(ImageRecord record)
    {
        lock (_lock)
        {
            if (_known.GetValueOrDefault(record.Title) is { } known && known.Changed >= record.Changed)
                return;
            var arrival = Path.Combine(_arrivals, Path.GetRandomFileName());
            using (var file = new FileStream(arrival, FileMode.CreateNew))
            {
                JsonSerializer.Serialize(file, record, StoreJson.Default.ImageRecord);
                file.Flush(flushToDisk: true);
            }
            File.Move(arrival, FileOf(record), overwrite: true);
            _known[record.Title] = record;
        }
    }

    /// <summary>Removes the blobs that no image names.</summary>
    public void Sweep()
    {
        var named = new HashSet<string>(StringComparer.Ordinal);
        foreach (var record in Records)
        {
            if (record.Digest is not null)
                Mark(record.Digest, named);
            else if (DateTimeOffset.UtcNow - record.Changed > RemovalLife)
                Forget(record);
        }
        foreach (var file in new DirectoryInfo(_blobs).EnumerateFiles())
        {
            if (!named.Contains($"sha256:{Path.GetFileNameWithoutExtension(file.Name)}") && DateTime.UtcNow - file.LastWriteTimeUtc > UnusedLife)
                file.Delete();
        }
    }

    private void Forget(ImageRecord record)
    {
        lock (_lock)
        {
            if (_known.GetValueOrDefault(record.Title) == record && _known.Remove(record.Title))
                File.Delete(FileOf(record));
        }
    }

    private void Mark(string digest, HashSet<string> named)
    {
        if (!named.Add(digest) || FindManifest(digest) is not { } manifest)
            return;
        foreach (var part in manifest.Needs)
        {
            if (manifest.IsIndex)
                Mark(part, named);
            else
                named.Add(part);
        }
    }

    private string FileOf(string digest, bool isPacked) => Path.Combine(_blobs, digest["sha256:".Length..] + (isPacked ? ".gz" : ""));

    private string FileOf(ImageRecord record) => Path.Combine(_records, record.Title.Replace('/', '+'));
}
