using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Skep.Rpc.Polling;

/// <summary>
/// A thread that waits for many sockets (Linux' epoll) and runs the readers and writers that wait for them. .NET's own polling hands each event to the thread
/// pool: that costs a change of thread for every call of an engine, and all other work in the pool waits behind thousands of them.
/// </summary>
internal sealed partial class Poller
{
    private const int MaxEvents = 256;

    // These values are from sys/epoll.h.
    private const int Add = 1;
    private const int Delete = 2;
    private const int Modify = 3;
    private const int CloseOnExec = 0x80000;
    private const uint In = 0x1;
    private const uint Out = 0x4;
    private const uint Error = 0x8;
    private const uint HangUp = 0x10;
    private const uint PeerHangUp = 0x2000;
    private const uint EdgeTriggered = 1u << 31;

    // struct epoll_event is packed on x86-64 only.
    private static readonly int DataOffset = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;
    private static readonly int EventBytes = DataOffset + sizeof(ulong);

    private readonly Lock _lock = new();
    private readonly Stack<int> _free = [];
    private readonly int _epoll;
    private PolledStream?[] _streams = new PolledStream?[64];
    private int _used;

    /// <param name="name">The thread's name in ps and top; up to 15 characters.</param>
    [SupportedOSPlatform("linux")]
    public Poller(string name)
    {
        _epoll = epoll_create1(CloseOnExec);
        if (_epoll < 0)
            throw new IOException($"epoll_create1: {Marshal.GetLastPInvokeErrorMessage()}");
        new Thread(Run) { IsBackground = true, Name = name }.Start();
    }

    /// <summary>Begins to tell the stream what its socket is ready for.</summary>
    /// <returns>The stream's place in this poller.</returns>
    /// <exception cref="IOException">The system cannot watch more sockets.</exception>
    public int Watch(PolledStream stream, SafeHandle socket)
    {
        int place;
        lock (_lock)
        {
            if (!_free.TryPop(out place))
                place = _used++;
            if (place == _streams.Length)
                Array.Resize(ref _streams, 2 * place);
            _streams[place] = stream;
        }
        if (Control(Add, place, socket))
            return place;
        var reason = Marshal.GetLastPInvokeErrorMessage();
        Free(place);
        throw new IOException($"epoll_ctl: {reason}");
    }

    /// <summary>Tells the stream once more what its socket is ready for, after all others that are ready now.</summary>
    /// <returns>False when the socket is closed.</returns>
    public bool Again(int place, SafeHandle socket) => Control(Modify, place, socket);

    /// <summary>Tells the stream nothing more, except for events that are already on their way.</summary>
    public void Forget(int place, SafeHandle socket)
    {
        if (!socket.IsClosed)
            Control(Delete, place, socket);
        Free(place);
    }

    private bool Control(int operation, int place, SafeHandle socket)
    {
        Span<byte> wanted = stackalloc byte[EventBytes];
        wanted.Clear();
        MemoryMarshal.Write(wanted, In | Out | PeerHangUp | EdgeTriggered);
        MemoryMarshal.Write(wanted[DataOffset..], (ulong)place);
        try
        {
            return epoll_ctl(_epoll, operation, socket, ref MemoryMarshal.GetReference(wanted)) == 0;
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
    }

    private void Free(int place)
    {
        lock (_lock)
        {
            _streams[place] = null;
            _free.Push(place);
        }
    }

    private void Run()
    {
        var events = new byte[MaxEvents * EventBytes];
        while (true)
        {
            // A negative count means that a signal interrupted the wait.
            var count = epoll_wait(_epoll, ref events[0], MaxEvents, timeout: -1);
            for (var at = 0; at < count * EventBytes; at += EventBytes)
            {
                var ready = MemoryMarshal.Read<uint>(events.AsSpan(at));
                var place = (int)MemoryMarshal.Read<ulong>(events.AsSpan(at + DataOffset));
                // A late event for a closed stream may reach the next stream in its place, which then finds nothing to read.
                Volatile.Read(ref _streams)[place]?.Ready(
                    canRead: (ready & (In | Error | HangUp | PeerHangUp)) != 0,
                    canWrite: (ready & (Out | Error | HangUp)) != 0,
                    ends: (ready & (Error | HangUp | PeerHangUp)) != 0);
            }
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_create1(int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_ctl(int epoll, int operation, SafeHandle socket, ref byte wanted);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_wait(int epoll, ref byte events, int maxEvents, int timeout);
}
