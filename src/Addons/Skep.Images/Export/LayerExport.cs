using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Skep.Stacks;

namespace Skep.Images.Export;

/// <summary>Takes images out of an engine without the known layers, by pushing them to a <see cref="PushReceiver"/>.</summary>
/// <remarks>Its archives are valid until it is disposed.</remarks>
public sealed class LayerExport(DockerApi engine, string systemImage, IReadOnlyDictionary<string, long> known) : IAsyncDisposable
{
    private const int PushesAtOnce = 3;

    private readonly RelayContainers _container = new(engine, systemImage) { Command = "receive", NeedsDisk = true };
    private readonly FileStream _file = LargeTemporaryFile.Create();
    private readonly byte[] _key = StoreKey.Make();
    private Stream _connection = Stream.Null;
    private string _address = "";

    public long ReceivedBytes { get; private set; }

    public async Task StartAsync(CancellationToken cancellation)
    {
        _connection = await _container.OpenAsync(cancellation);
        var lines = $"{Convert.ToHexString(_key)}\n{string.Concat(known.Select(layer => $"{layer.Key} {layer.Value}\n"))}\n";
        await _connection.WriteAsync(Encoding.ASCII.GetBytes(lines), cancellation);
        var port = new byte[5];
        await _connection.ReadExactlyAsync(port, cancellation);
        _address = $"127.0.0.1:{int.Parse(port, CultureInfo.InvariantCulture)}";
    }

    /// <param name="ids">Each is pushed as soon as it arrives.</param>
    /// <returns>The archives, by ID.</returns>
    public async Task<Dictionary<string, ImageArchive>> RunAsync(IAsyncEnumerable<string> ids, CancellationToken cancellation)
    {
        var tags = new ConcurrentDictionary<string, string>();
        async Task PushAllAsync(CancellationToken stop)
        {
            await Parallel.ForEachAsync(ids, new ParallelOptions { MaxDegreeOfParallelism = PushesAtOnce, CancellationToken = stop },
                async (id, either) => await PushAsync(id, tags[id] = ExportTags.Next(), either));
            await _connection.WriteAsync("\n"u8.ToArray(), stop);
        }
        await Concurrently.ForEachAsync<Func<CancellationToken, Task>>(
            [ReceiveAsync, PushAllAsync], limit: 2, (work, stop) => work(stop), cancellation);

        var archives = new Dictionary<string, ImageArchive>();
        foreach (var (id, tag) in tags)
            archives[id] = await ImageArchive.ReadPushedAsync(_file, tag, id, known, cancellation);
        return archives;
    }

    public async ValueTask DisposeAsync()
    {
        // The container ends with its input, and the engine removes it.
        await _connection.DisposeAsync();
        await _file.DisposeAsync();
        try
        {
            await _container.DisposeAsync();
        }
        catch (CommandException)
        {
            // Its removal has begun, or the engine is gone.
        }
    }

    private async Task ReceiveAsync(CancellationToken cancellation)
    {
        await using var counted = new CountedStream(_file, bytes => ReceivedBytes += bytes);
        await _connection.CopyToAsync(counted, cancellation);
        await _file.FlushAsync(cancellation);
    }

    private async Task PushAsync(string id, string tag, CancellationToken cancellation)
    {
        var repository = $"{_address}/{ExportTags.Repository}";
        await engine.Images.TagAsync(id, repository, tag, CancellationToken.None);
        try
        {
            var credentials = new RegistryCredentials(_address, StoreKey.User, new StoreKey(_key).WritePassword);
            await engine.Images.PushAsync(repository, tag, credentials, cancellation);
        }
        finally
        {
            await ExportTags.RemoveAsync(engine, $"{repository}:{tag}");
        }
    }
}
