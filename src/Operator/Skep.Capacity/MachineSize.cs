using System.Numerics;

namespace Skep.Capacity;

/// <summary>A machine for a manager. Its sizes are powers of two, as they are usually sold.</summary>
internal readonly record struct MachineSize(int Cores, int MemoryGiB, int DiskGiB)
{
    /// <summary>One core is for the leader's loop, which is one thread, and one for everything else, so that heartbeats never wait for a decision.</summary>
    private const int LeastCores = 2;

    private const double GiB = 1L << 30;

    /// <param name="memoryBytes">The memory that skepd needs. What the system and the engine beside it need is added.</param>
    public static MachineSize For(double cores, double memoryBytes, double diskBytes) =>
        new(Math.Max(LeastCores, PowerOfTwo(cores)), PowerOfTwo((memoryBytes / GiB) + SystemGiB), PowerOfTwo(diskBytes / GiB));

    /// <summary>The memory of a Debian host with an idle engine.</summary>
    private const double SystemGiB = 0.5;

    private static int PowerOfTwo(double atLeast) => (int)BitOperations.RoundUpToPowerOf2((uint)Math.Ceiling(Math.Clamp(atLeast, 1, 1 << 30)));
}
