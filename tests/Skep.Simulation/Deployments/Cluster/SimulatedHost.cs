using Skep.Leader;
using Skep.State;

namespace Skep.Simulation.Deployments.Cluster;

/// <summary>A volume's directory on one host.</summary>
internal sealed class VolumeCopy(string name, SimulatedHost host)
{
    public string Name => name;

    public SimulatedHost Host => host;

    /// <summary>The contents: the ID of each task that has written here.</summary>
    public List<string> Writes { get; } = [];

    /// <summary>Whether a task has failed on it, also with its host.</summary>
    public bool HasSeenCrash { get; set; }

    /// <summary>Whether it went with the host's disk.</summary>
    public bool IsDestroyed => host.Volumes.GetValueOrDefault(name) != this;
}

/// <summary>
/// A machine with an engine and a disk. It can lose power, leave the cluster, and join under a new node ID.
/// </summary>
internal sealed class SimulatedHost(SimulatedCluster cluster, string name)
{
    private const string VolumesPath = "/var/lib/docker/volumes";

    private readonly Dictionary<string, Container> _containers = [];

    public string Name => name;

    /// <summary>Empty while it is not in the cluster.</summary>
    public string NodeId { get; private set; } = "";

    public bool IsUp { get; private set; }

    public int Boots { get; private set; }

    public Dictionary<string, VolumeCopy> Volumes { get; } = [];

    /// <summary>The targets of its symbolic links, by their paths.</summary>
    public Dictionary<string, string> Links { get; } = [];

    /// <summary>Where further file systems are mounted.</summary>
    public List<string> MountPoints { get; } = [];

    /// <summary>Until then, the built-in registry does not answer on this host.</summary>
    public TimeSpan RegistryStartsAt { get; set; }

    public bool TakesTasks =>
        IsUp && cluster.State.Nodes.GetValueOrDefault(NodeId)?.Spec.Availability == Wire.NodeSpec.Types.Availability.Active;

    public async Task JoinAsync()
    {
        _containers.Clear();
        NodeId = cluster.NewId();
        await cluster.Manager.SubmitAsync(
            new CertificateIssued(NodeId, new() { Cn = NodeId }, Wire.NodeSpec.Types.Availability.Active));
        await BootAsync();
    }

    public async Task BootAsync()
    {
        Boots++;
        IsUp = true;
        await ConnectAsync();
    }

    /// <summary>The engine stops the tasks that its manager does not know, and reports the others.</summary>
    public async Task ReconnectAsync()
    {
        foreach (var id in _containers.Keys.Where(id => cluster.State.Tasks.Find(id) is null).ToList())
            Assign(id, null);
        var gone = cluster.State.Tasks.OnNode(NodeId).OrderBy(task => task.Id, StringComparer.Ordinal)
            .Where(task => task.State == Wire.TaskState.Running && !_containers.ContainsKey(task.Id));
        foreach (var task in gone)
            (_containers[task.Id] = new Container(cluster, this, task)).Kill();
        await ConnectAsync();
    }

    private async Task ConnectAsync()
    {
        var tasks = cluster.State.Tasks.OnNode(NodeId).OrderBy(task => task.Id, StringComparer.Ordinal).ToList();
        await cluster.ArriveAsync(NodeId, Boots, new()
        {
            Hostname = name,
            Platform = new() { Os = "linux", Architecture = "x86_64" },
            Engine = new()
            {
                EngineVersion = InMemoryApi.EngineVersion,
                Plugins = { new Wire.PluginDescription { Type = "Network", Name = "overlay" } },
            },
            Resources = new() { NanoCpus = 4_000_000_000, MemoryBytes = 8L << 30 },
        });
        foreach (var container in _containers.Values.ToList())
            container.Report();
        foreach (var task in tasks)
            Assign(task.Id, cluster.State.Tasks.Find(task.Id));
    }

    /// <summary>Its containers end at once. The manager notices after the heartbeat timeout.</summary>
    public async Task PowerOffAsync()
    {
        var (node, boots) = (NodeId, Boots);
        IsUp = false;
        foreach (var container in _containers.Values)
            container.Kill();
        await cluster.Loop.Delay(TimeSpan.FromSeconds(15));
        if (boots == Boots)
            await cluster.LoseAsync(node, "heartbeat failure");
    }

    /// <summary>Its containers are stopped before its engine, as by the reboot command.</summary>
    public Task ShutDownAsync()
    {
        foreach (var container in _containers.Values.ToList())
            container.Terminate();
        return PowerOffAsync();
    }

    /// <summary>Forgets its node ID, as after docker swarm leave. It must be off.</summary>
    public void Leave() => NodeId = "";

    /// <summary>The machine goes with its disk. Its node must have been removed.</summary>
    public void Destroy()
    {
        (IsUp, NodeId) = (false, "");
        foreach (var container in _containers.Values)
            container.Kill();
        Volumes.Clear();
    }

    /// <param name="task">Null if the manager has deleted it.</param>
    public void Assign(string taskId, TaskRecord? task)
    {
        if (!IsUp)
            return;
        if (_containers.TryGetValue(taskId, out var known))
            known.SetDesiredState(task?.DesiredState ?? Wire.TaskState.Remove);
        else if (task is { State: >= Wire.TaskState.Assigned, IsTerminal: false })
            (_containers[taskId] = new Container(cluster, this, task)).Advance();
        if (task is null && known?.HasEnded == true)
            _containers.Remove(taskId);
    }

    public bool CanPull(string image) =>
        cluster.Loop.Now >= RegistryStartsAt || !image.StartsWith(Docker.BuiltInRegistry.Address, StringComparison.Ordinal);

    public string Resolve(string path) => Links.Keys.FirstOrDefault(link => Docker.MountStorage.IsWithin(path, link)) is { } link
        ? Links[link] + path[link.Length..]
        : path.TrimEnd('/');

    /// <summary>Whether this host has a folder that others may lack. It is among its volumes, by its path.</summary>
    public bool HasFolder(string path) => path.StartsWith('/') && Volumes.ContainsKey(path);

    public bool HasPath(string path) => HasFolder(Resolve(path)) || path == VolumesPath || cluster.HostFolders.Contains(Resolve(path))
        || (!cluster.DeniesVolumes && Volumes.Keys.Any(volume => path == $"{VolumesPath}/{volume}"));

    /// <summary>Engines create a missing volume without a word.</summary>
    public VolumeCopy EnsureVolume(string volume) =>
        Volumes.TryGetValue(volume, out var copy) ? copy
            : Volumes[volume] = cluster.SharedVolumes.GetValueOrDefault(volume) ?? new(volume, this);
}
