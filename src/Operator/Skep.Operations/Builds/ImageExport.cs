using System.Threading.Channels;
using Skep.Client;
using Skep.Images;
using Skep.Images.Export;
using Skep.Stacks;

namespace Skep.Operations.Builds;

/// <summary>Exports images while others are being built: only their new layers if the engine allows that, or else whole.</summary>
internal sealed class ImageExport : IAsyncDisposable
{
    private readonly Channel<string> _queue = Channel.CreateUnbounded<string>();
    private readonly HashSet<string> _ids = [];
    private readonly List<string> _names = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly OperationContext _context;
    private readonly LocalDocker _docker;
    private readonly Task<Dictionary<string, ImageArchive>> _running;
    private readonly Dictionary<string, ImageArchive> _saved = [];
    private LayerExport? _layers;

    /// <param name="known">See <see cref="KnownLayers"/>.</param>
    public ImageExport(OperationContext context, LocalDocker docker, Func<CancellationToken, Task<Dictionary<string, long>>> known)
    {
        (_context, _docker) = (context, docker);
        _running = RunAsync(known, _stop.Token);
    }

    /// <summary>A name for one image that no other build uses. It is removed after the export.</summary>
    public string NewName()
    {
        _names.Add($"{ExportTags.Repository}:{ExportTags.Next()}");
        return _names[^1];
    }

    public void Add(string id)
    {
        if (_ids.Add(id))
            _queue.Writer.TryWrite(id);
    }

    /// <returns>The archives by ID. They are valid until this is disposed.</returns>
    public async Task<IReadOnlyDictionary<string, ImageArchive>> FinishAsync(CancellationToken cancellation)
    {
        _queue.Writer.Complete();
        var status = _context.NewStatusLine();
        try
        {
            return await status.DuringAsync(_running.WaitAsync(cancellation),
                () => $"exporting new layers: {PushProgress.Size(_layers?.ReceivedBytes ?? 0)}");
        }
        catch (Exception e) when (e is CommandException or IOException or InvalidDataException or FormatException)
        {
            if (_ids.Count > 0)
                status.Report($"note: exporting whole images, because the export of single layers failed: {e.Message}");
            foreach (var id in _ids)
                _saved[id] = await status.DuringAsync(_docker.SaveAsync(id, cancellation), () => "exporting the images");
            return _saved;
        }
        finally
        {
            await UntagAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAny(_running);
        await UntagAsync();
        if (_layers is not null)
            await _layers.DisposeAsync();
        foreach (var archive in _saved.Values)
            archive.Dispose();
        _stop.Dispose();
    }

    private async Task UntagAsync()
    {
        foreach (var name in _names)
            await ExportTags.RemoveAsync(_docker.Api, name);
        _names.Clear();
    }

    private async Task<Dictionary<string, ImageArchive>> RunAsync(
        Func<CancellationToken, Task<Dictionary<string, long>>> known, CancellationToken cancellation)
    {
        var tag = await new SystemImageLoader(_docker.Api, SystemImage.Find(), _context.Report).LoadOnManagerAsync(cancellation);
        _layers = new(_docker.Api, SystemImage.NameOf(tag), await known(cancellation));
        await _layers.StartAsync(cancellation);
        await ExportTags.RemoveOldAsync(_docker.Api, cancellation);
        return await _layers.RunAsync(_queue.Reader.ReadAllAsync(cancellation), cancellation);
    }
}
