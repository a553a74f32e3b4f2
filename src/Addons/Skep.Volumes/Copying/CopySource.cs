using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>The side with the data: it tells what is there, and sends what the other side asks for.</summary>
/// <param name="folders">The directory of each volume.</param>
internal sealed class CopySource(IReadOnlyDictionary<string, string> folders, BinaryReader input, BinaryWriter output)
{
    private readonly byte[] _part = new byte[Blocks.InPart * Blocks.Size];
    private readonly byte[] _own = new byte[Blocks.InPart * Blocks.HashSize];

    /// <summary>Does what the other side asks for until it ends.</summary>
    public void Run()
    {
        try
        {
            while (true)
                Pass(seed: input.ReadInt64(), isLast: input.ReadBoolean());
        }
        catch (EndOfStreamException)
        {
            // There is nobody left who would want it.
        }
        catch (IOException e)
        {
            output.Write((byte)CopyMessage.Fault);
            output.Write(e.Message);
            output.Flush();
            throw;
        }
    }

    private void Pass(long seed, bool isLast)
    {
        // Programs may change mapped files without changing their times, until the changes have been written to the disk.
        var volumes = folders.Keys.ToList();
        foreach (var volume in isLast ? [] : volumes)
            Disk.Flush(Full(volume));
        var began = (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).Ticks * 100;
        volumes.ForEach(Tell);
        output.Write((byte)CopyMessage.End);
        output.Write(began);
        output.Flush();
        while (input.ReadBoolean())
            Send(input.ReadString(), seed);
        output.Write((byte)CopyMessage.End);
        output.Flush();
    }

    private void Tell(string path)
    {
        var full = Full(path);
        if (Disk.Look(full) is not { } facts)
        {
            if (!path.Contains('/'))
                Disk.Names(full);
            return;
        }
        List<string> names;
        try
        {
            var entry = new CopyEntry(path, facts, facts.Kind == FileKind.Link ? Disk.TargetOf(full) : "", Disk.AttributesOf(full));
            output.Write((byte)CopyMessage.Entry);
            entry.Write(output);
            names = facts.Kind == FileKind.Folder ? Disk.Names(full) : [];
        }
        catch (IOException) when (Disk.Look(full) is null)
        {
            // It has just been removed. The next pass knows.
            return;
        }
        foreach (var name in names.Where(name => path.Contains('/') || !VolumeLayout.IsReserved(name)))
            Tell($"{path}/{name}");
    }

    /// <summary>Sends the blocks of a file whose hashes are others there, and all that is behind them. The request goes on while the file is read.</summary>
    private void Send(string path, long seed)
    {
        using var file = Disk.OpenToRead(Full(path));
        long at = 0;
        for (int count; (count = input.Read7BitEncodedInt()) > 0; at += count * Blocks.Size)
        {
            var theirs = input.ReadBytes(count * Blocks.HashSize);
            if (file is null)
                continue;
            var read = Blocks.Read(file, _part.AsSpan(0, count * Blocks.Size), at);
            var whole = read / Blocks.Size;
            Blocks.Hash(_part.AsSpan(0, whole * Blocks.Size), seed, _own);
            bool IsOther(int block) => block >= whole || !_own.AsSpan(block * Blocks.HashSize, Blocks.HashSize).SequenceEqual(theirs.AsSpan(block * Blocks.HashSize, Blocks.HashSize));
            for (var block = 0; block * Blocks.Size < read; block++)
            {
                if (!IsOther(block))
                    continue;
                var first = block;
                while ((block + 1) * Blocks.Size < read && IsOther(block + 1))
                    block++;
                Data(at + (first * Blocks.Size), _part.AsSpan((first * Blocks.Size)..Math.Min(read, (block + 1) * Blocks.Size)));
            }
        }
        var size = file is null ? 0 : RandomAccess.GetLength(file);
        while (file is not null && at < size)
        {
            (at, var end) = Disk.NextData(file, at, size);
            while (at < end)
            {
                var read = Blocks.Read(file, _part.AsSpan(0, (int)Math.Min(_part.Length, end - at)), at);
                if (read == 0)
                    size = end = at; // It got shorter meanwhile.
                else
                    Data(at, _part.AsSpan(0, read));
                at += read;
            }
        }
        output.Write((byte)CopyMessage.Complete);
        output.Write(size);
    }

    private void Data(long at, ReadOnlySpan<byte> bytes)
    {
        output.Write((byte)CopyMessage.Data);
        output.Write(at);
        output.Write(bytes.Length);
        output.Write(bytes);
    }

    private string Full(string path) => path.Split('/', 2) is [var volume, var rest] ? $"{folders[volume]}/{rest}" : $"{folders[path]}/.";
}
