using System.Globalization;
using Skep.View;

namespace Skep.Client.View;

/// <summary>Asks skepd, which answers these questions itself.</summary>
public sealed class SkepView(DockerApi api) : IClusterView
{
    private const string Root = "/skep/view";

    public Task<Overview> OverviewAsync(string? after, CancellationToken cancellation) =>
        api.ReadAsync(after is null ? Root : $"{Root}?after={Uri.EscapeDataString(after)}", ViewJson.Default.Overview, cancellation);

    public Task<RowPage<NodeRow>> NodesAsync(RowQuery query, CancellationToken cancellation) => api.ReadAsync(PathOf("nodes", query), ViewJson.Default.RowPageNodeRow, cancellation);

    public Task<RowPage<ServiceRow>> ServicesAsync(RowQuery query, CancellationToken cancellation) => api.ReadAsync(PathOf("services", query), ViewJson.Default.RowPageServiceRow, cancellation);

    public Task<RowPage<StackRow>> StacksAsync(RowQuery query, CancellationToken cancellation) => api.ReadAsync(PathOf("stacks", query), ViewJson.Default.RowPageStackRow, cancellation);

    public Task<RowPage<TaskRow>> TasksAsync(RowQuery query, CancellationToken cancellation) => api.ReadAsync(PathOf("tasks", query), ViewJson.Default.RowPageTaskRow, cancellation);

    public Task<RowPage<NetworkRow>> NetworksAsync(RowQuery query, CancellationToken cancellation) => api.ReadAsync(PathOf("networks", query), ViewJson.Default.RowPageNetworkRow, cancellation);

    public Task<byte[]> MapAsync(string label, CancellationToken cancellation) => api.ReadBytesAsync($"{Root}/map?label={Uri.EscapeDataString(label)}", cancellation);

    public Task<IReadOnlyList<Trouble>> WhyAsync(string serviceId, string task, CancellationToken cancellation) =>
        api.ReadAsync($"{Root}/why/{Uri.EscapeDataString(serviceId)}?task={Uri.EscapeDataString(task)}", ViewJson.Default.IReadOnlyListTrouble, cancellation);

    private static string PathOf(string list, RowQuery query) => string.Create(CultureInfo.InvariantCulture,
        $"{Root}/{list}?filter={Uri.EscapeDataString(query.Filter)}&service={Uri.EscapeDataString(query.Service)}&node={Uri.EscapeDataString(query.Node)}&stack={Uri.EscapeDataString(query.Stack)}&faults={(query.Faults ? 1 : 0)}&skip={query.Skip}&take={query.Take}&sort={Uri.EscapeDataString(query.Sort)}");
}
