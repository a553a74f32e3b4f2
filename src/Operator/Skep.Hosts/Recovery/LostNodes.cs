using Skep.Planning.Recovery;
using Skep.Planning.Specs;

namespace Skep.Hosts.Recovery;

/// <summary>Replaces the nodes of a restored cluster by their successors. Each step can be repeated.</summary>
public sealed class LostNodes(DockerApi api, ISsh ssh, IReadOnlyList<(SavedNode Node, NewHost Host)> succession, Action<string> report)
{
    private readonly List<SavedNode> _lost = [.. succession.Select(pair => pair.Node)];

    /// <summary>
    /// Takes them out of the reach of skep apply, and removes the backup scheduler and its helpers. The nodes stay until
    /// the new ones have joined, or all tasks would go to the first of those.
    /// </summary>
    public async Task RetireAsync(CancellationToken cancellation)
    {
        foreach (var service in await api.Services.ListAsync(cancellation, Filter.Stack(VolumeLabels.Stack)))
            await api.Services.EnsureDeletedAsync(service.ID, cancellation);
        foreach (var node in (await RemainingAsync(cancellation)).Where(node => node.Spec.Labels?.ContainsKey(DockerLabels.Host) == true))
            await api.Nodes.UpdateAsync(node.ID, spec => spec.Labels?.Remove(DockerLabels.Host), cancellation);
    }

    /// <summary>Passes their labels and their services on, and removes them.</summary>
    /// <returns>The IDs of the new nodes, by those of the lost ones.</returns>
    public async Task<Dictionary<string, string>> ReplaceAsync(CancellationToken cancellation)
    {
        var byHost = (await api.Nodes.ListAsync(cancellation)).OrderBy(node => node.Status.State != NodeState.Ready)
            .ToLookup(node => node.Spec.Labels?.GetValueOrDefault(DockerLabels.Host));
        var successors = succession.ToDictionary(pair => pair.Node.Id,
            pair => byHost[pair.Host.Key].FirstOrDefault() ?? throw new CommandException($"{pair.Host.Key} has not joined. Run the same command again"));
        foreach (var (node, _) in succession.DistinctBy(pair => pair.Host))
            await InheritAsync(successors[node.Id], node, cancellation);
        var services = await api.Services.ListAsync(cancellation);
        await CreateFoldersAsync(services, successors, cancellation);
        foreach (var service in services)
            await RedirectAsync(service, successors, cancellation);
        var remaining = await RemainingAsync(cancellation);
        if (remaining.Count > 0)
            report($"removing {Amounts.Say((remaining.Count, "lost node"))}");
        foreach (var node in remaining)
            await api.Nodes.ForceRemoveAsync(node.ID, cancellation);
        return successors.ToDictionary(pair => pair.Key, pair => pair.Value.ID);
    }

    private async Task<List<Types.Node>> RemainingAsync(CancellationToken cancellation) =>
        [.. (await api.Nodes.ListAsync(cancellation)).IntersectBy(_lost.Select(node => node.Id), node => node.ID)];

    private async Task InheritAsync(Types.Node successor, SavedNode lost, CancellationToken cancellation)
    {
        var missing = Succession.LabelsOf(lost).Where(label => successor.Spec.Labels?.ContainsKey(label.Key) != true).ToList();
        if (missing.Count > 0)
            await api.Nodes.UpdateAsync(successor.ID, spec => spec.Labels = new([.. spec.Labels ?? [], .. missing]), cancellation);
    }

    /// <summary>Engines before 29 reject a task whose folder is missing. These are those that skep deploy would create.</summary>
    private async Task CreateFoldersAsync(IEnumerable<Types.Service> services, Dictionary<string, Types.Node> successors, CancellationToken cancellation)
    {
        var nodes = (await api.Nodes.ListAsync(cancellation))
            .Where(node => node.Spec.Labels?.ContainsKey(DockerLabels.Host) == true).ToList();
        var folders =
            from service in services
            let moved = new Types.ServiceSpec { TaskTemplate = new() { Placement = new() { Constraints = Redirected(service, successors) } } }
            from folder in service.Spec.FoldersToCreate()
            from node in nodes.Where(moved.Fits)
            group folder by node.Spec.Labels![DockerLabels.Host];
        foreach (var host in folders)
            await ssh.RunAsync(SshTarget.Parse(host.Key), HostScript.CreateFolders, [.. host.Distinct()], cancellation: cancellation);
    }

    private List<string> Redirected(Types.Service service, Dictionary<string, Types.Node> successors) =>
        [.. service.Spec.Constraints().Select(constraint => Succession.Redirect(constraint, _lost, successors))];

    /// <summary>A service with a named volume follows when that is restored, and not before.</summary>
    private async Task RedirectAsync(Types.Service service, Dictionary<string, Types.Node> successors, CancellationToken cancellation)
    {
        // An update would run it again.
        if (service.Spec.IsJob() && !Planning.Labels.IsScheduled(service.Spec.Labels))
            return;
        var before = service.Spec.Constraints();
        var after = Redirected(service, successors);
        var shared = service.Spec.Mounts().Where(mount => MountStorage.Of(mount, service.Spec.Labels) == StorageKind.Shared).ToList();
        var hasVolumes = SavedFolder.WithVolumes(service.Spec).Except(shared).Any();
        if (after.SequenceEqual(before) || (!service.Spec.IsGlobal() && !VolumeLabels.IsSkeps(service.Spec.Labels) && hasVolumes))
            return;
        // Twice, or a first task that fails would roll the service back to the lost node.
        for (var time = 0; time < 2; time++)
            await api.Services.UpdateAsync(service.ID, spec => spec.TaskTemplate.Placement!.Constraints = after, cancellation);
        if (service.Spec.IsFileService())
            return;
        foreach (var constraint in after.Except(before).Where(constraint => NodeConstraint.PinnedBy(constraint) is null))
            report($"note: {service.Spec.Name} has the constraint {constraint} now, because its former node is lost. "
                + "Write the constraint into its Compose file too");
        if (service.Spec.TaskTemplate.WrittenSources().Except(shared.Select(mount => mount.Source)).ToList() is { Count: > 0 } unsaved)
            report($"warning: {service.Spec.Name} starts without {string.Join(", ", unsaved)}, which no backup has. "
                + "If you have a copy of that data, restore it by hand");
    }
}
