using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Checks;

/// <summary>
/// Checks what each starting container finds in its volume. It reads the hosts' disks, and none of Skep's records.
/// </summary>
internal sealed class DataWatch(SimulatedCluster cluster, Violated violated)
{
    /// <summary>The latest write to each volume, and the copy that took it.</summary>
    private readonly Dictionary<string, (string Write, VolumeCopy Copy)> _latest = [];

    /// <summary>Volumes that a flag has given up. Any copy will do until a deployment succeeds on one.</summary>
    private readonly HashSet<string> _abandoned = [];

    /// <summary>Volumes of global services, of which each node has its own.</summary>
    private readonly HashSet<string> _perNode = [];

    /// <summary>The copies on which a command has succeeded.</summary>
    private readonly HashSet<VolumeCopy> _proven = [];

    /// <summary>The last successful deploy, and the commands since.</summary>
    private readonly List<Command> _commands = [];

    /// <summary>The files whose services may be running.</summary>
    public IEnumerable<ComposeFile> FilesInUse => _commands.Select(command => command.Target);

    /// <summary>The copy that services must use; null if there is no data, or any copy will do.</summary>
    public VolumeCopy? CurrentCopyOf(string volume) =>
        _abandoned.Contains(volume) || _perNode.Contains(volume) ? null : _latest.GetValueOrDefault(volume).Copy;

    public bool HasNoSingleCopy(string volume) => _abandoned.Contains(volume) || _perNode.Contains(volume);

    /// <summary>Whether a task has failed on a copy before any command succeeded on it.</summary>
    public bool MayBeHalfInitialised(string volume) => cluster.Hosts.Any(
        host => host.Volumes.GetValueOrDefault(volume) is { HasSeenCrash: true } copy && !_proven.Contains(copy));

    public void Began(Command command)
    {
        if (command.IsDryRun)
            return;
        _commands.Add(command);
        _abandoned.UnionWith(command.Abandoned);
    }

    public void Ended(Command command)
    {
        if (command.Outcome == Outcome.Refused)
            _commands.Remove(command);
        if (command is not { Outcome: Outcome.Succeeded, IsDryRun: false, HasRival: false })
            return;
        // A rollback leaves the jobs of other files.
        if (!command.IsRollback)
            _commands.RemoveAll(other => other != command);
        foreach (var container in cluster.Containers.Where(container =>
            container is { IsRunning: true, IsWanted: true, IsGlobal: false }))
        {
            _proven.UnionWith(container.Volumes);
            foreach (var copy in container.Volumes.Where(copy => HasNoSingleCopy(copy.Name)))
            {
                _latest[copy.Name] = (copy.Writes[^1], copy);
                _abandoned.Remove(copy.Name);
                _perNode.Remove(copy.Name);
            }
        }
    }

    public void Starting(Container container)
    {
        foreach (var copy in container.Volumes)
        {
            CheckContents(container, copy);
            CheckWriters(container, copy);
            _latest[copy.Name] = (container.Task.Id, copy);
            if (container.IsGlobal)
                _perNode.Add(copy.Name);
        }
    }

    private void CheckContents(Container container, VolumeCopy copy)
    {
        if (_abandoned.Contains(copy.Name) || !_latest.TryGetValue(copy.Name, out var latest))
            return;
        var isCurrent = _perNode.Contains(copy.Name)
            ? container.IsGlobal || copy.Writes.Count > 0
                || !cluster.Hosts.Any(host => host.IsUp && HasData(host, copy.Name))
            : copy.Writes.Contains(latest.Write);
        if (!isCurrent)
        {
            var kind = copy.Writes.Count == 0 ? "an empty" : "a stale";
            violated(Invariant.CurrentCopy,
                $"{container} starts on {kind} copy of {copy.Name}; the last write went to {latest.Copy.Host.Name}");
        }
    }

    private void CheckWriters(Container container, VolumeCopy copy)
    {
        foreach (var other in cluster.Containers.Where(other => other != container && other.IsRunning
            && other.Volumes.Contains(copy)))
        {
            if (!FilesInUse.Any(file => LetsShare(file, copy.Name, container.Service, other.Service)))
                violated(Invariant.OneWriter, $"{container} starts while {other} still writes to {copy.Name}");
        }
    }

    private static bool HasData(SimulatedHost host, string volume) =>
        host.Volumes.GetValueOrDefault(volume)?.Writes.Count > 0;

    private static bool LetsShare(ComposeFile file, string volume, string one, string other) =>
        file.Find(one) is { } service && service.Volume == volume
            && (one == other ? service.Replicas > 1 : file.Find(other)?.Volume == volume);
}
