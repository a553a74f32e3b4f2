namespace Skep.Hosts;

/// <summary>The connection to one of the cluster's managers. Each of them can answer every request.</summary>
/// <param name="api">Is disposed with the link.</param>
/// <param name="host">Null if the managers are not reached over ssh.</param>
public sealed class ManagerLink(DockerApi api, SshTarget? host = null) : IDisposable
{
    public SshTarget? Host => host;

    public DockerApi Api => api;

    /// <summary>Finds a manager that answers; null if there is none among the hosts.</summary>
    /// <exception cref="CommandException">The hosts are managers of different clusters.</exception>
    public static async Task<(ManagerLink Link, string ClusterId)?> FindAsync(ClusterSpec spec, ISsh ssh,
        IReadOnlyDictionary<SshTarget, HostFacts> hosts, CancellationToken cancellation)
    {
        var managers = hosts.Select(host => (Target: host.Key, Swarm: spec.HasStockManagers ? host.Value.Engine : host.Value.Skepd))
            .Where(host => host.Swarm is { IsActive: true, IsManager: true })
            .OrderBy(host => host.Target.ToString(), StringComparer.Ordinal).ToList();
        if (managers.DistinctBy(host => host.Swarm.ClusterId).ToList() is [var one, var other, ..])
            throw new CommandException(
                $"{one.Target} and {other.Target} are managers of different clusters. Check the hosts that you named. "
                + "To take a host out of its cluster, run there: docker swarm leave --force");
        foreach (var (target, swarm) in managers)
        {
            var link = new ManagerLink(ssh.Connect(target, spec.ManagerSocket), target);
            try
            {
                await link.NodesAsync(cancellation);
                return (link.WithOthers(managers.Select(manager => manager.Target), spec, ssh), swarm.ClusterId);
            }
            catch (CommandException) when (target != managers[^1].Target)
            {
                link.Dispose();
            }
        }
        return null;
    }

    /// <summary>The first manager of the file that answers for its cluster.</summary>
    /// <exception cref="CommandException">None does.</exception>
    public static async Task<ManagerLink> AnyAsync(ClusterSpec spec, ISsh ssh, CancellationToken cancellation)
    {
        var (reason, hasAnswer) = ("", false);
        foreach (var manager in spec.Managers)
        {
            var link = new ManagerLink(ssh.Connect(manager.Target, spec.ManagerSocket), manager.Target);
            try
            {
                if ((await link.Api.Swarm.GetAsync(cancellation)).ID == spec.ClusterId)
                    return link.WithOthers(await link.OtherManagersAsync(spec, cancellation), spec, ssh);
            }
            catch (CommandException e)
            {
                // A manager's own answer, such as a lost quorum, says more than another one's silence.
                if (e is DockerException || !hasAnswer)
                    (reason, hasAnswer) = ($": {e.Message}", e is DockerException);
            }
            link.Dispose();
        }
        throw new CommandException($"no manager of {spec.Name} is responding{reason}");
    }

    public async Task<IReadOnlyList<NodeFacts>> NodesAsync(CancellationToken cancellation) =>
        [.. (await api.Nodes.ListAsync(cancellation)).Select(NodeFacts.From)];

    /// <inheritdoc cref="ClusterVolumes.RefusalOf"/>
    public async Task<string?> ClusterVolumeRefusalAsync(CancellationToken cancellation)
    {
        var volumes = await api.Volumes.ListAsync(cancellation);
        var services = await api.Services.ListAsync(cancellation);
        return ClusterVolumes.RefusalOf(
            from volume in volumes
            where volume.ClusterVolume is not null
            select (volume.Name, $"{volume.ClusterVolume!["Spec"]?["Group"]}"),
            from service in services
            from mount in service.Spec.TaskTemplate.ContainerSpec?.Mounts ?? []
            where mount.Type == "cluster"
            select (service.Spec.Name, mount.Source));
    }

    public async Task<string> TokenAsync(HostRole role, CancellationToken cancellation)
    {
        var tokens = (await api.Swarm.GetAsync(cancellation)).JoinTokens;
        return role == HostRole.Manager ? tokens.Manager : tokens.Worker;
    }

    /// <summary>Changes a node's spec. If somebody else changes it at the same moment, both changes are made.</summary>
    public Task UpdateAsync(string nodeId, Action<Types.NodeSpec> change, CancellationToken cancellation) =>
        api.Nodes.UpdateAsync(nodeId, change, cancellation);

    /// <summary>Gives a node that skep drained its former availability.</summary>
    public Task UseAgainAsync(string nodeId, CancellationToken cancellation) => DrainedNodes.UseAgainAsync(api, nodeId, cancellation);

    public Task RemoveAsync(string nodeId, CancellationToken cancellation) => api.Nodes.ForceRemoveAsync(nodeId, cancellation);

    public void Dispose() => api.Dispose();

    /// <summary>A host of the file may be in another cluster, so this one must list it.</summary>
    private async Task<IEnumerable<SshTarget>> OtherManagersAsync(ClusterSpec spec, CancellationToken cancellation)
    {
        var nodes = (await api.Nodes.ListAsync(cancellation, Filter.Managers)).Select(NodeFacts.From).ToList();
        return spec.Managers.Select(manager => manager.Target).Where(target => nodes.Exists(node => node.Host == $"{target}"));
    }

    /// <summary>The result fails over to the other managers, and takes over this link's connection.</summary>
    private ManagerLink WithOthers(IEnumerable<SshTarget> managers, ClusterSpec spec, ISsh ssh)
    {
        var others = managers.Where(other => other != host).Select(other => ssh.Connect(other, spec.ManagerSocket));
        return new(DockerApi.ConnectToAny([api, .. others], ssh.Retry), host);
    }
}
