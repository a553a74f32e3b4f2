using System.Runtime.Versioning;

namespace Skep.Rpc.Polling;

/// <summary>The threads that poll connections of one kind. There are as many as processors, and each connection belongs to one of them.</summary>
public sealed class Pollers
{
    private readonly Lazy<Poller[]> _threads;
    private uint _next;

    [SupportedOSPlatform("linux")]
    private Pollers(string name) => _threads = new Lazy<Poller[]>(() => [.. Enumerable.Range(0, Environment.ProcessorCount).Select(number => new Poller($"skep-{name}-{number}"))]);

    /// <summary>For connections whose peers are known.</summary>
    [SupportedOSPlatform("linux")]
    public static Pollers Common { get; } = new("poll");

    /// <summary>For other managers. A busy round over thousands of engines takes longer than an election timeout.</summary>
    [SupportedOSPlatform("linux")]
    public static Pollers Managers { get; } = new("peer");

    /// <summary>For handshakes and for callers that are not known yet. Whatever they do, they keep no known peer waiting.</summary>
    [SupportedOSPlatform("linux")]
    public static Pollers Door { get; } = new("door");

    /// <summary>Returns the threads in turn.</summary>
    internal Poller Next() => _threads.Value[Interlocked.Increment(ref _next) % (uint)_threads.Value.Length];
}
