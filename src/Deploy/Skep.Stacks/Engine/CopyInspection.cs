using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Volumes;

namespace Skep.Stacks.Engine;

/// <summary>
/// Looks into volumes where that changes a plan: an empty one has nothing to abandon, and without a record, an old copy
/// must neither count as a rival nor pass for the current one.
/// </summary>
/// <param name="searches">Those of the cluster's facts. Old copies are taken out of them.</param>
internal sealed class CopyInspection(IVolumeAccess access, ClusterFacts cluster, Dictionary<string, VolumeSearch> searches)
{
    /// <param name="planWith">Makes the plan with one more volume abandoned.</param>
    /// <returns>The volumes that are empty.</returns>
    public async Task<List<string>> FindAsync(DeployPlan plan, Func<string, DeployPlan> planWith, CancellationToken cancellation)
    {
        var empty = new List<string>();
        foreach (var volume in plan.Volumes)
        {
            var search = searches.GetValueOrDefault(volume.Name);
            var isRefused = plan.Refusals.Any() && plan.Refusals.Except(planWith(volume.Name).Refusals).Any();
            if (volume.OldRecord is null && search is { Found.Count: > 0, AreOld: null } && (search.Found.Count > 1 || WasDeployed(volume)))
                await DropOldCopiesAsync(volume.Name, search, cancellation);
            else if (isRefused && IsTheOnlyCopy(volume.OldRecord, search)
                && await InspectAsync(volume.Name, volume.OldRecord!.NodeId, cancellation) == CopyContent.Empty)
                empty.Add(volume.Name);
        }
        return empty;
    }

    /// <summary>A volume that is in doubt, or missing on its node, may be empty because its data is elsewhere.</summary>
    private bool IsTheOnlyCopy(VolumeRecord? record, VolumeSearch? search) =>
        record is { BlocksTasks: false }
        && search?.Missing.Contains(record.NodeId) != true
        && cluster.UsersOf(record.Volume).SelectMany(user => cluster.Tasks[user.ID])
            .All(task => !task.IsRunning() || task.NodeID == record.NodeId);

    private async Task DropOldCopiesAsync(string volume, VolumeSearch search, CancellationToken cancellation)
    {
        var contents = new Dictionary<string, CopyContent>();
        foreach (var node in search.Found.Order(StringComparer.Ordinal))
            contents[node] = await InspectAsync(volume, node, cancellation);
        var current = search.Found.Where(node => contents[node] == CopyContent.Data).ToHashSet();
        searches[volume] = current.Count > 0
            ? search with { Found = current, AreOld = false }
            : search with { AreOld = contents.ContainsValue(CopyContent.OldCopy) };
    }

    private bool WasDeployed(VolumeStep volume) =>
        cluster.Releases.Current?.Content?.Services.Any(service => service.Data.Contains(volume.Name)) == true;

    private async Task<CopyContent> InspectAsync(string volume, string nodeId, CancellationToken cancellation) =>
        cluster.FindNode(nodeId) is { } node && node.TakesTasks()
            ? await access.InspectAsync(volume, node, cancellation) : CopyContent.Data;
}
