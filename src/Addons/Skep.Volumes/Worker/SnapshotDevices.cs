using System.Runtime.Versioning;
using Skep.Volumes.Files;

namespace Skep.Volumes.Worker;

/// <summary>
/// restic opens files by their paths. An application that swaps a folder for a link meanwhile can make it back up the
/// helper's secrets. The snapshot shows that, because it has the device of each file.
/// </summary>
[SupportedOSPlatform("linux")]
internal static class SnapshotDevices
{
    private const string Secrets = "/run/secrets";

    private static ReadOnlySpan<byte> Field => "\"device_id\":"u8;

    /// <summary>The devices with the helper's own files and environment, as stat numbers them.</summary>
    public static HashSet<ulong> OfHelper(string home, string volume)
    {
        var secrets = Directory.Exists(Secrets) ? Directory.GetFiles(Secrets) : [];
        var devices = secrets.Concat(["/", "/proc", home]).Select(DeviceOf).ToHashSet();
        devices.Remove(DeviceOf(volume));
        return devices;
    }

    /// <param name="listing">The output of restic find --json, which is one line of any length.</param>
    public static HashSet<ulong> In(Stream listing)
    {
        var (devices, matched, number) = (new HashSet<ulong>(), 0, 0ul);
        using var input = new BufferedStream(listing);
        for (int next; (next = input.ReadByte()) >= 0;)
        {
            if (matched < Field.Length)
                matched = next == Field[matched] ? matched + 1 : next == Field[0] ? 1 : 0;
            else if (char.IsAsciiDigit((char)next))
                number = (number * 10) + (ulong)(next - '0');
            else
                (_, matched, number) = (devices.Add(number), 0, 0);
        }
        return devices;
    }

    private static ulong DeviceOf(string path)
    {
        var device = Disk.Look(path)?.FileSystem ?? 0;
        var (major, minor) = (device >> 32, device & uint.MaxValue);
        return ((major & 0xFFFFF000) << 32) | ((major & 0xFFF) << 8) | ((minor & 0xFFFFFF00) << 12) | (minor & 0xFF);
    }
}
