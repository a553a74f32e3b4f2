using System.Buffers.Binary;
using System.Text;
using Skep.Volumes.Files;

namespace Skep.UnitTests.Volumes;

/// <summary>
/// Fills a directory with files of all kinds, and changes them. The same seed makes the same changes to the same tree.
/// As root, it also uses other owners, devices and trusted attributes. See <see cref="Rsync"/> for comparing trees.
/// </summary>
/// <param name="root">An existing directory. The entries of <see cref="VolumeLayout"/> in it are left alone.</param>
internal sealed class RandomTree(int seed, string root)
{
    private const long Second = 1_000_000_000;
    private const string AccessAcl = "system.posix_acl_access";
    private const string DefaultAcl = "system.posix_acl_default";

    private static readonly bool s_isRoot = Environment.IsPrivilegedProcess;

    /// <summary>One character for each byte: the last two are not UTF-8.</summary>
    private static readonly string[] s_names =
    [
        "a", "b", "c", "d", "A", "data.db", ".hidden", "...", "-rf", " two words ", "line\nbreak", "*?[x]\\", "\"'$HOME",
        VolumeLayout.Aside, VolumeLayout.Incoming, new('n', 255), Encoding.Latin1.GetString("日本語"u8), "caf\u00e9", "\u00ff\u00fe",
    ];

    private static readonly string[] s_linkTargets = ["a", "../b", "/", "/etc/passwd", "../../../..", "nowhere//at/./all/"];

    /// <summary>Around the limits of the copy's blocks and buffers.</summary>
    private static readonly int[] s_sizes = [0, 1, 100, 4096, 16383, 16384, 16385, 40_000, 1 << 20, (2 << 20) + 5000];

    private readonly Random _random = new(seed);

    public bool HasSockets { get; init; } = true;

    public bool HasDevices { get; init; } = s_isRoot;

    public bool HasTrustedAttributes { get; init; } = s_isRoot;

    /// <summary>Whether anything but regular files gets hard links.</summary>
    public bool HasSpecialHardLinks { get; init; } = true;

    /// <summary>Whether targets of symlinks may be invalid UTF-8.</summary>
    public bool HasRawLinkTargets { get; init; } = true;

    /// <summary>Whether times may be before 1970 or after 2262.</summary>
    public bool HasOddDates { get; init; } = true;

    /// <summary>Adds about this many entries, and changes the root's own metadata.</summary>
    public void Fill(int entries)
    {
        for (; entries > 0; entries--)
            Add();
        ChangeMetadata(root);
    }

    public void Mutate(int changes)
    {
        Action[] mutations = [Add, Add, Remove, Rename, Replace, Edit, Edit, Edit, () => ChangeMetadata(Pick(_ => true) ?? root)];
        for (; changes > 0; changes--)
            OneOf(mutations)();
    }

    /// <summary>Changes only the content of files.</summary>
    public void Edit(int changes)
    {
        for (; changes > 0; changes--)
            Edit();
    }

    private void Add()
    {
        if (FreePath() is { } path)
            Create(path);
    }

    private void Remove()
    {
        if (Pick(_ => true) is { } path)
            Disk.Remove(path);
    }

    private void Rename()
    {
        if (Pick(_ => true) is { } path && FreePath() is { } to && !to.StartsWith($"{path}/", StringComparison.Ordinal))
            Disk.Rename(path, to);
    }

    private void Replace()
    {
        if (Pick(_ => true) is not { } path)
            return;
        Disk.Remove(path);
        Create(path);
    }

    private void Create(string path)
    {
        switch (_random.Next(12))
        {
            case < 3:
                Make(path, FileKind.Folder);
                break;
            case 3:
                Disk.MakeLink(path, HasRawLinkTargets && _random.Next(4) == 0 ? "caf\u00e9" : OneOf(s_linkTargets));
                break;
            case 4 or 5 when Pick(kind => HasSpecialHardLinks ? kind != FileKind.Folder : kind == FileKind.File) is { } other:
                Disk.MakeName(path, other);
                break;
            case 6:
                var device = HasDevices ? OneOf([FileKind.CharacterDevice, FileKind.BlockDevice]) : FileKind.Pipe;
                Make(path, OneOf([FileKind.Pipe, HasSockets ? FileKind.Socket : FileKind.Pipe, device]));
                break;
            default:
                using (var file = Disk.OpenToWrite(path))
                    RandomAccess.Write(file, Bytes(OneOf(s_sizes)), _random.Next(6) == 0 ? _random.Next(4 << 20) : 0);
                break;
        }
        ChangeMetadata(path);
    }

    private void Make(string path, FileKind kind)
    {
        // Major number 240 is reserved for local use, and has no driver.
        var device = kind is FileKind.CharacterDevice or FileKind.BlockDevice ? (240UL << 32) | (uint)_random.Next(300) : 0;
        Disk.Make(path, default(FileFacts) with { Mode = (uint)kind | 0x1C0, Device = device });
    }

    /// <summary>Overwrites, appends, truncates or makes holes. Half of the time, the date stays as it was.</summary>
    private void Edit()
    {
        if (Pick(kind => kind == FileKind.File) is not { } path)
            return;
        var (before, attributes) = (Disk.Look(path)!.Value, Disk.AttributesOf(path));
        using (var file = Disk.OpenToWrite(path))
        {
            var at = _random.NextInt64(before.Size);
            switch (_random.Next(5))
            {
                case < 2:
                    RandomAccess.Write(file, Bytes((int)Math.Min(before.Size - at, OneOf(s_sizes))), at);
                    break;
                case 2:
                    RandomAccess.Write(file, Bytes(OneOf(s_sizes)), before.Size);
                    break;
                case 3:
                    RandomAccess.SetLength(file, _random.NextInt64(2 * before.Size));
                    break;
                default:
                    RandomAccess.SetLength(file, at);
                    RandomAccess.SetLength(file, before.Size);
                    break;
            }
        }
        if (_random.Next(2) == 0)
            Disk.MakeLike(path, before, attributes);
    }

    private void ChangeMetadata(string path)
    {
        var facts = Disk.Look(path)!.Value;
        // Other users must keep their access to the files.
        facts = facts with { Mode = (uint)facts.Kind | (uint)_random.Next(0x1000) | (s_isRoot ? 0u : 0x1C0), Modified = Date() };
        if (s_isRoot)
            facts = facts with { Owner = OneOf([0u, 999u, 70_000u]), Group = OneOf([0u, 999u, 70_000u]) };
        Disk.MakeLike(path, facts, Attributes(facts.Kind));
    }

    private Dictionary<string, byte[]> Attributes(FileKind kind)
    {
        var attributes = new Dictionary<string, byte[]>();
        void Sometimes(bool isPossible, string name, byte[] value)
        {
            if (isPossible && _random.Next(4) == 0)
                attributes[name] = value;
        }
        var takesUserAttributes = kind is FileKind.File or FileKind.Folder;
        Sometimes(takesUserAttributes, "user.comment", Bytes(_random.Next(200)));
        Sometimes(takesUserAttributes, "user.empty", []);
        Sometimes(HasTrustedAttributes, "trusted.label", Bytes(8));
        Sometimes(kind != FileKind.Link, AccessAcl, Acl((uint)_random.Next(70, 80)));
        Sometimes(kind == FileKind.Folder, DefaultAcl, Acl((uint)_random.Next(70, 80)));
        // Version 2, with cap_net_bind_service permitted.
        Sometimes(s_isRoot && kind == FileKind.File, "security.capability", [0, 0, 0, 2, 0, 4, .. new byte[14]]);
        return attributes;
    }

    /// <summary>The attribute for user::rwx, user:USER:rwx, group::r-x, mask::rwx, other::---.</summary>
    public static byte[] Acl(uint user)
    {
        (byte Tag, byte Permissions, uint Id)[] entries = [(1, 7, ~0u), (2, 7, user), (4, 5, ~0u), (16, 7, ~0u), (32, 0, ~0u)];
        var acl = new byte[4 + (8 * entries.Length)];
        acl[0] = 2;
        foreach (var (index, entry) in entries.Index())
        {
            var bytes = acl.AsSpan(4 + (8 * index));
            (bytes[0], bytes[2]) = (entry.Tag, entry.Permissions);
            BinaryPrimitives.WriteUInt32LittleEndian(bytes[4..], entry.Id);
        }
        return acl;
    }

    private Int128 Date()
    {
        // 1969-07-20 20:17:40, the last second of 1969, 1970, 2038 and 2300.
        var isOdd = HasOddDates && _random.Next(3) == 0;
        var seconds = isOdd ? OneOf([-14_182_940, -1, 0, 1L << 31, 10_413_792_000]) : 1_700_000_000 + _random.Next(3);
        return ((Int128)seconds * Second) + (_random.Next(2) * _random.NextInt64(Second));
    }

    private string? FreePath()
    {
        var folder = _random.Next(4) == 0 ? root : Pick(kind => kind == FileKind.Folder) ?? root;
        var name = OneOf(s_names);
        var path = $"{folder}/{name}";
        var isReserved = folder == root && VolumeLayout.IsReserved(name);
        return isReserved || path.Length > root.Length + 600 || Disk.Look(path) is not null ? null : path;
    }

    private string? Pick(Func<FileKind, bool> isWanted) =>
        Below(root).Where(entry => isWanted(entry.Kind)).ToArray() is [_, ..] entries ? OneOf(entries).Path : null;

    private IEnumerable<(string Path, FileKind Kind)> Below(string folder) =>
        from name in Disk.Names(folder).Order(StringComparer.Ordinal)
        where folder != root || !VolumeLayout.IsReserved(name)
        let path = $"{folder}/{name}"
        let kind = Disk.Look(path)!.Value.Kind
        from entry in (kind == FileKind.Folder ? Below(path) : []).Prepend((path, kind))
        select entry;

    private T OneOf<T>(T[] choices) => choices[_random.Next(choices.Length)];

    private byte[] Bytes(int count)
    {
        // A seeded Random fills buffers slowly, and a prime period makes all blocks differ.
        var pattern = new byte[251];
        _random.NextBytes(pattern);
        var bytes = new byte[count];
        for (var at = 0; at < count; at += pattern.Length)
            pattern.AsSpan(0, Math.Min(pattern.Length, count - at)).CopyTo(bytes.AsSpan(at));
        return bytes;
    }
}
