using System.Collections.Concurrent;

namespace Skep.Images;

/// <summary>Knows which repositories have a digest. Blobs are stored once for all of them, so a digest alone gives no access.</summary>
internal sealed class RepositoryIndex(StoreFiles files)
{
    /// <summary>Far more than the layers of all images that one user pushes at once.</summary>
    public const int MaxUploadsOfScope = 5_000;

    /// <summary>By the digest that a record names. A record is kept only once all its parts are here, so these never change.</summary>
    private readonly ConcurrentDictionary<string, Contents> _images = new();

    /// <summary>What limited users have uploaded, and may name in a manifest: by scope and digest, the oldest first.</summary>
    private readonly Dictionary<string, OrderedDictionary<string, DateTimeOffset>> _uploads = [];

    private readonly Lock _uploadsLock = new();

    /// <summary>Whether it is an image of that repository, or of one of its indexes. A layer with the same bytes is none.</summary>
    public bool HasManifest(string repository, string digest) =>
        ImagesOf(name => name == repository).Any(image => image.Manifests.Contains(digest));

    public bool HasBlob(string repository, string digest) => ImagesOf(name => name == repository).Any(image => image.Has(digest));

    /// <param name="scope">How the names of a limited user's repositories begin.</param>
    public bool IsInScope(string scope, string digest) => HasUploaded(scope, digest)
        || ImagesOf(name => name.StartsWith(scope, StringComparison.Ordinal)).Any(image => image.Has(digest));

    /// <summary>A scope at its limit loses its oldest upload, and never one of another scope.</summary>
    public void NoteUpload(string scope, string digest)
    {
        lock (_uploadsLock)
        {
            if (!_uploads.TryGetValue(scope, out var uploads))
                _uploads[scope] = uploads = [];
            uploads.Remove(digest);
            uploads.Add(digest, DateTimeOffset.UtcNow);
            if (uploads.Count > MaxUploadsOfScope)
                uploads.RemoveAt(0);
        }
    }

    /// <summary>Forgets removed images, and uploads that no manifest has followed.</summary>
    public void Trim()
    {
        foreach (var digest in _images.Keys.Except(files.Records.Select(record => record.Digest)))
            _images.TryRemove(digest!, out _);
        lock (_uploadsLock)
        {
            foreach (var (scope, uploads) in _uploads)
            {
                while (uploads.Count > 0 && DateTimeOffset.UtcNow - uploads.GetAt(0).Value > StoreFiles.UnusedLife)
                    uploads.RemoveAt(0);
                if (uploads.Count == 0)
                    _uploads.Remove(scope);
            }
        }
    }

    private bool HasUploaded(string scope, string digest)
    {
        lock (_uploadsLock)
            return _uploads.GetValueOrDefault(scope)?.ContainsKey(digest) == true;
    }

    private IEnumerable<Contents> ImagesOf(Func<string, bool> isRepository) =>
        from record in files.Records
        where record.Digest is not null && isRepository(record.Name)
        select _images.GetOrAdd(record.Digest!, Read);

    private Contents Read(string root)
    {
        var contents = new Contents([root], []);
        for (var unread = new Stack<string>([root]); unread.TryPop(out var digest);)
        {
            if (files.FindManifest(digest) is not { } manifest)
                continue;
            foreach (var part in manifest.Needs)
            {
                if (!manifest.IsIndex)
                    contents.Blobs.Add(part);
                else if (Manifest.IsDigest(part) && contents.Manifests.Add(part))
                    unread.Push(part);
            }
        }
        return contents;
    }

    private sealed record Contents(HashSet<string> Manifests, HashSet<string> Blobs)
    {
        public bool Has(string digest) => Manifests.Contains(digest) || Blobs.Contains(digest);
    }
}
