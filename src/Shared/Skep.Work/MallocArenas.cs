using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Skep.Work;

/// <summary>Limits the memory that glibc holds for a server: mostly OpenSSL's, some 50 KB for each connection.</summary>
[SupportedOSPlatform("linux")]
public static partial class MallocArenas
{
    /// <summary>M_ARENA_MAX of mallopt(3).</summary>
    private const int MaxArenas = -8;

    /// <summary>
    /// Makes glibc use two arenas instead of up to eight for each processor. Memory that many threads allocate and free would be scattered over all arenas,
    /// and none could be given back whole. Without glibc this changes nothing.
    /// </summary>
    public static void Few()
    {
        try
        {
            _ = mallopt(MaxArenas, 2);
        }
        catch (EntryPointNotFoundException)
        {
            // Another C library has no arenas.
        }
    }

    /// <summary>Gives free memory back to the system. glibc would keep what hundreds of handshakes needed at once.</summary>
    public static void Trim()
    {
        try
        {
            _ = malloc_trim(0);
        }
        catch (EntryPointNotFoundException)
        {
            // Another C library does not have this function.
        }
    }

    [LibraryImport("libc")]
    private static partial int malloc_trim(nuint keep);

    [LibraryImport("libc")]
    private static partial int mallopt(int parameter, int value);
}
