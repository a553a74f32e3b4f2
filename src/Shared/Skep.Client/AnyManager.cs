namespace Skep.Client;

/// <summary>
/// Sends requests to the first of a cluster's managers, or to whichever other one answers when that one does not: each is as good as another. A choice holds until its manager
/// fails.
/// </summary>
/// <param name="managers">For each, where its requests go and the connections that lead there.</param>
/// <param name="changed">Gets the place of the chosen manager when it is not the first.</param>
internal sealed class AnyManager(IReadOnlyList<(Uri Address, HttpMessageHandler Connections)> managers, Action<int> changed) : HttpMessageHandler
{
    /// <summary>After so long without an answer, the others are asked too.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly HttpMessageInvoker[] _managers = [.. managers.Select(manager => new HttpMessageInvoker(manager.Connections))];
    private readonly Lock _lock = new();
    private Task<int>? _choice;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Task<int> choice;
        lock (_lock)
            choice = _choice ??= ChooseAsync();
        try
        {
            var manager = await choice.WaitAsync(cancellationToken);
            request.RequestUri = new Uri(managers[manager].Address, request.RequestUri!.PathAndQuery);
            return await _managers[manager].SendAsync(request, cancellationToken);
        }
        catch (HttpRequestException)
        {
            lock (_lock)
                _choice = _choice == choice ? null : _choice;
            throw;
        }
    }

    protected override void Dispose(bool disposing)
    {
        foreach (var manager in _managers)
            manager.Dispose();
        base.Dispose(disposing);
    }

    /// <returns>The place of a manager that answers.</returns>
    /// <exception cref="HttpRequestException">None does. The reason is that of the first one.</exception>
    private async Task<int> ChooseAsync()
    {
        using var end = new CancellationTokenSource();
        var first = PingAsync(0, end.Token);
        var pings = new Dictionary<Task<Exception?>, int> { [first] = 0 };
        await Task.WhenAny(first, Task.Delay(Patience, end.Token));
        if (first is not { IsCompleted: true, Result: null })
        {
            for (var manager = 1; manager < managers.Count; manager++)
                pings[PingAsync(manager, end.Token)] = manager;
        }
        try
        {
            while (pings.Count > 0)
            {
                var ping = await Task.WhenAny(pings.Keys);
                pings.Remove(ping, out var manager);
                if (await ping is not null)
                    continue;
                if (manager > 0)
                    changed(manager);
                return manager;
            }
            // One that answers and is no manager just now says best why.
            return await first is HttpRequestException { StatusCode: not null } ? 0 : throw new HttpRequestException(
                "no manager is responding", await first);
        }
        finally
        {
            await end.CancelAsync();
        }
    }

    /// <returns>Why it is no manager that answers; null if it is one.</returns>
    private async Task<Exception?> PingAsync(int manager, CancellationToken cancellation)
    {
        try
        {
            using var ping = new HttpRequestMessage(HttpMethod.Get, new Uri(managers[manager].Address, "/_ping"));
            using var answer = await _managers[manager].SendAsync(ping, cancellation);
            // Newer engines say what they are in the swarm. One that was demoted cannot help.
            return answer.IsSuccessStatusCode && !(answer.Headers.TryGetValues("Swarm", out var role) && role.First() != "active/manager") ? null : new HttpRequestException("not a swarm manager", null, answer.StatusCode);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or IOException)
        {
            return e;
        }
    }
}
