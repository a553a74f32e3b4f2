using System.Text;
using System.Text.Json.Nodes;

namespace Skep.Images;

/// <summary>
/// Sends a request to the registry through a container on the manager. Unlike the relay for pushes, it uses the caller's
/// connection to the Docker API and no docker command.
/// </summary>
/// <param name="image">An image with skep that the manager has.</param>
internal sealed class RelayedRequest(DockerApi api, string image, StoreKey key)
{
    private const byte Stdout = 1;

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
            var (output, errors) = await ExchangeAsync($"GET {path} HTTP/1.0\r\nAuthorization: {key.Writer}\r\n\r\n", limit.Token);
            return output.Split(' ', 3) switch
            {
                [_, "200", var rest] => rest.Split("\r\n\r\n", 2)[^1],
                [_, "404", _] => null,
                [_, var status, _] => throw new CommandException($"it answered with status {status}"),
                _ => throw new CommandException($"port {StoreService.Port} of the manager's node does not answer. {errors}".Trim()),
            };
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new CommandException($"port {StoreService.Port} of the manager's node does not answer. {e.Message}");
        }
    }

    private async Task<(string Output, string Errors)> ExchangeAsync(string request, CancellationToken cancellation)
    {
        var created = await api.PostAsync("/containers/create", Container(), cancellation);
        var container = $"/containers/{(string?)created?["Id"]}";
        try
        {
            await using var streams = await api.AttachAsync($"{container}/attach?stream=1&stdin=1&stdout=1&stderr=1", cancellation);
            await api.PostAsync($"{container}/start", cancellation);
            await streams.WriteAsync(Encoding.ASCII.GetBytes(request), cancellation);
            await streams.FlushAsync(cancellation);
            using MemoryStream output = new(), errors = new();
            await foreach (var (kind, content) in LogStream.ReadFramesAsync(streams, cancellation))
                await (kind == Stdout ? output : errors).WriteAsync(content, cancellation);
            return (Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(errors.ToArray()));
        }
        finally
        {
            await api.EnsureDeletedAsync($"{container}?force=1", CancellationToken.None);
        }
    }

    private JsonObject Container() => new()
    {
        ["Image"] = image,
        ["Cmd"] = new JsonArray("image", "connect"),
        ["OpenStdin"] = true,
        ["StdinOnce"] = true,
        ["HostConfig"] = new JsonObject
        {
            ["NetworkMode"] = "host",
            ["UsernsMode"] = "host",
            ["ReadonlyRootfs"] = true,
            ["CapDrop"] = new JsonArray("ALL"),
            ["LogConfig"] = new JsonObject { ["Type"] = "none" },
        },
    };
}
