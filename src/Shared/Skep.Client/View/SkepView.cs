using System.Globalization;
using Skep.View;
using Skep.View.Health;

namespace Skep.Client.View;

/// <summary>Asks skepd, which answers these questions itself.</summary>
/// <param name="isFresh">Whether the verdict must include every earlier change. Otherwise it may be some seconds old, and costs less.</param>
public sealed class SkepView(DockerApi api, bool isFresh = false) : IClusterView
{
    private const string Root = "/skep/view";

    private string Fresh => isFresh ? "?fresh=1" : "";

    public Task<Overview> OverviewAsync(string? after, CancellationToken cancellation) =>
        api.ReadAsync(after is null ? Root + Fresh : $"{Root}?after={Uri.EscapeDataString(after)}", ViewJson.Default.Overview, cancellation);

    public Task<RowPage<NodeRow>> NodesAsync(RowQuery query, CancellationToken cancellation) => api.ReadAsync(PathOf("nodes", query), ViewJson.Default.RowPageNodeRow, cancellation);

    public Task<RowPage<ServiceRow>> ServicesAsync(RowQuery query, CancellationToken cancellation) => api.ReadAsync(PathOf("services", query), ViewJson.Default.RowPageServiceRow, cancellation);

    public Task<RowPage<StackRow>> StacksAsync(RowQuery query, CancellationToken cancellation) => api.ReadAsync(PathOf("stacks", query), ViewJson.Default.RowPageStackRow, cancellation);

    public Task<RowPage<TaskRow>> TasksAsync(RowQuery query, CancellationToken cancellation) => api.ReadAsync(PathOf("tasks", query), ViewJson.Default.RowPageTaskRow, cancellation);

    public Task<RowPage<NetworkRow>> NetworksAsync(RowQuery query, CancellationToken cancellation) => api.ReadAsync(PathOf("networks", query), ViewJson.Default.RowPageNetworkRow, cancellation);

    public Task<RowPage<ApplicationRow>> ApplicationsAsync(RowQuery query, CancellationToken cancellation) =>
        api.ReadAsync(PathOf("applications", query), ViewJson.Default.RowPageApplicationRow, cancellation);

    public async Task<ApplicationDetails?> ApplicationAsync(string name, CancellationToken cancellation)
    {
        try
        {
            return await api.ReadAsync($"{Root}/applications/{Uri.EscapeDataString(name)}{Fresh}", ViewJson.Default.ApplicationDetails, cancellation);
        }
        catch (DockerException e) when (e.IsNotFound)
        {
            if (e.Error != DockerError.UnknownRoute)
                return null;
            // A manager of 0.2.0 does not have the route.
            using var lists = new StockView(api, TimeProvider.System);
            return await lists.ApplicationAsync(name, cancellation);
        }
    }

    public Task<byte[]> MapAsync(string label, CancellationToken cancellation) => api.ReadBytesAsync($"{Root}/map?label={Uri.EscapeDataString(label)}", cancellation);

    public Task<IReadOnlyList<Problem>> WhyAsync(string serviceId, string task, CancellationToken cancellation) =>
        api.ReadAsync($"{Root}/why/{Uri.EscapeDataString(serviceId)}?task={Uri.EscapeDataString(task)}",
            ViewJson.Default.IReadOnlyListProblem, cancellation);

    private static string PathOf(string list, RowQuery query) => string.Create(CultureInfo.InvariantCulture,
        $"{Root}/{list}?filter={Uri.EscapeDataString(query.Filter)}&service={Uri.EscapeDataString(query.Service)}&node={Uri.EscapeDataString(query.Node)}&stack={Uri.EscapeDataString(query.Stack)}&hide-system={(query.HidesSystem ? 1 : 0)}&faults={(query.Faults ? 1 : 0)}&skip={query.Skip}&take={query.Take}&sort={Uri.EscapeDataString(query.Sort)}");
}
