using System.Text;

namespace Skep.Images;

/// <summary>Sends one request to the registry through <see cref="RelayContainers"/>.</summary>
/// <param name="image">An image with skep that the manager has.</param>
internal sealed class RelayedRequest(DockerApi api, string image, StoreKey key)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <returns>The body; null if the registry does not know the path.</returns>
    /// <exception cref="CommandException">The registry does not answer.</exception>
    public async Task<string?> GetAsync(string path, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Timeout);
        try
        {
            // With HTTP/1.0 the body is not chunked, and ends with the connection.
            var output = await ExchangeAsync($"GET {path} HTTP/1.0\r\nAuthorization: {key.Writer}\r\n\r\n", limit.Token);
            return output.Split(' ', 3) switch
            {
                [_, "200", var rest] => rest.Split("\r\n\r\n", 2)[^1],
                [_, "404", _] => null,
                [_, var status, _] => throw new CommandException($"it answered with status {status}"),
                _ => throw new CommandException(
                    $"the registry does not answer on port {StoreService.Port} of this manager. If that lasts, run: skep image up"),
            };
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new CommandException($"the built-in registry on port {StoreService.Port} of the manager's node "
                + $"does not answer ({e.Message.TrimEnd('.')}). An admin can repair it: skep image up");
        }
    }

    private async Task<string> ExchangeAsync(string request, CancellationToken cancellation)
    {
        await using var relay = new RelayContainers(api, image);
        await using var connection = await relay.OpenAsync(cancellation);
        await connection.WriteAsync(Encoding.ASCII.GetBytes(request), cancellation);
        using var answer = new StreamReader(connection);
        return await answer.ReadToEndAsync(cancellation);
    }
}
