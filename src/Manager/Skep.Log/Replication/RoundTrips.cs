using System.Collections.Concurrent;

namespace Skep.Log.Replication;

/// <summary>Passes messages on, and measures how long the other members take to answer the leader's heartbeats.</summary>
internal sealed class RoundTrips(ITransport transport, TimeProvider time) : ITransport
{
    /// <summary>A heartbeat that is not answered by then is lost.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<ulong, Beat> _beats = new();

    /// <summary>The last answer's time; null if this member did not ask, or heard nothing.</summary>
    public TimeSpan? To(ulong id) => _beats.TryGetValue(id, out var beat) ? beat.Took : null;

    public void Send(IReadOnlyList<Message> messages)
    {
        var now = time.GetTimestamp();
        foreach (var message in messages)
        {
            if (message.Type != MessageType.Heartbeat)
                continue;
            var beat = _beats.GetValueOrDefault(message.To);
            if (beat.Sent is not { } sent || time.GetElapsedTime(sent, now) > Longest)
                _beats[message.To] = new Beat(now, beat.Sent is null ? beat.Took : null);
        }
        transport.Send(messages);
    }

    public void Hear(Message message)
    {
        if (message.Type == MessageType.HeartbeatResponse && _beats.TryGetValue(message.From, out var beat) && beat.Sent is { } sent)
            _beats[message.From] = new Beat(null, time.GetElapsedTime(sent));
    }

    /// <param name="Sent">When the heartbeat was sent whose answer is waited for.</param>
    private readonly record struct Beat(long? Sent, TimeSpan? Took);
}
