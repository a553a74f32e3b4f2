using System.Text.Json;
using System.Threading.Channels;

namespace Skep.Edge;

/// <summary>Says when services or certificates change, by the events of the Docker API.</summary>
internal sealed class ServiceEvents(DockerApi api)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>A deployment changes many services, and each look costs the managers a list of all.</summary>
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(200);

    /// <summary>Several changes are one, as long as nobody has looked.</summary>
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    public async Task FollowAsync(CancellationToken cancellation)
    {
        for (var poller = new Poller(TimeProvider.System) { Interval = Pause }; ; await poller.NextAsync(cancellation))
        {
            try
            {
                Filter[] kinds = [Filter.Type("service"), Filter.Type("config")];
                await foreach (var _ in api.EventsAsync(kinds, since: null, until: null, cancellation))
                    _changes.Writer.TryWrite(true);
            }
            catch (Exception e) when (e is CommandException or IOException or HttpRequestException or JsonException)
            {
                // Whoever waits looks after a while anyway, and says what is wrong.
            }
        }
    }

    /// <summary>Waits for a change, but not for ever: events may be lost.</summary>
    public async Task WaitAsync(TimeSpan atMost, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(atMost);
        try
        {
            await _changes.Reader.WaitToReadAsync(limit.Token);
            await Task.Delay(Gather, limit.Token);
            _changes.Reader.TryRead(out _);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
        }
    }
}
