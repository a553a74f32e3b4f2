namespace Skep.Work;

/// <summary>
/// Gives memory back to the system when a burst is over. Skep shares its hosts with the containers, and .NET keeps a grown heap until
/// the next collection, which an idle daemon never needs.
/// </summary>
public sealed class IdleMemory : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>An interval in which fewer bytes were allocated counts as quiet: heartbeats of some hundred nodes.</summary>
    private const long QuietBytes = 4 << 20;

    /// <summary>A collection is worth its pause when a quarter of the heap's size was allocated since the last one, within these bounds.</summary>
    private const long MinWorthBytes = 4 << 20, MaxWorthBytes = 16 << 20;

    /// <summary>A larger heap holds a large cluster. A full collection of it would make a noticeable pause (about a millisecond for each MiB).</summary>
    private const long LargestHeapBytes = 256 << 20;

    private readonly ITimer _timer;
    private long _seen;
    private long _collectedAt = -MaxWorthBytes;

    public IdleMemory(TimeProvider time) => _timer = time.CreateTimer(_ => Look(), null, Interval, Interval);

    public void Dispose() => _timer.Dispose();

    private void Look()
    {
        var allocated = GC.GetTotalAllocatedBytes();
        var quiet = allocated - _seen < QuietBytes;
        _seen = allocated;
        var heap = GC.GetTotalMemory(forceFullCollection: false);
        if (!quiet || allocated - _collectedAt < Math.Clamp(heap / 4, MinWorthBytes, MaxWorthBytes) || heap > LargestHeapBytes)
            return;
        _collectedAt = allocated;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        if (OperatingSystem.IsLinux())
            MallocArenas.Trim();
    }
}
