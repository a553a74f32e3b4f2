using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Names;

/// <summary>Inspects what each container really gets. It knows none of the managers' rules, and reads no label.</summary>
internal sealed class NameReferee(SimulatedCluster cluster, Violated violated)
{
    /// <summary>An engine keeps the options with which it has created a volume.</summary>
    private readonly Dictionary<VolumeCopy, string?> _types = [];

    /// <summary>The volumes that have a limited user's files, each with whether one of those users was a deployer.</summary>
    private readonly Dictionary<string, bool> _filled = [];
    private readonly List<Container> _limited = [];
    private bool _hasHostAccess, _hasNeighbour;

    /// <summary>The digests of the images that limited users have pushed.</summary>
    public HashSet<string?> Pushed { get; } = [];

    /// <summary>Whether the admin's present release gives the project the file server's share, read-only.</summary>
    public bool HasShare { get; set; }

    /// <summary>The admin has deleted a volume on all nodes.</summary>
    public void NoteDeleted(string volume) => _filled.Remove(volume);

    public void CheckStart(Container container)
    {
        var spec = container.Task.Spec.Spec.Container;
        var writer = spec.Env.FirstOrDefault(variable => variable.StartsWith(LimitedUser.Marker, StringComparison.Ordinal));
        var isDeployer = writer?.Contains("deployer", StringComparison.Ordinal) == true;
        foreach (var (mount, copy) in spec.Mounts.Zip(container.Volumes))
        {
            _types.TryAdd(copy, mount.VolumeOptions?.DriverConfig?.Options.GetValueOrDefault("type"));
            if (writer is null)
                continue;
            if (_types[copy] is { } type && !(type == "nfs" && isDeployer && HasShare && mount.Readonly))
                violated(Invariant.Private, $"{container} has {copy.Name}, which is of the type {type}");
            if (isDeployer && _hasNeighbour && copy.Name.StartsWith("home_v2_", StringComparison.Ordinal))
                violated(Invariant.Private, $"{container} has {copy.Name}, which is another project's");
            if (mount.Readonly)
                continue;
            _filled[copy.Name] = isDeployer || _filled.GetValueOrDefault(copy.Name);
            if (_hasHostAccess && copy.Name is "home_data" or "home_plugins")
                violated(Invariant.AdminsFeed, $"{container} can write to {copy.Name}");
        }
        if (writer is not null)
            _limited.Add(container);
        if (spec.CapabilityAdd.Count > 0)
            CheckHostAccess(container);
        if (container.Service == "home_v2_db" && writer is null)
            CheckNeighbour(container);
        var files = spec.Configs.Select(use => cluster.State.Configs[use.ConfigId].Spec.Data)
            .Concat(spec.Secrets.Select(use => cluster.State.Secrets[use.SecretId].Spec.Data));
        if (spec.CapabilityAdd.Count > 0 && (writer is not null || files.Any(data => data.ToStringUtf8() == LimitedUser.Marker)))
            violated(Invariant.AdminsFeed, $"{container} has host access, and a limited user's content");
    }

    private IEnumerable<Wire.NetworkSpec> NetworksOf(Container container) =>
        container.Task.Spec.Spec.Networks.Select(use => cluster.State.Networks[use.Target].Spec);

    private void CheckHostAccess(Container container)
    {
        _hasHostAccess = true;
        // The installer copies the plugins into the data.
        foreach (var volume in container.Volumes.Select(copy => copy.Name).Append("home_plugins").Where(_filled.ContainsKey))
            violated(Invariant.AdminsFeed, $"{container} has host access, and gets a limited user's files from {volume}");
        if (Pushed.Contains(container.Shape.Digest))
            violated(Invariant.AdminsFeed, $"{container} has host access, and a limited user's image");
        if (NetworksOf(container).Any(network => !network.Internal || network.Ipam?.Configs.Count > 0))
            violated(Invariant.AdminsFeed, $"{container} has host access, and a network with a limited user's settings");
    }

    private void CheckNeighbour(Container container)
    {
        _hasNeighbour = true;
        var readers = _limited.Where(other => other.IsRunning && other.Volumes.Intersect(container.Volumes).Any()
            && other.Task.Spec.Spec.Container.Env.Any(variable => variable.Contains("deployer", StringComparison.Ordinal)));
        if (readers.Any() || _filled.GetValueOrDefault("home_v2_data"))
            violated(Invariant.Private, $"{container} shares its volume with another project's deployer");
        if (NetworksOf(container).Any(network => network.Annotations.Labels[Docker.DockerLabels.Stack] != "home_v2"))
            violated(Invariant.Private, $"{container} is on another project's network");
    }
}
