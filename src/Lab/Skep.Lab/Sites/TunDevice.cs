using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Skep.Lab.Sites;

/// <summary>A network interface whose IP packets this process reads and writes, without blocking.</summary>
internal sealed unsafe partial class TunDevice : IDisposable
{
    public const string Name = "wan0";
    public const int Mtu = 1500;

    private const int ReadWriteNonBlockingCloseOnExec = 0x2 | 0x800 | 0x80000;
    private const nuint SetInterface = 0x400454ca; // TUNSETIFF
    private const short BareIpPackets = 0x1001; // IFF_TUN | IFF_NO_PI
    private const short Readable = 1; // POLLIN
    private const int RequestBytes = 40;
    private const int FlagsOffset = 16;

    private readonly SafeFileHandle _handle;
    private readonly int _descriptor;

    /// <summary>Creates the interface in the calling thread's network namespace.</summary>
    /// <exception cref="IOException">This kernel or container has no TUN devices.</exception>
    public TunDevice()
    {
        _descriptor = open("/dev/net/tun", ReadWriteNonBlockingCloseOnExec);
        if (_descriptor < 0)
            throw new IOException($"cannot open /dev/net/tun: {Marshal.GetLastPInvokeErrorMessage()}");
        _handle = new(_descriptor, ownsHandle: true);
        var request = stackalloc byte[RequestBytes];
        Encoding.ASCII.GetBytes(Name, new Span<byte>(request, FlagsOffset));
        *(short*)(request + FlagsOffset) = BareIpPackets;
        if (ioctl(_descriptor, SetInterface, request) == 0)
            return;
        var error = Marshal.GetLastPInvokeErrorMessage();
        _handle.Dispose();
        throw new IOException($"cannot create a TUN device: {error}");
    }

    /// <summary>Waits until one of the devices has a packet, or the time is over.</summary>
    public static void Wait(IReadOnlyList<TunDevice> devices, TimeSpan timeout)
    {
        var requests = stackalloc PollRequest[devices.Count];
        for (var i = 0; i < devices.Count; i++)
            requests[i] = new(devices[i]._descriptor, Readable, 0);
        var time = stackalloc long[] { timeout.Ticks / TimeSpan.TicksPerSecond, timeout.Ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick };
        _ = ppoll(requests, (nuint)devices.Count, time, null);
    }

    /// <returns>The length of the packet; 0 if there is none.</returns>
    public int Read(Span<byte> packet)
    {
        fixed (byte* bytes = packet)
            return (int)Math.Max(0, read(_descriptor, bytes, (nuint)packet.Length));
    }

    /// <summary>A packet that the kernel refuses is lost, as on any network.</summary>
    public void Write(ReadOnlySpan<byte> packet)
    {
        fixed (byte* bytes = packet)
            _ = write(_descriptor, bytes, (nuint)packet.Length);
    }

    public void Dispose() => _handle.Dispose();

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int ioctl(int descriptor, nuint request, byte* argument);

    [LibraryImport("libc")]
    private static partial nint read(int descriptor, byte* buffer, nuint length);

    [LibraryImport("libc")]
    private static partial nint write(int descriptor, byte* buffer, nuint length);

    [LibraryImport("libc")]
    private static partial int ppoll(PollRequest* requests, nuint count, long* timeout, void* signals);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct PollRequest(int Descriptor, short Events, short Result);
}
