using System.Collections.ObjectModel;
using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>A file of the source.</summary>
/// <param name="Folder">The volume's name, and the path of the file's directory in it.</param>
/// <param name="Facts">Only what the target needs is sent.</param>
/// <param name="IsUnchanged">Whether the previous pass has copied it as it is. It then has no target or attributes.</param>
internal sealed record CopyEntry(string Folder, string Name, FileFacts Facts, bool IsUnchanged)
{
    /// <summary>The name of the entry for a volume's own directory.</summary>
    public const string Root = ".";

    private const byte Unchanged = 1;
    private const byte HardLinked = 2;

    /// <summary>Where a symlink leads.</summary>
    public string Target { get; init; } = "";

    public IReadOnlyDictionary<string, byte[]> Attributes { get; init; } = ReadOnlyDictionary<string, byte[]>.Empty;

    /// <summary>Its position in the listing of this pass, by which the target asks for it.</summary>
    public int Index { get; init; }

    public string Path => $"{Folder}/{Name}";

    public bool IsHardLinked => Facts.Links > 1 && Facts.Kind != FileKind.Folder;

    public void Write(BinaryWriter output)
    {
        output.Write(Name);
        output.Write((byte)((IsUnchanged ? Unchanged : 0) | (IsHardLinked ? HardLinked : 0)));
        if (IsHardLinked)
            WriteNumbers(output, Facts.Links, (long)Facts.FileSystem, (long)Facts.Inode);
        if (IsUnchanged)
            return;
        var (seconds, nanoseconds) = Facts.ModifiedParts;
        WriteNumbers(output, Facts.Mode, Facts.Owner, Facts.Group, Facts.Size, (long)Facts.Device, seconds, nanoseconds);
        output.Write(Target);
        output.Write7BitEncodedInt(Attributes.Count);
        foreach (var (name, value) in Attributes)
        {
            output.Write(name);
            output.Write7BitEncodedInt(value.Length);
            output.Write(value);
        }
    }

    public static CopyEntry Read(BinaryReader input, string folder, int index)
    {
        long Number() => input.Read7BitEncodedInt64();

        var name = input.ReadString();
        if (name is "" or ".." || name.AsSpan().ContainsAny('/', '\0'))
            throw new IOException($"invalid file name from the source: {name}");
        var flags = input.ReadByte();
        var facts = default(FileFacts);
        if ((flags & HardLinked) != 0)
            facts = facts with { Links = (uint)Number(), FileSystem = (ulong)Number(), Inode = (ulong)Number() };
        if ((flags & Unchanged) != 0)
            return new CopyEntry(folder, name, facts, IsUnchanged: true);
        facts = facts with
        {
            Mode = (uint)Number(),
            Owner = (uint)Number(),
            Group = (uint)Number(),
            Size = Number(),
            Device = (ulong)Number(),
            Modified = ((Int128)Number() * FileFacts.Second) + Number(),
        };
        return new CopyEntry(folder, name, facts, IsUnchanged: false)
        {
            Index = index,
            Target = input.ReadString(),
            Attributes = ReadAttributes(input),
        };
    }

    private static void WriteNumbers(BinaryWriter output, params ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
            output.Write7BitEncodedInt64(number);
    }

    private static IReadOnlyDictionary<string, byte[]> ReadAttributes(BinaryReader input)
    {
        var count = input.Read7BitEncodedInt();
        if (count == 0)
            return ReadOnlyDictionary<string, byte[]>.Empty;
        var attributes = new Dictionary<string, byte[]>();
        for (; count > 0; count--)
            attributes[input.ReadString()] = input.ReadBytes(input.Read7BitEncodedInt());
        return attributes;
    }
}
