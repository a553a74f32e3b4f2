using Microsoft.Win32.SafeHandles;
using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>What one pass did.</summary>
/// <param name="Files">All that there are.</param>
/// <param name="Size">Their bytes.</param>
/// <param name="Sent">The bytes that travelled.</param>
public sealed record PassResult(long Files, long Size, long Sent);

/// <summary>
/// The side that gets a copy. Each pass makes it the same as the data was at some moment of the pass. While programs change the data, the next pass has only their changes to bring; the last
/// one, when nobody changes it any more, gives a true copy.
/// </summary>
/// <param name="folders">The directory of each volume that becomes a copy. What is only in them goes.</param>
internal sealed class CopyTarget(IReadOnlyDictionary<string, string> folders, BinaryReader input, BinaryWriter output)
{
    /// <summary>Some file systems note times only so exactly, in nanoseconds.</summary>
    private const long Inexact = 2_000_000_000;

    private readonly Dictionary<string, Known> _known = [];
    private readonly KnownHashes _hashes = new();
    private int _pass;
    private long _settled;

    /// <summary>What a file was when its content was asked for last.</summary>
    private readonly record struct Known(ulong Inode, long Changed, bool IsFolder, int Pass);

    /// <param name="isLast">Whether nobody changes the data any more.</param>
    /// <param name="progress">Is told how many bytes are done, of how many.</param>
    /// <param name="isLasting">Whether the copy must outlive a crash of the node.</param>
    /// <exception cref="IOException">The copy cannot be completed.</exception>
    public PassResult Pass(bool isLast, Action<long, long> progress, bool isLasting = true)
    {
        _pass++;
        output.Write(_hashes.Seed);
        output.Write(isLast);
        output.Flush();
        var list = new CopyList();
        while (Next() == CopyMessage.Entry)
            Take(CopyEntry.Read(input), list);
        var settled = input.ReadInt64() - Inexact;
        var volumes = folders.Keys.ToList();
        volumes.ForEach(RemoveOthers);
        var sent = ReadContents(list, progress);
        foreach (var (path, present) in list.Names)
            GiveName(path, present);
        // What happens in a folder changes its time.
        foreach (var entry in list.Folders)
            Disk.MakeLike(Full(entry.Path), entry.Facts, entry.Attributes);
        if (isLasting)
            volumes.ForEach(volume => Disk.Flush(Full(volume)));
        _settled = settled;
        return new PassResult(list.Files, list.Size, sent);
    }

    /// <summary>Makes what has no content, and notes whose content is needed.</summary>
    private void Take(CopyEntry entry, CopyList list)
    {
        var (path, facts) = (Full(entry.Path), entry.Facts);
        list.Files++;
        var isSame = _known.TryGetValue(entry.Path, out var known) && known.Inode == facts.Inode && known.Changed == facts.Changed && known.Changed < _settled;
        _known[entry.Path] = new(facts.Inode, facts.Changed, facts.Kind == FileKind.Folder, _pass);
        if (facts.Kind == FileKind.File)
        {
            list.Size += facts.Size;
            if (facts.Links > 1 && !list.FirstNames.TryAdd((facts.FileSystem, facts.Inode), entry.Path))
            {
                list.Names.Add((entry.Path, list.FirstNames[(facts.FileSystem, facts.Inode)]));
                return;
            }
        }
        if (isSame)
            return;
        var there = Disk.Look(path);
        // A file with several names here might not have them there, so it begins anew.
        if (there is { } other && (other.Kind != facts.Kind || other.Device != facts.Device || (other.Kind != FileKind.Folder && other.Links > 1) || (facts.Kind == FileKind.Link && Disk.TargetOf(path) != entry.Target)))
        {
            Disk.Remove(path);
            there = null;
        }
        switch (facts.Kind)
        {
            case FileKind.File:
                list.Contents.Add((entry, there?.Size ?? 0));
                return;
            case FileKind.Link when there is null:
                Disk.MakeLink(path, entry.Target);
                break;
            case var _ when there is null:
                Disk.Make(path, facts);
                break;
        }
        if (facts.Kind == FileKind.Folder)
            list.Folders.Add(entry);
        else
            Disk.MakeLike(path, facts, entry.Attributes);
    }

    private void RemoveOthers(string folder)
    {
        foreach (var name in Disk.Names(Full(folder)).Where(name => folder.Contains('/') || !VolumeLayout.IsReserved(name)))
        {
            var path = $"{folder}/{name}";
            if (!_known.TryGetValue(path, out var known) || known.Pass != _pass)
            {
                Disk.Remove(Full(path));
                _known.Remove(path);
            }
            else if (known.IsFolder)
            {
                RemoveOthers(path);
            }
        }
    }

    /// <summary>Asks for all contents and writes what comes. Both go on at once, so that neither side waits for the other.</summary>
    /// <returns>The bytes that came.</returns>
    private long ReadContents(CopyList list, Action<long, long> progress)
    {
        var total = list.Contents.Sum(content => content.Entry.Facts.Size);
        long compared = 0, sent = 0, added = 0;
        var asking = Task.Factory.StartNew(() => Ask(list, bytes => progress(Interlocked.Add(ref compared, bytes) + Interlocked.Read(ref added), total)), TaskCreationOptions.LongRunning);
        var buffer = new byte[Blocks.InPart * Blocks.Size];
        foreach (var (entry, had) in list.Contents)
        {
            var path = Full(entry.Path);
            SafeFileHandle? file = null;
            try
            {
                CopyMessage message;
                while ((message = Next()) == CopyMessage.Data)
                {
                    var at = input.ReadInt64();
                    var part = buffer.AsSpan(0, input.ReadInt32());
                    input.BaseStream.ReadExactly(part);
                    RandomAccess.Write(file ??= Disk.OpenToWrite(path), part, at);
                    _hashes.Written(path, at, part.Length);
                    sent += part.Length;
                    if (at >= Whole(had))
                        progress(Interlocked.Read(ref compared) + Interlocked.Add(ref added, part.Length), total);
                }
                if (message == CopyMessage.End)
                    break; // Nobody asks any more. The reason follows below.
                var size = input.ReadInt64();
                if (file is not null || size != Whole(had) || had == 0)
                    RandomAccess.SetLength(file ??= Disk.OpenToWrite(path), size);
            }
            finally
            {
                file?.Dispose();
            }
            Disk.MakeLike(path, entry.Facts, entry.Attributes);
        }
        asking.GetAwaiter().GetResult();
        return Next() == CopyMessage.End ? sent : throw new IOException("the other side sent more than it was asked for");
    }

    private void Ask(CopyList list, Action<int> compared)
    {
        foreach (var (entry, had) in list.Contents)
        {
            output.Write(true);
            output.Write(entry.Path);
            try
            {
                AskForRest(Full(entry.Path), had);
            }
            catch (IOException)
            {
                output.Write7BitEncodedInt(0);
                End();
                throw;
            }
            output.Write7BitEncodedInt(0);
        }
        End();

        void AskForRest(string path, long had)
        {
            _hashes.Resize(path, had);
            if (had == 0)
                return;
            using var file = Disk.OpenToWrite(path);
            // The rest of the last block comes anew.
            var whole = Whole(had);
            if (whole < had)
                RandomAccess.SetLength(file, whole);
            for (long at = 0; at < whole;)
            {
                var length = (int)Math.Min(Blocks.InPart * Blocks.Size, whole - at);
                var hashes = _hashes.Of(path, file, at, length);
                output.Write7BitEncodedInt(length / Blocks.Size);
                output.Write(hashes);
                at += length;
                compared(length);
            }
        }

        void End()
        {
            output.Write(false);
            output.Flush();
        }
    }

    private void GiveName(string path, string present)
    {
        if (Disk.Look(Full(path)) is { } there)
        {
            if (there.Inode == Disk.Look(Full(present))?.Inode)
                return;
            Disk.Remove(Full(path));
        }
        _hashes.Resize(Full(path), 0);
        Disk.MakeName(Full(path), Full(present));
    }

    private CopyMessage Next() => (CopyMessage)input.ReadByte() is var message and not CopyMessage.Fault ? message : throw new IOException(input.ReadString());

    private static long Whole(long size) => size / Blocks.Size * Blocks.Size;

    private string Full(string path) => path.Split('/', 2) is [var volume, var rest] ? $"{folders[volume]}/{rest}" : $"{folders[path]}/.";

    /// <summary>What one pass has heard of.</summary>
    private sealed class CopyList
    {
        public long Files { get; set; }

        public long Size { get; set; }

        /// <summary>Files whose content is needed, with the size that they have here.</summary>
        public List<(CopyEntry Entry, long Had)> Contents { get; } = [];

        public List<CopyEntry> Folders { get; } = [];

        /// <summary>Further names of files, each with the first one.</summary>
        public List<(string Path, string Present)> Names { get; } = [];

        public Dictionary<(ulong FileSystem, ulong Inode), string> FirstNames { get; } = [];
    }
}
