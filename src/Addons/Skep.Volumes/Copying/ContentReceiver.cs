using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Skep.Volumes.Copying;

/// <summary>Gets the contents that one pass needs. See <see cref="ContentSender"/>.</summary>
/// <param name="progress">Is told how many more bytes are done, on two threads.</param>
[SupportedOSPlatform("linux")]
internal sealed class ContentReceiver(
    TargetFiles target, long seed, BinaryReader input, BinaryWriter output, Action<long> progress)
{
    private readonly Blocks _blocks = new(seed);
    private readonly byte[] _part = new byte[Blocks.PartSize];
    private volatile bool _hasFailed;

    /// <summary>The bytes of content that came.</summary>
    public long Received { get; private set; }

    /// <summary>Compares whole files, which takes one digest on the wire for each. Both sides read at the same time.</summary>
    /// <returns>Those that differ.</returns>
    public List<NeededFile> FindDifferent(List<NeededFile> files)
    {
        output.Write7BitEncodedInt(files.Count);
        files.ForEach(file => output.Write7BitEncodedInt(file.Entry.Index));
        output.Flush();
        var own = files.ConvertAll(needed =>
        {
            using var file = target.OpenToRead(needed);
            return _blocks.Digest(file, needed.Present, needed.Hashes, progress);
        });
        var theirs = new UInt128[files.Count];
        input.Receive(CopyMessage.Digests);
        input.ReadExactly(MemoryMarshal.AsBytes(theirs.AsSpan()));
        foreach (var needed in files.Where((needed, index) => needed.IsOld && own[index] == theirs[index]))
            target.Old.Reuse(needed.Entry);
        return [.. files.Where((_, index) => own[index] != theirs[index])];
    }

    /// <summary>Asks on one thread and writes on another, so that neither side waits for the other.</summary>
    public void Fetch(List<NeededFile> files)
    {
        files = files.ConvertAll(target.StartFromOld);
        var asking = Task.Factory.StartNew(() => Ask(files), TaskCreationOptions.LongRunning);
        try
        {
            // An early end means that asking has failed.
            if (files.TrueForAll(Receive))
                input.Receive(CopyMessage.End);
        }
        catch
        {
            // The other thread may be stuck in a write until the connection is closed.
            _hasFailed = true;
            throw;
        }
        asking.GetAwaiter().GetResult();
    }

    private void Ask(List<NeededFile> files)
    {
        using var own = target.Clone();
        var blocks = new Blocks(seed);
        try
        {
            foreach (var needed in files.TakeWhile(_ => !_hasFailed))
            {
                using var file = needed.Present == 0 ? null : own.OpenToRead(needed);
                output.Write(true);
                output.Write7BitEncodedInt(needed.Entry.Index);
                try
                {
                    if (file is not null)
                        SendHashes(file, needed, blocks);
                }
                finally
                {
                    output.Write7BitEncodedInt(0);
                }
            }
        }
        finally
        {
            output.Write(false);
            output.Flush();
        }
    }

    private void SendHashes(TargetFile file, NeededFile needed, Blocks blocks)
    {
        for (long at = 0; at < needed.Present && !_hasFailed; at += Blocks.PartSize)
        {
            var length = (int)Math.Min(Blocks.PartSize, needed.Present - at);
            var hashes = blocks.HashPart(file, at, length, needed.Hashes);
            output.Write7BitEncodedInt(length);
            output.Write(MemoryMarshal.AsBytes(hashes));
            progress(Math.Clamp(needed.Entry.Facts.Size - at, 0, length));
        }
    }

    /// <returns>False if the source has ended instead.</returns>
    private bool Receive(NeededFile needed)
    {
        var (entry, folder) = (needed.Entry, target.Cursor.Get(needed.Entry.Folder));
        using (var file = target.OpenToWrite(entry))
        {
            var size = needed.Present;
            CopyMessage message;
            while ((message = ReceiveNext()) is CopyMessage.Data or CopyMessage.Hole)
                size = Math.Max(size, ReceiveRange(message, file, needed));
            if (message == CopyMessage.End)
                return false;
            if (message == CopyMessage.Gone)
            {
                folder.Remove(entry.Name);
                return true;
            }
            var complete = input.Read7BitEncodedInt64();
            if (complete != size)
                file.Resize(complete);
        }
        folder.MakeLike(entry.Name, entry.Facts, entry.Attributes);
        return true;
    }

    private CopyMessage ReceiveNext() =>
        input.Receive(CopyMessage.Data, CopyMessage.Hole, CopyMessage.Complete, CopyMessage.Gone, CopyMessage.End);

    /// <returns>The end of the range.</returns>
    private long ReceiveRange(CopyMessage message, TargetFile file, NeededFile needed)
    {
        var at = input.Read7BitEncodedInt64();
        var bytes = _part.AsSpan(0, input.Read7BitEncodedInt());
        if (message == CopyMessage.Hole)
        {
            bytes.Clear();
            file.Zero(at, bytes.Length);
        }
        else
        {
            input.ReadExactly(bytes);
            file.Write(bytes, at);
            Received += bytes.Length;
        }
        KnownHashes.Written(needed.Hashes, at, bytes, _blocks);
        if (at >= needed.Present)
            progress(bytes.Length);
        return at + bytes.Length;
    }
}
