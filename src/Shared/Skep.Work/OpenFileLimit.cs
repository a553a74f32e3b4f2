using System.Runtime.InteropServices;

namespace Skep.Work;

/// <summary>
/// The limit on this process's open files, sockets included. The ordinary .NET runtime raises it at start, but a native
/// program must do so itself. Docker 29 starts containers with a soft limit of 1,024.
/// </summary>
public static partial class OpenFileLimit
{
    /// <summary>OPEN_MAX. macOS reports an infinite hard limit, but may refuse a soft limit above this one.</summary>
    private const ulong MacOSMaximum = 10_240;

    /// <summary>The soft limit; <see cref="int.MaxValue"/> if there is none.</summary>
    public static int Current =>
        getrlimit(Resource, out var limit) == 0 ? (int)Math.Min(limit.Soft, int.MaxValue) : int.MaxValue;

    /// <summary>RLIMIT_NOFILE.</summary>
    private static int Resource => OperatingSystem.IsMacOS() ? 8 : 7;

    /// <summary>Raises the soft limit to the hard limit. If the system refuses, the limit stays as it is.</summary>
    public static void Raise()
    {
        if (getrlimit(Resource, out var limit) == 0)
            _ = TryRaiseTo(OperatingSystem.IsMacOS() ? Math.Min(limit.Hard, MacOSMaximum) : limit.Hard);
    }

    /// <summary>Raises the soft limit to at least this number. Only root may go above the hard limit.</summary>
    /// <returns>False if the system refuses.</returns>
    public static bool TryRaiseTo(ulong files) => getrlimit(Resource, out var limit) != 0 || limit.Soft >= files
        || setrlimit(Resource, new() { Soft = files, Hard = Math.Max(limit.Hard, files) }) == 0;

    [LibraryImport("libc")]
    private static partial int getrlimit(int resource, out Limit limit);

    [LibraryImport("libc")]
    private static partial int setrlimit(int resource, in Limit limit);

    private struct Limit
    {
        public ulong Soft;
        public ulong Hard;
    }
}
