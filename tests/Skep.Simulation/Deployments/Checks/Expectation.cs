using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Checks;

/// <summary>What a user may expect of a command, judged by the files, the hosts and their disks.</summary>
internal sealed class Expectation
{
    /// <summary>The volumes for which it may ask for --abandon-volume.</summary>
    public HashSet<string> AtRisk { get; } = [];

    /// <summary>
    /// By service: the volume with data that it would leave for another one or none. That needs the flag.
    /// </summary>
    public Dictionary<string, string> LeftBehind { get; } = [];

    /// <summary>The volumes whose data is, or may be, on a disk that no task can use.</summary>
    public HashSet<string> Unreachable { get; } = [];

    /// <summary>The volumes whose first start has failed. If a killed command missed that, the next one fails for it.</summary>
    public HashSet<string> HalfInitialised { get; } = [];

    /// <summary>Why it may be refused or fail although the file is right; null if nothing is in its way.</summary>
    public string? Obstacle { get; set; }

    /// <summary>Whether one of its images cannot work.</summary>
    public bool IsBroken { get; private set; }

    /// <param name="everMounted">The volumes of all earlier commands that wrote anything.</param>
    public static Expectation Of(Command command, SimulatedCluster cluster, DataWatch data,
        IReadOnlySet<string> everMounted)
    {
        var target = command.Target;
        var expected = new Expectation
        {
            IsBroken = target.Services.Any(
                service => Registry.IsBroken(service.Task.Tag) && !(command.IsRollback && service.IsJob)),
        };
        foreach (var service in target.Services)
        {
            var together = service.Volume is null ? [service] : target.UsersOf(service.Volume).ToList();
            if (!cluster.Hosts.Any(host => host.TakesTasks && together.TrueForAll(user => user.Fits(host.Name))))
                expected.Obstacle = $"no node fits {service.Name}";
            if (service.Volume is { } volume)
                expected.AddMounted(service, data, cluster, everMounted.Contains(volume));
        }
        expected.AddUnmounted(command, data);
        expected.AddExchanged(command, data, everMounted);
        return expected;
    }

    /// <summary>Allows what the other allows. A command that waited for another one may have seen either state.</summary>
    public void Widen(Expectation other)
    {
        AtRisk.UnionWith(other.AtRisk);
        Unreachable.UnionWith(other.Unreachable);
        HalfInitialised.UnionWith(other.HalfInitialised);
        Obstacle ??= other.Obstacle;
    }

    private void AddMounted(ServiceShape service, DataWatch data, SimulatedCluster cluster, bool wasMounted)
    {
        var volume = service.Volume!;
        if (data.MayBeHalfInitialised(volume) && HalfInitialised.Add(volume))
            AtRisk.Add(volume);
        if (data.CurrentCopyOf(volume) is { } copy)
        {
            if (copy.IsDestroyed || copy.Host.NodeId.Length == 0 || !service.Fits(copy.Host.Name)
                || service.Mode == Mode.Global)
                AtRisk.Add(volume);
            if (copy.IsDestroyed || !copy.Host.TakesTasks)
                Unreachable.Add(volume);
            var isListedAsDown = IsListedAsDown(copy.Host, cluster);
            if (copy.IsDestroyed
                ? isListedAsDown
                : !copy.Host.TakesTasks && (copy.Host.NodeId.Length > 0 || isListedAsDown))
                Obstacle = $"the data of {volume} is on {copy.Host.Name}, which takes no tasks";
        }
        else if (wasMounted)
        {
            // Nobody outside a volume can tell whether a task has written to it, so it may count as data on any node.
            if (data.HasNoSingleCopy(volume) || service.Constraints.Length > 0 || service.Mode == Mode.Global
                || cluster.HasLostNodes || cluster.Hosts.Count(host => host.Volumes.ContainsKey(volume)) > 1)
                AtRisk.Add(volume);
            if (cluster.HasLostNodes || cluster.Hosts.Any(host => !host.TakesTasks))
                Unreachable.Add(volume);
            if (cluster.Hosts.Any(host => !host.TakesTasks))
                Obstacle = $"{volume} may be on a node that takes no tasks";
        }
    }

    private static bool IsListedAsDown(SimulatedHost host, SimulatedCluster cluster) =>
        cluster.State.Nodes.Values.Any(
            node => node.Description?.Hostname == host.Name && (node.Id != host.NodeId || !host.TakesTasks));

    /// <summary>A service gets another volume, and its former one stays in use by others.</summary>
    private void AddExchanged(Command command, DataWatch data, IReadOnlySet<string> everMounted)
    {
        foreach (var service in command.Before.Specs.Services)
        {
            if (service.Volume is not { } volume || !command.Target.UsersOf(volume).Any(user => user.Mode != Mode.Global)
                || command.Target.Find(service.Name) is not { Volume: { } other, Mode: not Mode.Global } || other == volume)
                continue;
            if (data.CurrentCopyOf(other) is not { IsDestroyed: false })
                AtRisk.Add(volume);
            if (!everMounted.Contains(other) && data.CurrentCopyOf(volume) is { IsDestroyed: false })
                LeftBehind[service.Name] = volume;
        }
    }

    private void AddUnmounted(Command command, DataWatch data)
    {
        var (target, present) = (command.Target, command.Before.Specs);
        foreach (var file in data.FilesInUse.Append(present))
        {
            var removesAll = file.Services.TrueForAll(service => target.Find(service.Name) is null);
            foreach (var service in file.Services.Where(service => service.Volume is { } volume
                && !target.UsersOf(volume).Any()))
            {
                var next = target.Find(service.Name);
                if (next is not null || removesAll || target.Services.Exists(other => LooksRenamed(service, other)))
                    AtRisk.Add(service.Volume!);
                if (file == present && next is not null && data.CurrentCopyOf(service.Volume!) is { IsDestroyed: false })
                    LeftBehind[service.Name] = service.Volume!;
            }
        }

        bool LooksRenamed(ServiceShape old, ServiceShape other) =>
            present.Find(other.Name) is null && other.Volume is not null
            && Registry.RepositoryOf(other.Task.Tag) == Registry.RepositoryOf(old.Task.Tag);
    }
}
