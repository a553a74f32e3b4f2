namespace Skep.Hosts.Namespaces;

/// <summary>Reads and changes the namespaces of a cluster.</summary>
public sealed class ClusterNamespaces(DockerApi api)
{
    /// <exception cref="CommandException">The managers know none.</exception>
    public async Task<IReadOnlyList<Types.ClusterNamespace>> ListAsync(CancellationToken cancellation)
    {
        try
        {
            return await api.Namespaces.ListAsync(cancellation);
        }
        catch (DockerException e) when (e.Error == DockerError.UnknownRoute)
        {
            throw new CommandException(
                "these managers do not support namespaces. "
                + "Migrate Docker's built-in managers with 'skep cluster adopt', or upgrade skepd with 'skep upgrade'");
        }
    }

    /// <exception cref="CommandException">There is none of this name.</exception>
    public async Task<Types.ClusterNamespace> FindAsync(string name, CancellationToken cancellation) =>
        (await ListAsync(cancellation)).FirstOrDefault(space => space.ID == name) ?? throw new CommandException(
            $"no such namespace: {name}. List them with 'skep namespace ls'");

    /// <summary>Begins the move of a node. The managers do the rest.</summary>
    /// <param name="space">Null for the common nodes.</param>
    public Task MoveAsync(string nodeId, string? space, CancellationToken cancellation) => api.Nodes.UpdateAsync(nodeId, node =>
    {
        node.Labels ??= [];
        if (space is null)
            node.Labels.Remove(DockerLabels.Namespace);
        else
            node.Labels[DockerLabels.Namespace] = space;
    }, cancellation);

    /// <summary>Makes the namespaces what cluster.yaml says. Others stay as they are.</summary>
    /// <returns>The changes, for people.</returns>
    public async Task<IReadOnlyList<string>> ApplyAsync(IReadOnlyList<Types.NamespaceSpec> wanted, bool isDryRun, CancellationToken cancellation)
    {
        var changes = new List<string>();
        var all = wanted.Count == 0 ? [] : await ListAsync(cancellation);
        foreach (var spec in wanted)
        {
            var present = all.FirstOrDefault(space => space.ID == spec.Name);
            // One whose last host was taken out of the file must not spread to the common nodes.
            spec.OwnNodes |= present?.Spec.OwnNodes == true;
            if (present?.Spec is { } old && old.OwnNodes == spec.OwnNodes && old.Limits == spec.Limits
                && old.MaxPriority == spec.MaxPriority && old.Allow.ToHashSet().SetEquals(spec.Allow))
                continue;
            changes.Add($"{(present is null ? "create" : "update")} namespace {spec.Name}");
            present?.Spec = spec;
            if (isDryRun)
                continue;
            await (present is null ? api.Namespaces.CreateAsync(spec, cancellation) : api.Namespaces.UpdateAsync(present, cancellation));
        }
        return changes;
    }
}
