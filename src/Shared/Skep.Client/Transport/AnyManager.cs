using System.Net;
using Skep.Docker;
using Skep.Work;

namespace Skep.Client.Transport;

/// <summary>
/// Sends each request once, to the manager in use. When that one fails, falls silent or has no leader, the next request
/// goes to another.
/// </summary>
/// <param name="changed">Gets the places of the former and the new manager.</param>
internal sealed class AnyManager(IReadOnlyList<ManagerHandler> managers, Action<int, int> changed, TimeProvider time) : HttpMessageHandler
{
    /// <summary>After so long without an answer, the others are asked too.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>The same for a manager that is in use. It may only be busy.</summary>
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(5);

    /// <summary>While a request waits, its manager is pinged this often. A host that loses power closes no connection.</summary>
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(30);

    private readonly HttpMessageInvoker[] _managers = [.. managers.Select(manager => new HttpMessageInvoker(manager))];
    private readonly Lock _lock = new();
    private Task<int>? _choice;
    private int _current;

    /// <summary>The place of the manager that is in use.</summary>
    public int Current => _current;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var manager = await ChoiceAsync().OrCancelledAsync(cancellationToken);
        // An upload may delay the pings on its own connection, so a quicker answer from another manager proves nothing.
        var isUpload = request.Content is not (null or ByteArrayContent);
        var answer = await WatchAsync(manager, isUpload, abandon => _managers[manager].SendAsync(request, abandon), cancellationToken);
        if (answer.StatusCode >= HttpStatusCode.InternalServerError)
            ForgetChoice();
        if (answer.StatusCode == HttpStatusCode.SwitchingProtocols || answer.Content is ByteArrayContent)
            return answer;
        var content = new StreamContent(new WatchedBody(this, manager, await answer.Content.ReadAsStreamAsync(cancellationToken)));
        foreach (var (name, values) in answer.Content.Headers)
            content.Headers.TryAddWithoutValidation(name, values);
        answer.Content = content;
        return answer;
    }

    protected override void Dispose(bool disposing)
    {
        foreach (var manager in _managers)
            manager.Dispose();
        base.Dispose(disposing);
    }

    private Task<int> ChoiceAsync()
    {
        lock (_lock)
            return _choice = _choice is null or { IsFaulted: true } ? ChooseAsync(Patience) : _choice;
    }

    private void ForgetChoice()
    {
        lock (_lock)
            _choice = _choice is { IsCompleted: true } ? null : _choice;
    }

    /// <exception cref="HttpRequestException">The manager has fallen silent.</exception>
    private async Task<T> WatchAsync<T>(int manager, bool isUpload, Func<CancellationToken, Task<T>> wait, CancellationToken cancellation)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            var waiting = wait(abandon.Token);
            while (!await waiting.EndsWithinAsync(PingInterval, time))
            {
                var isLost = isUpload ? IsSilentAsync(manager) : IsReplacedAsync(manager);
                if (await Task.WhenAny(waiting, isLost) == isLost && await isLost)
                    abandon.CancelInline();
            }
            return await waiting;
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            ForgetChoice();
            if (abandon.IsCancellationRequested && !cancellation.IsCancellationRequested)
                throw new HttpRequestException("the manager has stopped responding");
            throw;
        }
    }

    private async Task<bool> IsReplacedAsync(int manager)
    {
        Task<int> choice;
        lock (_lock)
            choice = _choice = _choice is { IsCompleted: false } ? _choice : ChooseAsync(SilenceTimeout);
        try
        {
            return await choice != manager;
        }
        catch (HttpRequestException)
        {
            return true;
        }
    }

    private async Task<bool> IsSilentAsync(int manager)
    {
        using var end = new CancellationTokenSource(PingTimeout, time);
        return (await PingAsync(manager, end.Token)).Failure is not null;
    }

    /// <param name="headStart">How long only the current manager is asked.</param>
    /// <returns>The place of a manager that answers.</returns>
    /// <exception cref="HttpRequestException">None does. The reason is that of the current one.</exception>
    private async Task<int> ChooseAsync(TimeSpan headStart)
    {
        using var end = new CancellationTokenSource(PingTimeout, time);
        var former = _current;
        var first = PingAsync(former, end.Token);
        var pings = new Dictionary<Task<Ping>, int> { [first] = former };
        if (!await first.EndsWithinAsync(headStart, time) || !(await first).IsGood)
        {
            foreach (var manager in Enumerable.Range(0, managers.Count).Where(other => other != former))
                pings[PingAsync(manager, end.Token)] = manager;
        }
        try
        {
            int? withoutLeader = null;
            while (pings.Count > 0)
            {
                // The silent one may have been the leader, and those that answer will soon have elected another.
                var next = Task.WhenAny(pings.Keys);
                if (withoutLeader is not null && !await next.EndsWithinAsync(Patience, time))
                    break;
                var ping = await next;
                pings.Remove(ping, out var manager);
                if ((await ping).IsGood)
                    return Choose(manager);
                if ((await ping).Failure is null && withoutLeader != former)
                    withoutLeader = manager;
            }
            if (withoutLeader is { } waiting)
                return Choose(waiting);
            // One that answers and is no manager just now says best why.
            var failure = (await first).Failure;
            return failure is HttpRequestException { StatusCode: not null }
                ? former
                : throw new HttpRequestException(HttpRequestError.ConnectionError, "no manager is responding", failure);
        }
        finally
        {
            end.CancelInline();
        }

        int Choose(int manager)
        {
            if (manager != former)
                changed(former, manager);
            return _current = manager;
        }
    }

    private async Task<Ping> PingAsync(int manager, CancellationToken cancellation)
    {
        try
        {
            using var answer = await GetAsync("/_ping");
            // A demoted node cannot help, nor can the engine that answers while skepd is down. Before Docker 23, a ping does not tell.
            using var swarm = answer.Headers.TryGetValues(PingHeaders.Swarm, out var role) ? null : await GetAsync("/swarm");
            return answer.IsSuccessStatusCode
                && (swarm is null ? role!.First() == PingHeaders.Manager : swarm.StatusCode != HttpStatusCode.ServiceUnavailable)
                ? new(null, answer.Headers.Contains(PingHeaders.NoLeader))
                : new(new HttpRequestException("not a swarm manager", null, answer.StatusCode));
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException or ObjectDisposedException)
        {
            return new(e);
        }

        async Task<HttpResponseMessage> GetAsync(string path)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(ManagerHandler.Local, path));
            return await _managers[manager].SendAsync(request, cancellation);
        }
    }

    /// <param name="Failure">Why it is no manager that answers; null if it is one.</param>
    private sealed record Ping(Exception? Failure, bool LacksLeader = false)
    {
        public bool IsGood => Failure is null && !LacksLeader;
    }

    /// <summary>A body may stream for hours, and its manager may fall silent at any time.</summary>
    private sealed class WatchedBody(AnyManager any, int manager, Stream body) : SequentialStream(FileAccess.Read)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            try
            {
                return await any.WatchAsync(manager, isUpload: false, stop => body.ReadAsync(buffer, stop).AsTask(), cancellationToken);
            }
            catch (HttpRequestException e)
            {
                throw new HttpIOException(HttpRequestError.ResponseEnded, e.Message, e);
            }
        }

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        protected override void Dispose(bool disposing)
        {
            body.Dispose();
            base.Dispose(disposing);
        }
    }
}
