using Skep.View;
using Skep.View.Health;

namespace Skep.Sample;

/// <summary>Answers for one cluster that never changes.</summary>
public sealed class SampleView(ClusterPicture picture) : IClusterView
{
    private readonly LastWords _words = new(
        (task, _) => Task.FromResult<IReadOnlyList<TimedLine>>(
            [.. SampleApi.LastWordsOf(picture, task).Select(text => new TimedLine(DateTimeOffset.MaxValue, text))]),
        TimeProvider.System);

    public async Task<Overview> OverviewAsync(string? after, CancellationToken cancellation)
    {
        if (after == picture.Version)
            await Task.Delay(TimeSpan.FromSeconds(10), cancellation);
        return picture.Overview with { Problems = await _words.AddToAsync(picture.Overview.Problems, TimeSpan.FromSeconds(1), cancellation) };
    }

    public Task<RowPage<NodeRow>> NodesAsync(RowQuery query, CancellationToken cancellation) => Task.FromResult(picture.NodesOf(query));

    public Task<RowPage<ServiceRow>> ServicesAsync(RowQuery query, CancellationToken cancellation) => Task.FromResult(picture.ServicesOf(query));

    public Task<RowPage<StackRow>> StacksAsync(RowQuery query, CancellationToken cancellation) => Task.FromResult(picture.StacksOf(query));

    public Task<RowPage<TaskRow>> TasksAsync(RowQuery query, CancellationToken cancellation) => Task.FromResult(picture.TasksOf(query));

    public Task<RowPage<NetworkRow>> NetworksAsync(RowQuery query, CancellationToken cancellation) => Task.FromResult(picture.NetworksOf(query));

    public Task<RowPage<ApplicationRow>> ApplicationsAsync(RowQuery query, CancellationToken cancellation) => Task.FromResult(picture.ApplicationsOf(query));

    public async Task<ApplicationDetails?> ApplicationAsync(string name, CancellationToken cancellation) => picture.Application(name) is { } found
        ? found with { Problems = await _words.AddToAsync(found.Problems, TimeSpan.FromSeconds(1), cancellation) }
        : null;

    public Task<byte[]> MapAsync(string label, CancellationToken cancellation) => Task.FromResult(picture.MapAsJson(label));

    public Task<IReadOnlyList<Problem>> WhyAsync(string serviceId, string task, CancellationToken cancellation) =>
        _words.AddToAsync(picture.Why(serviceId, task), TimeSpan.FromSeconds(1), cancellation);
}
