namespace Skep.Lab.Sites;

/// <summary>The packets that are under way between sites. Each takes half a round trip, unless it is lost. Does no I/O.</summary>
internal sealed class SiteLinks<TPacket>(SiteLayout layout, Random random)
{
    private const int None = -1;

    private readonly PriorityQueue<TPacket, (TimeSpan Due, long Order)> _underway = new();
    private volatile int _cutOff = None;
    private long _sent;

    /// <summary>The site that reaches no other one. Any thread may set it.</summary>
    public int? CutOff
    {
        get => _cutOff is not None and var site ? site : null;
        set => _cutOff = value ?? None;
    }

    public TimeSpan? NextDue => _underway.TryPeek(out _, out var next) ? next.Due : null;

    /// <returns>False if the packet is lost.</returns>
    public bool Send(TPacket packet, int from, int to, TimeSpan now)
    {
        if (from != to && (from == _cutOff || to == _cutOff || random.NextDouble() < layout.Loss))
            return false;
        _underway.Enqueue(packet, (now + (layout.Map.RoundTrip(from, to) / 2), _sent++));
        return true;
    }

    public bool TryReceive(TimeSpan now, [System.Diagnostics.CodeAnalysis.MaybeNullWhen(false)] out TPacket packet)
    {
        packet = default;
        return NextDue <= now && _underway.TryDequeue(out packet, out _);
    }
}
