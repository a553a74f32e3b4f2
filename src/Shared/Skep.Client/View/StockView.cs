using System.Globalization;
using Skep.Client.Objects;
using Skep.View;
using Skep.View.Health;

namespace Skep.Client.View;

/// <summary>
/// Makes the view from the lists of the Docker API, which every manager has. Stock managers tell nobody when something changes, so they are asked again and again; the larger
/// the cluster, the more seldom.
/// </summary>
public sealed class StockView : IClusterView, IDisposable
{
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(1);

    /// <summary>How long an answer waits for a change.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    private readonly DockerApi _api;
    private readonly TimeProvider _time;
    /// <summary>Who asks for one service waits this long for its log.</summary>
    private static readonly TimeSpan Listening = TimeSpan.FromSeconds(3);

    private readonly LastWords _words;
    private readonly PictureCache _pictures;
    private StockLists? _last;

    public StockView(DockerApi api, TimeProvider time)
    {
        (_api, _time) = (api, time);
        _words = new LastWords(ReadLastLinesAsync, time);
        _pictures = new PictureCache(TakeAsync, () => null, _words, Age, time);
    }

    public async Task<Overview> OverviewAsync(string? after, CancellationToken cancellation)
    {
        var began = _time.GetTimestamp();
        while (true)
        {
            var picture = await LookAsync(cancellation);
            if (picture.Version != after || _time.GetElapsedTime(began) >= LongestWait)
                return picture.Overview;
            await Task.Delay(Age, _time, cancellation);
        }
    }

    public async Task<RowPage<NodeRow>> NodesAsync(RowQuery query, CancellationToken cancellation) => (await LookAsync(cancellation)).NodesOf(query);

    public async Task<RowPage<ServiceRow>> ServicesAsync(RowQuery query, CancellationToken cancellation) => (await LookAsync(cancellation)).ServicesOf(query);

    public async Task<RowPage<StackRow>> StacksAsync(RowQuery query, CancellationToken cancellation) => (await LookAsync(cancellation)).StacksOf(query);

    public async Task<RowPage<TaskRow>> TasksAsync(RowQuery query, CancellationToken cancellation) => (await LookAsync(cancellation)).TasksOf(query);

    public async Task<RowPage<NetworkRow>> NetworksAsync(RowQuery query, CancellationToken cancellation) => (await LookAsync(cancellation)).NetworksOf(query);

    public async Task<RowPage<ApplicationRow>> ApplicationsAsync(RowQuery query, CancellationToken cancellation) =>
        (await LookAsync(cancellation)).ApplicationsOf(query);

    public async Task<ApplicationDetails?> ApplicationAsync(string name, CancellationToken cancellation) =>
        (await LookAsync(cancellation)).Application(name) is { } found
            ? found with { Problems = await _words.AddToAsync(found.Problems, Age, cancellation) }
            : null;

    public async Task<byte[]> MapAsync(string label, CancellationToken cancellation) => (await LookAsync(cancellation)).MapAsJson(label);

    public async Task<IReadOnlyList<Problem>> WhyAsync(string serviceId, string task, CancellationToken cancellation) =>
        await _words.AddToAsync((await LookAsync(cancellation)).Why(serviceId, task), Listening, cancellation);

    public void Dispose() => _pictures.Dispose();

    private async Task<IReadOnlyList<TimedLine>> ReadLastLinesAsync(string task, CancellationToken cancellation)
    {
        var lines = new List<LogLine>();
        try
        {
            await foreach (var line in await _api.Logs.OpenAsync(LogRequest.OfTask(task) with { Tail = LogExcerpt.Tail }, cancellation))
                lines.Add(line);
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException)
        {
            // Its node may be gone, and its log with it.
        }
        return lines.ConvertAll(line => new TimedLine(
            DateTimeOffset.TryParse(line.Time, CultureInfo.InvariantCulture, out var at) ? at : default,
            Encoding.UTF8.GetString(line.Text.Span)));
    }

    private Task<ClusterPicture> LookAsync(CancellationToken cancellation) => _pictures.GetAsync(cancellation);

    private async Task<ClusterPicture> TakeAsync(CancellationToken cancellation)
    {
        var info = await _api.InfoAsync(cancellation);
        // The age of evidence must not depend on this machine's clock.
        var (swarm, now) = (info.Swarm, info.SystemTime?.ToDateTimeOffset() ?? _time.GetUtcNow());
        if (!swarm.ControlAvailable)
            throw new CommandException(
                "this node is not a swarm manager: connect to a manager with -H, or create a swarm with docker swarm init");
        try
        {
            var services = await _api.Services.ListWithStatusAsync(cancellation);
            _last = new StockLists(
                swarm,
                await _api.Nodes.ListAsync(cancellation),
                services,
                await _api.Tasks.ListAsync(cancellation),
                await _api.Networks.ListAsync(cancellation, Filter.SwarmScope))
            {
                At = now,
                Configs = StockAddresses.HasEdges(services) ? await StockAddresses.ConfigsAsync(_api, cancellation) : [],
                Records = await _api.Configs.ListAsync(cancellation, Filter.Label(Docker.RecordLabels.Kind)),
                Backups = services.Any(service => service.Spec.TaskTemplate.ContainerSpec?.Mounts?.Count > 0)
                    ? await _api.Secrets.ListAsync(cancellation, Filter.Label(Docker.VolumeLabels.Backup))
                    : [],
            };
            return new StockPicture(_last, silence: "", now);
        }
        catch (CommandException e)
        {
            // Managers without a leader refuse all lists. What was seen last is still worth a look, for containers run on.
            return new StockPicture(_last ?? new StockLists(swarm, [], [], [], []), e.Message, now);
        }
    }
}
