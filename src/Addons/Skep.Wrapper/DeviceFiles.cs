using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Skep.Wrapper;

/// <summary>Finds the host's device files.</summary>
[SupportedOSPlatform("linux")]
internal static partial class DeviceFiles
{
    private const int WorkingDirectory = -100;
    private const int NoFollow = 0x100;
    private const uint BasicStats = 0x7ff;
    private const int TypeMask = 0xf000;
    private const int CharacterDevice = 0x2000;
    private const int Folder = 0x4000;
    private const int BlockDevice = 0x6000;

    /// <summary>The device at a path, or all below it. As in Docker, only the path itself may be a link.</summary>
    public static IReadOnlyList<DeviceNode> At(string path) => [.. Search(path, below: "")];

    private static IEnumerable<DeviceNode> Search(string root, string below)
    {
        if (statx(WorkingDirectory, root + below, below.Length == 0 ? 0 : NoFollow, BasicStats, out var file) != 0)
            return [];
        DeviceNode Node(string type) => new(below, type, file.Major, file.Minor, file.Mode & ~TypeMask, file.Uid, file.Gid);
        return (file.Mode & TypeMask) switch
        {
            CharacterDevice => [Node("c")],
            BlockDevice => [Node("b")],
            Folder => EntriesOf(root + below).SelectMany(entry => Search(root, $"{below}/{Path.GetFileName(entry)}")),
            _ => [],
        };
    }

    private static string[] EntriesOf(string folder)
    {
        try
        {
            return Directory.GetFileSystemEntries(folder);
        }
        catch (DirectoryNotFoundException)
        {
            // Its last device was unplugged just now.
            return [];
        }
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(int folder, string path, int flags, uint mask, out FileStatus status);

    /// <summary>struct statx, which is the same on all architectures.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct FileStatus
    {
        [FieldOffset(20)] public uint Uid;
        [FieldOffset(24)] public uint Gid;
        [FieldOffset(28)] public ushort Mode;
        [FieldOffset(128)] public uint Major;
        [FieldOffset(132)] public uint Minor;
    }
}
