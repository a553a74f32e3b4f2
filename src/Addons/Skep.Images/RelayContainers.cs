using System.Text.Json.Nodes;

namespace Skep.Images;

/// <summary>
/// Connects to the registry through containers on the manager. Unlike the relay for pushes, it uses the caller's
/// connection to the Docker API and no docker command. Disposing it removes them.
/// </summary>
/// <param name="image">An image with skep that the manager has.</param>
internal sealed class RelayContainers(DockerApi api, string image) : IAsyncDisposable
{
    private readonly List<string> _containers = [];

    /// <summary>The subcommand of skep image that they run.</summary>
    public string Command { get; init; } = "connect";

    /// <summary>Whether they write temporary files. The engine then removes them as soon as they end.</summary>
    public bool NeedsDisk { get; init; }

    public async ValueTask<Stream> OpenAsync(CancellationToken cancellation)
    {
        var container = $"/containers/{(string?)(await api.PostAsync("/containers/create", Container(), cancellation))?["Id"]}";
        _containers.Add(container);
        var streams = new ContainerStream(await api.AttachAsync($"{container}/attach?stream=1&stdin=1&stdout=1&stderr=1", cancellation));
        try
        {
            await api.PostAsync($"{container}/start", cancellation);
            return streams;
        }
        catch
        {
            await streams.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var container in _containers)
            await api.EnsureDeletedAsync($"{container}?force=1", CancellationToken.None);
    }

    private JsonObject Container() => new()
    {
        ["Image"] = image,
        ["Cmd"] = new JsonArray("image", Command),
        ["OpenStdin"] = true,
        ["StdinOnce"] = true,
        ["HostConfig"] = new JsonObject
        {
            ["NetworkMode"] = "host",
            ["UsernsMode"] = "host",
            ["ReadonlyRootfs"] = !NeedsDisk,
            ["AutoRemove"] = NeedsDisk,
            ["CapDrop"] = new JsonArray("ALL"),
            ["LogConfig"] = new JsonObject { ["Type"] = "none" },
        },
    };
}
