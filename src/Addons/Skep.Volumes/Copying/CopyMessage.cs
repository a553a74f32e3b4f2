using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>What the side with the data says.</summary>
internal enum CopyMessage : byte
{
    /// <summary>A file that is there. Folders come before what is in them.</summary>
    Entry = 1,

    /// <summary>There are no more files, or all that were asked for have been sent.</summary>
    End = 2,

    /// <summary>A part of the file that was asked for.</summary>
    Data = 3,

    /// <summary>That file is complete.</summary>
    Complete = 4,

    /// <summary>It cannot go on. The text says why.</summary>
    Fault = 5,
}

/// <summary>A file of the side with the data.</summary>
/// <param name="Path">The volume, and what is below it.</param>
/// <param name="Target">Where a link leads; empty for anything else.</param>
internal sealed record CopyEntry(string Path, FileFacts Facts, string Target, IReadOnlyDictionary<string, byte[]> Attributes)
{
    public void Write(BinaryWriter output)
    {
        var f = Facts;
        output.Write(Path);
        output.Write(f.Mode);
        output.Write(f.Owner);
        output.Write(f.Group);
        output.Write(f.Size);
        output.Write(f.Allocated);
        output.Write(f.Links);
        output.Write(f.Inode);
        output.Write(f.FileSystem);
        output.Write(f.Device);
        output.Write((long)(f.Modified >> 64));
        output.Write((ulong)f.Modified);
        output.Write(f.Changed);
        output.Write(Target);
        output.Write7BitEncodedInt(Attributes.Count);
        foreach (var (name, value) in Attributes)
        {
            output.Write(name);
            output.Write7BitEncodedInt(value.Length);
            output.Write(value);
        }
    }

    public static CopyEntry Read(BinaryReader input)
    {
        var path = input.ReadString();
        var facts = new FileFacts(input.ReadUInt32(), input.ReadUInt32(), input.ReadUInt32(), input.ReadInt64(), input.ReadInt64(), input.ReadUInt32(), input.ReadUInt64(), input.ReadUInt64(), input.ReadUInt64(), new Int128(input.ReadUInt64(), input.ReadUInt64()), input.ReadInt64(), 0);
        var target = input.ReadString();
        var attributes = new Dictionary<string, byte[]>();
        for (var left = input.Read7BitEncodedInt(); left > 0; left--)
            attributes.Add(input.ReadString(), input.ReadBytes(input.Read7BitEncodedInt()));
        return new CopyEntry(path, facts, target, attributes);
    }
}
