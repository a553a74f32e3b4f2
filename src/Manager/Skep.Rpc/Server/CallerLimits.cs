namespace Skep.Rpc.Server;

/// <summary>How much callers of one kind may use of a manager.</summary>
public sealed record CallerLimits
{
    /// <summary>
    /// A caller without a valid certificate, which may be anyone. It needs two small calls: one for the root certificate, and one for its own certificate, for which it may
    /// have to wait.
    /// </summary>
    public static CallerLimits Stranger { get; } = new()
    {
        Calls = 8,
        StreamWindow = 64 * 1024,
        Window = 128 * 1024,
        Unsent = 8 * 1024,
        Flooded = 16 * 1024,
        Received = 256 * 1024,
        Lifetime = TimeSpan.FromMinutes(2),
        Idle = TimeSpan.FromSeconds(10),
        Unread = TimeSpan.FromSeconds(5),
        Connections = 512,
        ConnectionsOfOne = 512,
        Held = 16 << 20,
        HeldOfOne = 16 << 20,
    };

    /// <summary>An engine. It needs the few streams of its session, and one for every reader of logs.</summary>
    public static CallerLimits Worker { get; } = new()
    {
        Calls = 96,
        StreamWindow = 128 * 1024,
        Window = 1024 * 1024,
        Unsent = 64 * 1024,
        Flooded = 128 * 1024,
        Received = long.MaxValue,
        Lifetime = TimeSpan.MaxValue,
        Idle = TimeSpan.MaxValue,
        Unread = TimeSpan.FromSeconds(30),
        Connections = 50_000,
        ConnectionsOfOne = 16,
        Held = 512 << 20,
        HeldOfOne = 20 << 20,
    };

    /// <summary>Another manager. Managers send each other their engines' reports, and the log.</summary>
    public static CallerLimits Manager { get; } = Worker with { ConnectionsOfOne = 64, HeldOfOne = 128 << 20 };

    /// <summary>How many calls may run on a connection at a time. A call counts until its method has ended.</summary>
    public required int Calls { get; init; }

    /// <summary>How many bytes a caller may send on a stream before the method takes them.</summary>
    public required int StreamWindow { get; init; }

    /// <summary>How many bytes a caller may send on all streams before they are read. Bytes that wait for a method do not count, so that no stream holds up others.</summary>
    public required int Window { get; init; }

    /// <summary>Messages of streams wait while this many bytes are unsent.</summary>
    public required int Unsent { get; init; }

    /// <summary>
    /// Requests wait while this many bytes are unsent. Only answers to requests can add up to so many, never messages of streams: a caller that reads its streams slowly
    /// must still be heard, or its heartbeats are missed.
    /// </summary>
    public required int Flooded { get; init; }

    /// <summary>How many bytes a caller may send on a connection in all.</summary>
    public required long Received { get; init; }

    /// <summary>How long a connection may last.</summary>
    public required TimeSpan Lifetime { get; init; }

    /// <summary>How long a connection may be silent while no call is open.</summary>
    public required TimeSpan Idle { get; init; }

    /// <summary>How long a write may wait without the network taking any of its bytes.</summary>
    public required TimeSpan Unread { get; init; }

    /// <summary>How many connections all callers of the kind may have together.</summary>
    public required int Connections { get; init; }

    /// <summary>How many connections one node, or one address, may have.</summary>
    public required int ConnectionsOfOne { get; init; }

    /// <summary>How many bytes of unfinished requests and waiting answers may be held for all callers of the kind.</summary>
    public required long Held { get; init; }

    /// <summary>The same for one node, or one address.</summary>
    public required long HeldOfOne { get; init; }
}
