using System.Collections.Concurrent;

namespace Skep.EndToEnd.Lab;

/// <summary>
/// Sends orders to the web application of <see cref="OrdersProject"/>, and remembers the acknowledged ones.
/// </summary>
public sealed class OrderWriter : IAsyncDisposable
{
    private const string Acknowledgement = "stored by version ";

    private readonly HttpClient _client =
        new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(5) };
    private readonly ConcurrentQueue<(int Id, string Version)> _acknowledged = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _writing;

    /// <param name="addresses">The hosts. It moves to the next one when a request fails.</param>
    public OrderWriter(IReadOnlyList<string> addresses) => _writing = WriteAsync(addresses);

    public IReadOnlyList<int> Rows => [.. _acknowledged.Select(order => order.Id)];

    /// <summary>
    /// Waits for more acknowledged rows, and returns the version of the application that stored the last one.
    /// </summary>
    public async Task<string> WriteMoreAsync(int rows)
    {
        var wanted = _acknowledged.Count + rows;
        await Eventually.SeeAsync($"{wanted} acknowledged rows", 120, () => Task.FromResult(_acknowledged.Count),
            count => count >= wanted);
        return _acknowledged.Last().Version;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _writing;
        _client.Dispose();
        _stop.Dispose();
    }

    private async Task WriteAsync(IReadOnlyList<string> addresses)
    {
        var host = 0;
        for (var id = 1; !_stop.IsCancellationRequested; id++)
        {
            var answer = await TrySendAsync($"http://{addresses[host]}:{OrdersProject.Port}/cgi-bin/order?{id}");
            if (answer.StartsWith(Acknowledgement, StringComparison.Ordinal))
                _acknowledged.Enqueue((id, answer[Acknowledgement.Length..]));
            else
                host = (host + 1) % addresses.Count;
            await Task.Delay(50);
        }
    }

    private async Task<string> TrySendAsync(string url)
    {
        try
        {
            return await _client.GetStringAsync(url);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException or IOException)
        {
            return "";
        }
    }
}
