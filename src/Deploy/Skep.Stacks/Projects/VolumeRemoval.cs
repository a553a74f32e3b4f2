using Skep.Docker;
using Skep.Docker.Access;
using Skep.Planning;
using Skep.Planning.Projects;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;
using Skep.Stacks.Takeover;

namespace Skep.Stacks.Projects;

/// <summary>Removes the volumes of a project whose services are gone. The caller holds their leases.</summary>
internal sealed class VolumeRemoval(DeployContext context, string project, INodeEngines engines, IVolumeRemover? withoutSsh)
{
    /// <summary>An engine removes a task's container some seconds after its end.</summary>
    private static readonly TimeSpan ContainerTimeout = TimeSpan.FromSeconds(20);

    /// <returns>Why volumes could not be removed, by volume. Their records stay.</returns>
    public async Task<IReadOnlyDictionary<string, string>> RunAsync(RemovalPlan plan, CancellationToken cancellation)
    {
        var failures = new Dictionary<string, string>();
        foreach (var volume in plan.RemovedVolumes)
        {
            if (volume.IsReplicated)
            {
                await context.Api.Replicas.DiscardAsync(volume.Name, cancellation);
                context.Progress.Report($"removed the replicated volume {volume.Name}");
            }
            var reasons = new List<string>();
            foreach (var copy in volume.Copies)
            {
                try
                {
                    await (plan.Cluster.Permit.IsConfined
                        ? RemoveThroughManagerAsync(volume.Name, copy, cancellation)
                        : RemoveAsync(volume.Name, copy, plan.Cluster, cancellation));
                }
                catch (CommandException e)
                {
                    reasons.Add($"on {copy.Hostname}: {e.Message}");
                }
            }
            if (reasons.Count > 0)
                failures[volume.Name] = string.Join("; ", reasons);
            else
                await DropRecordAsync(volume, plan.Cluster, cancellation);
        }
        return failures;
    }

    /// <summary>The old copies on nodes that have not answered are remembered, or the next deployment might start on one.</summary>
    private async Task DropRecordAsync(ProjectVolume volume, ClusterFacts cluster, CancellationToken cancellation)
    {
        var (store, record) = (new VolumeRecordStore(context.Api, context.NewId), cluster.VolumeRecords.GetValueOrDefault(volume.Name));
        var known = (await store.ReadOldCopiesAsync(volume.Name, cancellation)).With(record?.OtherHosts.Names ?? []);
        await store.WriteOldCopiesAsync(volume.Name, known.Without(known.Names.Except(volume.Unasked)), cancellation);
        if (record is not null)
            await store.WriteAsync(volume.Name, record: null, cancellation);
        if (cluster.Permit.Role != Role.Admin || volume.Unasked.Count > 0)
            return;
        string[] names = [VolumeOptionsRecord.NameOf(volume.Name), new WriterRecord(WriterRecord.Volume, volume.Name).ConfigName];
        foreach (var name in names)
        {
            if (await context.Api.Configs.FindByNameAsync(name, cancellation) is { } config)
                await context.Api.Configs.EnsureDeletedAsync(config.ID, cancellation);
        }
    }

    private async Task RemoveThroughManagerAsync(string volume, VolumeCopy copy, CancellationToken cancellation)
    {
        var volumes = new ManagerVolumes(context, project);
        if (!await new Poller(context.Clock, ContainerTimeout) { Interval = TimeSpan.FromSeconds(1) }
            .UntilAsync(() => volumes.TryRemoveAsync(copy.NodeId, volume, removesContainers: true, cancellation),
                cancellation))
            throw new CommandException("a container still uses the volume. Stop the container, and try again");
        context.Progress.Report($"removed the volume {volume} on {copy.Hostname}");
    }

    private async Task RemoveAsync(string volume, VolumeCopy copy, ClusterFacts cluster, CancellationToken cancellation)
    {
        var node = cluster.FindNode(copy.NodeId)
            ?? throw new CommandException(
                $"the node is no longer in the cluster. To stop tracking the volume: skep volume forget {volume}");
        DockerApi engine;
        try
        {
            engine = await engines.OpenAsync(node, cancellation);
        }
        catch (CommandException) when (withoutSsh is not null && node.TakesTasks() && cluster.Permit.Role == Role.Admin)
        {
            await withoutSsh.RemoveAsync(node, volume, copy.IsCertain ? null : project, cancellation);
            context.Progress.Report($"removed the volume {volume} on {copy.Hostname}");
            return;
        }
        if (await engine.Volumes.FindAsync(volume, cancellation) is not { } found)
            return;
        if (!copy.IsCertain && !ProjectVolume.IsCreatedBy(project, found.Labels))
            throw new CommandException(
                $"that copy was not created by this project. If nothing needs it, run there: docker volume rm {volume}");

        await new Poller(context.Clock, ContainerTimeout)
            .UntilAsync(() => RemoveContainersAsync(engine, volume, cancellation), cancellation);
        await engine.Volumes.EnsureDeletedAsync(VolumeLabels.StagingPrefix + volume, cancellation);
        await engine.Volumes.EnsureDeletedAsync(volume, cancellation);
        context.Progress.Report($"removed the volume {volume} on {copy.Hostname}");
    }

    /// <summary>Removes the project's stopped containers that hold the volume, such as those that Compose has left.</summary>
    /// <returns>Whether none of them is left.</returns>
    private async Task<bool> RemoveContainersAsync(DockerApi engine, string volume, CancellationToken cancellation)
    {
        var users = await engine.Containers.ListAsync(cancellation, Filter.Volume(volume));
        bool IsOwn(Types.ContainerSummary container) =>
            (container.Labels?.GetValueOrDefault(DockerLabels.Stack)
                ?? container.Labels?.GetValueOrDefault(ComposeEngine.ProjectLabel)) == project;
        foreach (var container in users.Where(IsOwn))
            await engine.Containers.EnsureDeletedAsync(container.Id, cancellation);
        // The container of skep run has no label of the project.
        return users.All(container => IsOwn(container) || container.Labels?.ContainsKey("com.docker.swarm.task.id") != true);
    }
}
