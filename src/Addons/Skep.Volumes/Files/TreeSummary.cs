using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Runtime.ExceptionServices;
using System.Runtime.Versioning;

namespace Skep.Volumes.Files;

/// <summary>The size of some files and folders, and a fingerprint that changes with any of them.</summary>
[SupportedOSPlatform("linux")]
internal sealed class TreeSummary
{
    /// <summary>Directories down to this level are read in parallel.</summary>
    private const int ParallelDepth = 2;

    private readonly ConcurrentDictionary<(ulong FileSystem, ulong Inode), bool> _linked = [];
    private ulong _fingerprint;
    private long _bytes;
    private long _allocated;
    private long _changed;

    /// <summary>The sum of the files' sizes.</summary>
    public long Bytes => _bytes;

    /// <summary>The bytes on the disk. A file with several names counts once.</summary>
    public long Allocated => _allocated;

    /// <summary>When any of them was last changed.</summary>
    public DateTimeOffset Changed => DateTimeOffset.UnixEpoch.AddTicks(_changed / TimeSpan.NanosecondsPerTick);

    public string Fingerprint => $"{_fingerprint:x16}";

    /// <param name="names">The entries of the folder that count.</param>
    public static TreeSummary Of(string folder, IEnumerable<string> names)
    {
        var summary = new TreeSummary();
        using var root = OpenFolder.At(folder);
        try
        {
            summary.Add(root, "", names, depth: 0);
        }
        catch (AggregateException e)
        {
            ExceptionDispatchInfo.Throw(e.Flatten().InnerExceptions[0]);
        }
        return summary;
    }

    public static string Hash(string text) => $"{HashOf(text):x16}";

    private static ulong HashOf(string text) => XxHash3.HashToUInt64(Encoding.Latin1.GetBytes(text));

    /// <param name="prefix">The folder's path, with a slash.</param>
    private void Add(OpenFolder folder, string prefix, IEnumerable<string> names, int depth)
    {
        var (fingerprint, bytes, allocated, changed, folders) = (0ul, 0L, 0L, 0L, new List<string>());
        foreach (var name in names)
        {
            if (folder.Look(name) is not { } facts)
                continue;
            // No program can set the change time. A sum does not depend on the order of the names.
            fingerprint = unchecked(fingerprint + HashOf($"{prefix}{name}/{facts.Inode}/{facts.Size}/{facts.Changed}"));
            changed = Math.Max(changed, facts.Changed);
            if (facts.Kind == FileKind.Folder)
                folders.Add(name);
            else if (facts.Links > 1 && !_linked.TryAdd((facts.FileSystem, facts.Inode), true))
                continue;
            allocated += facts.Allocated;
            bytes += facts.Kind == FileKind.File ? facts.Size : 0;
        }
        Interlocked.Add(ref _fingerprint, fingerprint);
        Interlocked.Add(ref _bytes, bytes);
        Interlocked.Add(ref _allocated, allocated);
        lock (_linked)
            _changed = Math.Max(_changed, changed);

        void AddFolder(string name)
        {
            using var inner = folder.Enter(name);
            if (inner is not null)
                Add(inner, $"{prefix}{name}/", inner.Names(), depth + 1);
        }
        if (depth < ParallelDepth)
            Parallel.ForEach(folders, new() { MaxDegreeOfParallelism = Environment.ProcessorCount }, AddFolder);
        else
            folders.ForEach(AddFolder);
    }
}
