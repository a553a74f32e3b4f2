using Skep.Api;
using Skep.Api.Engine;
using Skep.Docker.Types;
using Task = System.Threading.Tasks.Task;

namespace Skep.Simulation.Deployments.Cluster;

/// <summary>The hosts' volumes, as a manager reaches them.</summary>
internal sealed class HostVolumes(SimulatedCluster cluster) : INodeVolumes
{
    public Task<IReadOnlyList<VolumeSummary>> ListAsync(string nodeId, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<VolumeSummary>>(
            [.. VolumesOn(nodeId).Keys.Select(name => new VolumeSummary { Name = name })]);

    public Task RemoveAsync(
        string nodeId, string volume, Func<IReadOnlyDictionary<string, string>, bool> isDisposable,
            CancellationToken cancellation)
    {
        if (VolumesOn(nodeId).TryGetValue(volume, out var copy)
            && cluster.Containers.Exists(container => container.IsRunning && container.Volumes.Contains(copy)))
            throw new ApiException(409, "volume is in use");
        VolumesOn(nodeId).Remove(volume);
        return Task.CompletedTask;
    }

    private Dictionary<string, VolumeCopy> VolumesOn(string nodeId) =>
        cluster.Hosts.Single(host => host.NodeId == nodeId).Volumes;
}
