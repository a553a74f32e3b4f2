using System.Text.Json;
using Skep.Client;
using Skep.Leader.Rebalancing;

namespace Skep.Operations.Autoscaling;

/// <summary>skepd's routes for rebalancing. Their types are the leader's, which Skep.Client does not reference.</summary>
internal sealed class RebalanceClient(DockerApi api)
{
    private const string Path = "/skep/rebalance";

    public Task<RebalanceReport> PlanAsync(IEnumerable<string> services, CancellationToken cancellation) => api.ReadAsync(
        $"{Path}/plan?services={Uri.EscapeDataString(string.Join(',', services))}", RebalanceJson.Default.RebalanceReport, cancellation);

    public Task StartAsync(string[] serviceIds, CancellationToken cancellation) =>
        api.PostAsync(Path, JsonSerializer.SerializeToNode(serviceIds, RebalanceJson.Default.StringArray)!, cancellation);

    public Task<IReadOnlyList<RebalanceProgress>> ProgressAsync(CancellationToken cancellation) =>
        api.ReadAsync(Path, RebalanceJson.Default.IReadOnlyListRebalanceProgress, cancellation);

    public async Task<IReadOnlyList<ConsolidationRow>> PlanConsolidationAsync(ConsolidationRequest request, CancellationToken cancellation)
    {
        try
        {
            var body = JsonSerializer.SerializeToNode(request, RebalanceJson.Default.ConsolidationRequest)!;
            var answer = await api.PostAsync($"{Path}/consolidation", body, cancellation);
            return answer.Deserialize(RebalanceJson.Default.IReadOnlyListConsolidationRow) ?? [];
        }
        catch (DockerException e) when (e.IsNotFound)
        {
            throw new CommandException(
                "consolidate needs Skep's managers, of version 0.4.0 or later. Remove the key, or run: skep upgrade");
        }
    }
}
