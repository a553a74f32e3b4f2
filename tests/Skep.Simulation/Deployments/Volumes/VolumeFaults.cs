using Skep.Docker;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Engine;

namespace Skep.Simulation.Deployments.Volumes;

/// <summary>Breaks hosts, disks, the storage, the application and commands, and repairs what can be repaired.</summary>
internal sealed class VolumeFaults(VolumeWorld world, Application app, FaultCount counts)
{
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(40);

    private readonly SimulatedCluster _cluster = world.Cluster;
    private readonly Random _random = world.Cluster.Random;
    private readonly PlainDocker _docker = new(world.Cluster, world.Api);
    private SimulatedHost? _down;

    /// <summary>Sometimes breaks something that a command will need.</summary>
    public void PrepareFor(string command)
    {
        if (command.Split(' ') is [_, "use", var volume, var node]
            && _cluster.Hosts.Single(one => one.Name == node).Volumes.GetValueOrDefault(volume) is { } old
            && world.Disks.Inspect(old).IsOldCopy && _random.Next(2) == 0)
        {
            Note("a power loss during a move back has torn the old copy");
            world.Referee.Lose(() => world.Disks.Replace(old, [SimulatedDisks.Torn]));
            world.Disks.StateOf(old).Mark = Skep.Volumes.Files.CopyMark.Incomplete;
        }
        var host = _cluster.Hosts[_random.Next(_cluster.Hosts.Count)];
        switch (_random.Next(10))
        {
            case 0:
                world.Storage.Fault = (StorageFault)_random.Next(1, Enum.GetValues<StorageFault>().Length);
                Note($"the storage is {world.Storage.Fault}");
                break;
            case 1:
                Note("the disks are nearly full");
                foreach (var each in _cluster.Hosts)
                    world.Disks.Free[each] = _random.Next(300) << 20;
                break;
            case 2 when command.Contains("move", StringComparison.Ordinal):
                Note("a service fails on other hosts");
                var homes = app.Running.Select(container => container.Host).ToHashSet();
                app.Crashes = container => container.Service.EndsWith("web", StringComparison.Ordinal) && !homes.Contains(container.Host);
                break;
            case 2:
                Note("the services fail on older data");
                var recent = app.Running.SelectMany(container => container.Volumes).SelectMany(copy => copy.Writes.TakeLast(1)).ToHashSet();
                app.Crashes = container => !container.Volumes.Exists(copy => copy.Writes.Exists(recent.Contains));
                break;
            case 3:
                Note("a disk fills up");
                world.Disks.FillingUp.Add(host);
                break;
        }
    }

    public void StrikeDuring(VolumeProcess process)
    {
        switch (_random.Next(8))
        {
            case < 3:
                Note("a command is killed");
                process.Kill();
                break;
            case 3:
                Note("a command is interrupted");
                process.Interrupt();
                break;
            case 4:
                Note("a command is disconnected");
                process.Disconnect();
                break;
            case 5:
                Note("all disks fill up");
                world.Disks.FillingUp.UnionWith(_cluster.Hosts);
                break;
            default:
                var busy = world.Helpers.Where(helper => helper.IsAlive && helper.Host != _cluster.Hosts[0]).ToList();
                if (busy.Count > 0)
                    _cluster.Loop.Start(() => PowerOffAsync(busy[_random.Next(busy.Count)].Host));
                break;
        }
    }

    /// <summary>Takes a volume's data, its host or what the cluster knows of its backups.</summary>
    public async Task StrikeDataAsync(string volume)
    {
        if (world.Referee.CurrentOf(volume) is not { } copy)
            return;
        var (host, kind) = (copy.Host, _random.Next(6));
        if (kind == 0 && copy.Writes.Contains(SimulatedDisks.Bulk))
        {
            Note("the application deletes its data");
            world.Referee.Wipe(copy);
        }
        else if (kind == 1)
        {
            Note("the records of the backups are lost");
            foreach (var secret in _cluster.State.Secrets.Values.Where(secret =>
                secret.Spec.Annotations.Labels.ContainsKey(VolumeLabels.Backup)).ToList())
                await world.Api.SendAsync(new("DELETE", $"/secrets/{secret.Id}"));
        }
        else if (kind > 1 && host != _cluster.Hosts[0])
        {
            await PowerOffAsync(host);
            await LeaveAsync(host, losesDisk: kind > 3);
        }
    }

    public async Task RepairAsync()
    {
        world.Storage.Fault = StorageFault.None;
        world.Disks.Free.Clear();
        world.Disks.FillingUp.Clear();
        app.Crashes = _ => false;
        if (_down is not { } host)
            return;
        await _cluster.Loop.Delay(s_settling);
        _down = null;
        if (host.NodeId.Length > 0 && _random.Next(3) == 0)
            await LeaveAsync(host, losesDisk: _random.Next(2) == 0);
        Note(host.NodeId.Length > 0 ? "a host boots" : "a host joins under a new ID", host);
        await (host.NodeId.Length > 0 ? host.BootAsync() : host.JoinAsync());
    }

    private async Task PowerOffAsync(SimulatedHost host)
    {
        if (_down is not null)
            return;
        Note("a host loses power", _down = host);
        await host.PowerOffAsync();
    }

    private async Task LeaveAsync(SimulatedHost host, bool losesDisk)
    {
        var nodeId = host.NodeId;
        host.Leave();
        if (_random.Next(2) == 0)
            await _docker.RemoveNodeAsync(nodeId);
        if (!losesDisk)
            return;
        Note("a host loses its disk", host);
        world.Referee.AllowOtherData(Application.Volumes.Where(volume => world.Referee.CurrentOf(volume)?.Host == host));
        world.Referee.Lose(() => world.Disks.Destroy(host));
    }

    private void Note(string what, SimulatedHost? host = null)
    {
        counts.Add(what);
        _cluster.Trace.Note($"{what} {host?.Name}");
    }
}
