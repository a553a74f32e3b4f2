using Skep.View.Health;

namespace Skep.View;

/// <summary>A view whose rows also tell what is used, as far as that is known.</summary>
public sealed class MeasuredView(IClusterView view, IUsageView usage) : IClusterView
{
    /// <summary>Rows do not wait longer for the first figures. The next ones have them.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(300);

    /// <summary>Longer lists are not sorted by what is used.</summary>
    private const int MostSorted = 10 * RowQuery.MaxTake;

    public async Task<Overview> OverviewAsync(string? after, CancellationToken cancellation)
    {
        var overview = await view.OverviewAsync(after, cancellation);
        // The first screen waits for no figures.
        if (usage.NowAsync(cancellation) is not { IsCompletedSuccessfully: true } figures)
            return overview;
        return await FillingDisks.AddToAsync(overview, await figures, view, cancellation);
    }

    /// <summary>A node is the fuller the less it has left.</summary>
    public Task<RowPage<NodeRow>> NodesAsync(RowQuery query, CancellationToken cancellation) =>
        MeasureAsync(view.NodesAsync, query, (row, now) => row with { Used = now.OfNode(row.Id) }, row => row.Used is { } used ? used with { Cores = used.Cores / used.CoresLimit, Memory = used.Memory / used.MemoryLimit } : null, cancellation);

    public Task<RowPage<ServiceRow>> ServicesAsync(RowQuery query, CancellationToken cancellation) =>
        MeasureAsync(view.ServicesAsync, query, (row, now) => row with { Used = now.OfService(row.Name) }, row => row.Used, cancellation);

    public Task<RowPage<StackRow>> StacksAsync(RowQuery query, CancellationToken cancellation) =>
        MeasureAsync(view.StacksAsync, query, (row, now) => row with { Used = now.OfStack(row.Name) }, row => row.Used, cancellation);

    public Task<RowPage<TaskRow>> TasksAsync(RowQuery query, CancellationToken cancellation) =>
        MeasureAsync(view.TasksAsync, query, (row, now) => row with { Used = now.OfTask(row.Id) }, row => row.Used, cancellation);

    public Task<RowPage<NetworkRow>> NetworksAsync(RowQuery query, CancellationToken cancellation) => view.NetworksAsync(query, cancellation);

    public Task<RowPage<ApplicationRow>> ApplicationsAsync(RowQuery query, CancellationToken cancellation) => view.ApplicationsAsync(query, cancellation);

    public Task<ApplicationDetails?> ApplicationAsync(string name, CancellationToken cancellation) => view.ApplicationAsync(name, cancellation);

    public Task<byte[]> MapAsync(string label, CancellationToken cancellation) => view.MapAsync(label, cancellation);

    public Task<IReadOnlyList<Problem>> WhyAsync(string serviceId, string task, CancellationToken cancellation) =>
        view.WhyAsync(serviceId, task, cancellation);

    /// <param name="weight">What rows are sorted by.</param>
    private async Task<RowPage<T>> MeasureAsync<T>(Func<RowQuery, CancellationToken, Task<RowPage<T>>> ask, RowQuery query, Func<T, ClusterUsage, T> measure, Func<T, Usage?> weight, CancellationToken cancellation)
    {
        var figures = usage.NowAsync(cancellation);
        var page = await ask(query, cancellation);
        await Task.WhenAny(figures, Task.Delay(Patience, cancellation));
        if (!figures.IsCompletedSuccessfully || figures.Result is not { Missing: "" } now)
            return page;
        if (query.Sort.TrimStart('-') is not ("cpus" or "memory") || page.Total > MostSorted)
            return page with { Rows = [.. page.Rows.Select(row => measure(row, now))] };
        // The managers know only what is reserved. So what is used is sorted here, for which all rows are needed.
        var all = new List<T>();
        while (all.Count < page.Total && (await ask(query with { Skip = all.Count, Take = RowQuery.MaxTake }, cancellation)).Rows is { Count: > 0 } more)
            all.AddRange(more.Select(row => measure(row, now)));
        var sorted = new RowOrder(query.Sort).Sort(all, (row, column) => RowKey.Of(weight(row) is not { } used ? -1 : column == "cpus" ? used.Cores : used.Memory));
        return new(all.Count, [.. sorted.Skip(Math.Max(0, query.Skip)).Take(Math.Clamp(query.Take, 0, RowQuery.MaxTake))]);
    }
}
