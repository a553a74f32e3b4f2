namespace Skep.Client;

/// <summary>
/// Sends requests to the first of a cluster's managers, or to another when that one does not answer or has no leader. A
/// choice holds until its manager fails.
/// </summary>
/// <param name="managers">For each, where its requests go and the connections that lead there.</param>
/// <param name="changed">Gets the places of the former and the new manager.</param>
internal sealed class AnyManager(
    IReadOnlyList<(Uri Address, HttpMessageHandler Connections)> managers, Action<int, int> changed, TimeProvider time)
    : HttpMessageHandler
{
    /// <summary>After so long without an answer, the others are asked too.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>The same for a manager that is in use. It may only be busy.</summary>
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(5);

    /// <summary>While a read waits, its manager is pinged this often. A host that loses power closes no connection.</summary>
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(30);

    private readonly HttpMessageInvoker[] _managers = [.. managers.Select(manager => new HttpMessageInvoker(manager.Connections))];
    private readonly Lock _lock = new();
    private Task<int>? _choice;
    private int _current;

    /// <summary>The place of the manager that is in use.</summary>
    public int Current => _current;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var manager = await ChoiceAsync(cancellationToken);
                request.RequestUri = new Uri(managers[manager].Address, request.RequestUri!.PathAndQuery);
                // A write may have taken effect, so only a read is repeated when its manager falls silent.
                var answer = request.Method == HttpMethod.Get
                    ? await ReadAsync(manager, request, cancellationToken)
                    : await _managers[manager].SendAsync(request, cancellationToken);
                if (answer is null)
                    continue;
                if (answer.StatusCode != System.Net.HttpStatusCode.ServiceUnavailable)
                    return answer;
                ForgetChoice();
                if (!await IsRepeatableAsync(request, answer, cancellationToken) || await ChoiceAsync(cancellationToken) == manager)
                    return answer;
                answer.Dispose();
            }
            catch (HttpRequestException)
            {
                ForgetChoice();
                throw;
            }
        }
    }

    protected override void Dispose(bool disposing)
    {
        foreach (var manager in _managers)
            manager.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>A host that is no manager has changed nothing. A streamed body cannot be sent again, though.</summary>
    private static async Task<bool> IsRepeatableAsync(
        HttpRequestMessage request, HttpResponseMessage answer, CancellationToken cancellation)
    {
        var refusal = new DockerException((int)answer.StatusCode, await answer.Content.ReadAsStringAsync(cancellation));
        return refusal.Error == DockerError.NotManager && request.Content is null or ByteArrayContent;
    }

    private Task<int> ChoiceAsync(CancellationToken cancellation)
    {
        lock (_lock)
            return (_choice = _choice is null or { IsFaulted: true } ? ChooseAsync(Patience) : _choice).WaitAsync(cancellation);
    }

    private void ForgetChoice()
    {
        lock (_lock)
            _choice = _choice is { IsCompleted: true } ? null : _choice;
    }

    /// <returns>Null if the manager has fallen silent, and another one is chosen.</returns>
    private async Task<HttpResponseMessage?> ReadAsync(int manager, HttpRequestMessage request, CancellationToken cancellation)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var reading = _managers[manager].SendAsync(request, abandon.Token);
        while (!reading.IsCompleted)
        {
            await ((Task)reading).WaitAsync(PingInterval, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (reading.IsCompleted)
                break;
            Task<int> choice;
            lock (_lock)
                choice = _choice = _choice is { IsCompleted: false } ? _choice : ChooseAsync(SilenceTimeout);
            await Task.WhenAny(reading, choice);
            if (choice.IsCompletedSuccessfully && await choice != manager && !reading.IsCompleted)
            {
                await abandon.CancelAsync();
                await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return reading.IsCompletedSuccessfully ? await reading : null;
            }
        }
        return await reading;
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
        await Task.WhenAny(first, Task.Delay(headStart, time, end.Token));
        if (first is not { IsCompleted: true, Result.IsGood: true })
        {
            foreach (var manager in Enumerable.Range(0, managers.Count).Where(other => other != former))
                pings[PingAsync(manager, end.Token)] = manager;
        }
        try
        {
            int? withoutLeader = null;
            while (pings.Count > 0)
            {
                var ping = await Task.WhenAny(pings.Keys);
                pings.Remove(ping, out var manager);
                if ((await ping).IsGood)
                    return Choose(manager);
                if ((await ping).Failure is null && withoutLeader != former)
                    withoutLeader = manager;
            }
            // One that answers and is no manager just now says best why.
            var failure = (await first).Failure;
            return Choose(withoutLeader ?? (failure is HttpRequestException { StatusCode: not null } ? former
                : throw new HttpRequestException("no manager is responding", failure)));
        }
        finally
        {
            await end.CancelAsync();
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
            using var swarm = answer.Headers.TryGetValues("Swarm", out var role) ? null : await GetAsync("/swarm");
            return answer.IsSuccessStatusCode
                && (swarm is null ? role!.First() == "active/manager" : swarm.StatusCode != System.Net.HttpStatusCode.ServiceUnavailable)
                ? new(null, answer.Headers.Contains(Docker.PingHeaders.NoLeader))
                : new(new HttpRequestException("not a swarm manager", null, answer.StatusCode));
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException)
        {
            return new(e);
        }

        async Task<HttpResponseMessage> GetAsync(string path)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(managers[manager].Address, path));
            return await _managers[manager].SendAsync(request, cancellation);
        }
    }

    /// <param name="Failure">Why it is no manager that answers; null if it is one.</param>
    private sealed record Ping(Exception? Failure, bool LacksLeader = false)
    {
        public bool IsGood => Failure is null && !LacksLeader;
    }
}
