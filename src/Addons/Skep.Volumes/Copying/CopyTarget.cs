using System.Runtime.Versioning;
using System.Security.Cryptography;

namespace Skep.Volumes.Copying;

/// <summary>What one pass did.</summary>
/// <param name="Files">All that there are.</param>
/// <param name="Size">Their bytes.</param>
/// <param name="Sent">The bytes of content that travelled.</param>
public sealed record PassResult(long Files, long Size, long Sent);

/// <summary>
/// The side that gets a copy. While programs change the data, each pass brings their changes since the pass before.
/// The last one, when nobody changes the data any more, gives a true copy.
/// </summary>
/// <param name="folders">
/// The directory of each volume, as <see cref="Files.OpenFolder.At"/> takes it. What is only in it is removed. Between
/// passes, nothing else may change it.
/// </param>
[SupportedOSPlatform("linux")]
internal sealed class CopyTarget(IReadOnlyDictionary<string, string> folders, BinaryReader input, BinaryWriter output)
{
    private readonly long _seed = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
    private readonly KnownHashes _hashes = new();
    private bool _isUnfinished;

    public OldCopy Old { get; init; } = new();

    /// <param name="isLast">Whether nobody changes the data any more.</param>
    /// <param name="progress">Is told how many bytes are done, of how many.</param>
    /// <param name="isLasting">Whether the copy must outlive a crash of the node.</param>
    /// <exception cref="IOException">The copy cannot be completed. Another attempt needs a new source and target.</exception>
    public PassResult Pass(bool isLast, Action<long, long> progress, bool isLasting = true)
    {
        if (_isUnfinished)
            throw new IOException("an earlier pass of this copy has failed");
        _isUnfinished = true;
        output.Write(_seed);
        output.Write(isLast);
        output.Flush();

        using var target = new TargetFiles(folders, Old);
        var tree = new TargetTree(target, _hashes);
        Old.BeginPass();
        CheckVolumes();
        var (files, size) = ReceiveListing(tree);
        tree.ApplyHardLinks();
        var sent = ReceiveContents(tree, target, progress);
        if (!isLast)
            Old.LimitPatches(target.Cursor, target.OldCursor);
        tree.Finish();
        foreach (var volume in isLasting ? folders.Keys : [])
            target.Cursor.Get(volume).FlushFileSystem();
        _isUnfinished = false;
        return new PassResult(files, size, sent);
    }

    private void CheckVolumes()
    {
        input.Receive(CopyMessage.Volumes);
        var theirs = Enumerable.Range(0, input.Read7BitEncodedInt()).Select(_ => input.ReadString()).ToHashSet();
        if (!theirs.SetEquals(folders.Keys))
            throw new IOException($"the source has {string.Join(", ", theirs)}, and the target {string.Join(", ", folders.Keys)}");
    }

    private (long Files, long Size) ReceiveListing(TargetTree tree)
    {
        var index = 0;
        while (input.Receive(CopyMessage.Folder, CopyMessage.End) == CopyMessage.Folder)
        {
            var path = input.ReadString();
            var entries = new List<CopyEntry>();
            for (var count = input.Read7BitEncodedInt(); count > 0; count--)
                entries.Add(CopyEntry.Read(input, path, index++));
            tree.Apply(path, entries);
        }
        return (index, input.ReadInt64());
    }

    /// <returns>The bytes that came.</returns>
    private long ReceiveContents(TargetTree tree, TargetFiles target, Action<long, long> progress)
    {
        static long SizeOf(IEnumerable<NeededFile> files) => files.Sum(file => file.Entry.Facts.Size);

        var (done, total) = (0L, SizeOf(tree.Similar) + SizeOf(tree.Different));
        void Advance(long bytes) => progress(Math.Min(Interlocked.Add(ref done, bytes), total), total);

        var receiver = new ContentReceiver(target, _seed, input, output, Advance);
        var different = receiver.FindDifferent(tree.Similar);
        total += SizeOf(different);
        receiver.Fetch([.. tree.Different, .. different]);
        return receiver.Received;
    }
}
