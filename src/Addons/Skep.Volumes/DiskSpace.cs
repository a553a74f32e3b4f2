using Skep.View;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;

namespace Skep.Volumes;

/// <summary>Checks that a node has room for a copy before it begins.</summary>
internal static class DiskSpace
{
    /// <summary>A tenth more, up to this, is left for the services, which go on writing.</summary>
    private const long MaxReserve = 200 << 20;

    public static bool Fits(this DiskReport disk, long bytes) => bytes <= 0 || disk.Free >= WithReserve(bytes);

    /// <param name="purpose">What needs the space.</param>
    /// <exception cref="NodeRefusalException">It does not fit.</exception>
    public static void Require(this DiskReport disk, long bytes, Types.Node node, string purpose)
    {
        if (disk.Fits(bytes))
            return;
        throw new NodeRefusalException(
            $"the disk of {node.Description.Hostname} is too full for {purpose}: "
                + $"{Quantities.Size(WithReserve(bytes))} are needed, {Quantities.Size(disk.Free)} are free",
            "Old and kept copies take space too. See: skep volume ls");
    }

    private static long WithReserve(long bytes) => bytes + Math.Min(MaxReserve, bytes / 10);
}
