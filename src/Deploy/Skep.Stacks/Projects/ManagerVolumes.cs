using System.Collections.Concurrent;
using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Projects;
using Skep.Planning.Specs;
using Skep.Stacks.Engine;

namespace Skep.Stacks.Projects;

/// <summary>
/// Finds and deletes a project's volumes through a manager. Deployers and namespaces reach no engine themselves.
/// </summary>
public sealed class ManagerVolumes(DeployContext context, string project)
{
    /// <summary>The manager starts an agent on each node that it asks. Nodes with a known copy are always asked.</summary>
    private const int MaxNodes = 20;

    private readonly DockerApi _api = context.Api;

    /// <summary>Removes the former versions of shipped folders that no container has any more.</summary>
    public async Task PruneFilesAsync(CancellationToken cancellation)
    {
        var services = await _api.Services.ListAsync(cancellation, Filter.Stack(project));
        var used = services.SelectMany(service => service.Spec.Mounts()).Select(mount => mount.Source).ToHashSet();
        var hosts = (await _api.Tasks.ListAsync(cancellation, Filter.Stack(project))).Select(task => task.NodeID).ToHashSet();
        var nodes = (await _api.Nodes.ListAsync(cancellation)).Where(node => node.TakesTasks() && hosts.Contains(node.ID));
        await Concurrently.ForEachAsync(nodes, MaxNodes, async (node, stop) =>
        {
            foreach (var volume in (await ListAsync(node.ID, stop)).Where(volume => !used.Contains(volume.Name)))
            {
                if (VolumeLabels.IsFiles(volume.Name) && volume.Labels?.GetValueOrDefault(VolumeLabels.Files) == project)
                    await TryRemoveAsync(node.ID, volume.Name, removesContainers: false, stop);
            }
        }, cancellation);
    }

    /// <exception cref="CommandException">A node with a known copy cannot be reached.</exception>
    internal async Task<Dictionary<string, VolumeSearch>> SearchAsync(RemovalPlan plan, CancellationToken cancellation)
    {
        var known = plan.RemovedVolumes.SelectMany(volume => volume.Copies)
            .ToLookup(copy => copy.NodeId, copy => copy.Hostname);
        var others = plan.Cluster.Nodes.Where(node => node.TakesTasks()).Select(node => node.ID).Take(MaxNodes);
        var answers = new ConcurrentDictionary<string, List<Types.VolumeSummary>>();
        context.Progress.Waiting("asking the nodes for their volumes");
        await Concurrently.ForEachAsync(known.Select(node => node.Key).Union(others), MaxNodes, async (node, stop) =>
        {
            try
            {
                answers[node] = await ListAsync(node, stop);
            }
            catch (CommandException e) when (known.Contains(node))
            {
                throw new CommandException($"cannot reach the volumes on {known[node].First()}: {e.Message}");
            }
            catch (CommandException)
            {
                // The plan says which nodes were not asked.
            }
        }, cancellation);

        return plan.RemovedVolumes.ToDictionary(volume => volume.Name, volume =>
        {
            var copies = answers.Select(node =>
                (Node: node.Key, Copy: node.Value.Find(copy => copy.Name == volume.Name))).ToList();
            return new VolumeSearch(
                copies.Where(one => ProjectVolume.IsCreatedBy(project, one.Copy?.Labels)).Select(one => one.Node).ToHashSet(),
                copies.Where(one => one.Copy is null).Select(one => one.Node).ToHashSet());
        });
    }

    /// <param name="removesContainers">Whether the project's stopped containers with the volume go too.</param>
    /// <returns>False if it is in use.</returns>
    internal async Task<bool> TryRemoveAsync(string node, string volume, bool removesContainers,
        CancellationToken cancellation)
    {
        try
        {
            await _api.Nodes.VolumesOf(node).DeleteAsync(volume, force: removesContainers, cancellation);
            return true;
        }
        catch (DockerException e) when (e.Status == 409)
        {
            return false;
        }
    }

    private Task<List<Types.VolumeSummary>> ListAsync(string node, CancellationToken cancellation) =>
        _api.Nodes.VolumesOf(node).ListAsync(cancellation);
}
