using System.Text.Json;
using System.Threading.Channels;
using Skep.Api.Swarm.Access;
using Skep.Api.Swarm.Events;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/events: merges the local engine's events and the cluster's events.</summary>
internal sealed class EventEndpoints(SwarmAccess swarm, SwarmEventLog events, TimeProvider time)
{
    /// <summary>The longest message of the engine. A longer one ends the stream.</summary>
    private const int MaxMessageBytes = 1 << 20;

    public void Map(ApiRoutes routes) => routes.Map("GET", "/events", StreamAsync);

    private async Task StreamAsync(ApiContext context)
    {
        var since = context.UnixTime("since");
        var until = context.UnixTime("until");
        if (since > until)
            throw new ApiException(400, $"`since` time ({context.Query("since")}) cannot be after `until` time ({context.Query("until")})");
        var filter = FilterOf(context);
        if (swarm.Store is null && swarm.Lifecycle.Status.State == LocalNodeState.Inactive && until <= time.GetUtcNow())
        {
            await context.ForwardAsync();
            return;
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.Aborted);
        var (past, future) = events.Listen();
        try
        {
            // The engine's stream is opened before the answer begins, so that the client still gets an error of the engine.
            await using var local = context.Engine.IsConfigured
                ? await context.Engine.OpenStreamAsync(await context.PathForEngineAsync(), stop.Token)
                : null;
            using var output = new EventWriter(await context.StartStreamAsync("application/json"));
            await context.Http.Response.Body.FlushAsync(stop.Token);
            if (since is not null || until is not null)
                await WritePastAsync(past, since, until, filter, output, stop.Token);
            if (until <= time.GetUtcNow())
            {
                if (local is not null)
                    await CopyLinesAsync(local, output, stop.Token);
                return;
            }
            await FollowAsync(local, future, until, filter, output, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The client is gone, or the requested time is over.
        }
        finally
        {
            events.Forget(future);
        }
    }

    /// <summary>Gives the message for each event that the client may see and has asked for.</summary>
    private Func<SwarmEvent, Types.EventMessage?> FilterOf(ApiContext context)
    {
        var (filter, space) = (new EventFilter(context.Filters()), context.Namespace);
        return happened => (space.Length == 0 ? happened.Message : swarm.Store?.Read(state => NamespacePast.Of(state, space, happened.Message, happened.NodeOwner))) is { } message && filter.Matches(message) ? message : null;
    }

    private static async Task WritePastAsync(
        IReadOnlyList<SwarmEvent> past, DateTimeOffset? since, DateTimeOffset? until, Func<SwarmEvent, Types.EventMessage?> filter, EventWriter output, CancellationToken cancellation)
    {
        foreach (var message in past.Select(filter).OfType<Types.EventMessage>())
        {
            var at = DateTimeOffset.UnixEpoch.AddTicks(message.TimeNano / 100);
            if ((since is null || at >= since) && (until is null || at <= until))
                await output.WriteAsync(message, cancellation);
        }
    }

    /// <summary>Sends new events until the requested time is over, the client is gone, or the engine ends its stream. After the latter, the client must call again.</summary>
    private async Task FollowAsync(
        Stream? local, Channel<SwarmEvent> future, DateTimeOffset? until, Func<SwarmEvent, Types.EventMessage?> filter, EventWriter output, CancellationTokenSource stop)
    {
        List<Task> parts = [WriteSwarmEventsAsync(future, filter, output, stop.Token)];
        if (local is not null)
            parts.Add(CopyLinesAsync(local, output, stop.Token));
        if (until is { } end)
            parts.Add(Task.Delay(end - time.GetUtcNow(), time, stop.Token));
        var first = await Task.WhenAny(parts);
        await stop.CancelAsync();
        try
        {
            await Task.WhenAll(parts);
        }
        catch (OperationCanceledException)
        {
            // The other tasks end, because they were cancelled.
        }
        await first;
    }

    private static async Task WriteSwarmEventsAsync(Channel<SwarmEvent> future, Func<SwarmEvent, Types.EventMessage?> filter, EventWriter output, CancellationToken cancellation)
    {
        await foreach (var happened in future.Reader.ReadAllAsync(cancellation))
        {
            if (filter(happened) is { } message)
                await output.WriteAsync(message, cancellation);
        }
    }

    /// <summary>Copies the engine's messages, one per line. Only whole lines are written, so that the two streams do not mix within a line.</summary>
    private static async Task CopyLinesAsync(Stream from, EventWriter output, CancellationToken cancellation)
    {
        var buffer = new byte[16 * 1024];
        var length = 0;
        while (true)
        {
            if (length == buffer.Length)
            {
                if (length >= MaxMessageBytes)
                    return;
                Array.Resize(ref buffer, length * 2);
            }
            var n = await from.ReadAsync(buffer.AsMemory(length), cancellation);
            if (n == 0)
                return;
            length += n;
            var whole = buffer.AsSpan(0, length).LastIndexOf((byte)'\n') + 1;
            if (whole == 0)
                continue;
            await output.WriteLinesAsync(buffer.AsMemory(0, whole), cancellation);
            buffer.AsSpan(whole, length - whole).CopyTo(buffer);
            length -= whole;
        }
    }

    /// <summary>Writes whole messages, one at a time.</summary>
    private sealed class EventWriter(Stream output) : IDisposable
    {
        private readonly SemaphoreSlim _turn = new(1);

        public void Dispose() => _turn.Dispose();

        public Task WriteAsync(Types.EventMessage message, CancellationToken cancellation)
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(message, GoJson.TypeOf<Types.EventMessage>());
            byte[] line = [.. json, (byte)'\n'];
            return WriteLinesAsync(line, cancellation);
        }

        public async Task WriteLinesAsync(ReadOnlyMemory<byte> lines, CancellationToken cancellation)
        {
            await _turn.WaitAsync(cancellation);
            try
            {
                await output.WriteAsync(lines, cancellation);
                await output.FlushAsync(cancellation);
            }
            finally
            {
                _turn.Release();
            }
        }
    }
}
