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
        var container = await api.Containers.CreateAsync(Container(), cancellation);
        _containers.Add(container);
        var streams = new ContainerStream(await api.Containers.AttachAsync(container, cancellation));
        try
        {
            await api.Containers.StartAsync(container, cancellation);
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
            await api.Containers.EnsureDeletedAsync(container, CancellationToken.None, force: true);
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
