using Skep.Leader;
using Skep.Replication;
using Skep.Wire;

namespace Skep.UnitTests.Replication;

/// <summary>One seed's faults. Every third seed also restores the cluster, and every third puts old disk images back.</summary>
internal sealed class RandomFaults(ReplicaCluster cluster, int seed)
{
    private readonly Random _random = new(seed);
    private readonly Dictionary<string, (StoredReplica Stored, ReplicaHost Model, int Writes)> _images = [];
    private ReplicatedVolume _saved = cluster.Volume;

    public bool UsesImages => seed % 3 == 1;

    public void Run(int faults)
    {
        cluster.InTransit = () =>
        {
            if (_random.Next(40) == 0)
                ToggleLink(AnyHost().Node);
            if (_random.Next(10) == 0)
                cluster.RunKernels();
            return _random.Next(20) == 0;
        };
        for (; faults > 0 && cluster.Violation is null; faults--)
        {
            var isCalm = _random.Next(3) == 0;
            var inTransit = cluster.InTransit;
            if (isCalm)
                cluster.InTransit = () => false;
            Inject(AnyHost());
            cluster.Run(_random.GetItems([0, 1, 2, 5, 15, 15, 40, 130, isCalm ? 650 : 3], 1)[0]);
            cluster.InTransit = inTransit;
            if (_random.Next(6) == 0)
            {
                Repair();
                cluster.Run(20);
            }
        }
        cluster.InTransit = () => false;
    }

    public void Repair()
    {
        cluster.CutOff.Clear();
        foreach (var host in cluster.Hosts)
        {
            host.ReachesManagers = true;
            if (host.IsOn && host.IsDiskBroken)
                cluster.PowerOff(host.Node);
            if (!host.IsOn)
                cluster.PowerOn(host.Node);
            cluster.Leader.SetAvailability(host.Node, NodeSpec.Types.Availability.Active);
        }
    }

    private SimulatedReplicaHost AnyHost() => cluster.Hosts[_random.Next(cluster.Hosts.Count)];

    private void ToggleLink(string node)
    {
        var isCut = !cluster.CutOff.Remove(node) && cluster.CutOff.Add(node);
        cluster.Note($"{node} is {(isCut ? "cut off" : "reconnected")}");
    }

    private void Inject(SimulatedReplicaHost host)
    {
        switch (_random.Next(14))
        {
            case < 4 when host.IsOn:
                cluster.PowerOff(host.Node);
                break;
            case < 4:
                cluster.PowerOn(host.Node);
                break;
            case 4:
                ToggleLink(host.Node);
                break;
            case 5:
                host.ReachesManagers = !host.ReachesManagers;
                cluster.Note($"{host.Node} reaches the managers: {host.ReachesManagers}");
                if (!host.ReachesManagers && _random.Next(2) == 0)
                    cluster.CutOff.Add(host.Node);
                break;
            case 6 or 7 when host.IsConfigured && host.Model.IsUpToDate:
                cluster.Note($"{host.Node} loses its disk");
                (host.IsDiskBroken, host.Model) = (true, host.Model with { Disk = DiskState.Diskless });
                if (_random.Next(3) == 0)
                    StartOnly(host);
                break;
            case 8:
                host.Agent = null;
                if (_random.Next(2) == 0)
                    cluster.Leader.ChangeLeader();
                break;
            case 9:
                foreach (var report in cluster.Delayed.TakeLast(10).OrderBy(_ => _random.Next()))
                    cluster.Leader.Call<ReplicaAnswer>(report);
                break;
            case 10:
                Move(host.Node);
                break;
            case 11 or 12 or 13 when UsesImages:
                UseImage(host);
                break;
            case 11 when seed % 3 == 2 && cluster.Volume.RestoredAt == 0:
                _saved = cluster.Volume;
                break;
            case 12 when seed % 3 == 2:
                cluster.Restore(_saved);
                break;
        }
    }

    /// <summary>All power fails after one more write, before any agent has seen the disk error.</summary>
    private void StartOnly(SimulatedReplicaHost host)
    {
        cluster.RunKernels();
        foreach (var other in cluster.Hosts.Where(other => other.IsOn))
            cluster.PowerOff(other.Node);
        cluster.PowerOn(host.Node);
    }

    private void Move(string node)
    {
        cluster.Note($"{node} is drained, or is to become the owner or the standby");
        try
        {
            if (_random.Next(3) == 0)
                cluster.Leader.SetAvailability(node, NodeSpec.Types.Availability.Drain);
            else if (cluster.Volume.ReplicaOn(node) is null)
                cluster.Leader.Call<ReplicatedVolume>(new MoveReplicaRequest { Name = ReplicaCluster.Name, StandbyId = node });
            else
                cluster.Leader.Call<ReplicatedVolume>(new MoveReplicaRequest { Name = ReplicaCluster.Name, NodeId = node });
        }
        catch (ControlException e)
        {
            cluster.Note(e.Message);
        }
    }

    /// <summary>An image is recognised once the leader has seen a later serial. The other host must still have the data.</summary>
    private void UseImage(SimulatedReplicaHost host)
    {
        var volume = cluster.Volume;
        if (!cluster.IsWhole || volume.ReplicaOn(host.Node) is not { } replica)
            return;
        if (!_images.Remove(host.Node, out var image))
        {
            _images[host.Node] = (host.Stored!, DrbdModel.CutPower(cluster.World, host.Node)[host.Node], cluster.Writes);
        }
        else if (image.Stored.Serial < replica.Status.Serial && cluster.Hosts.Count(one => one.Model.HasAll && one.Model.IsUpToDate) == 2)
        {
            cluster.PowerOff(host.Node);
            cluster.Note($"{host.Node} gets an old image");
            (host.Stored, host.Model) = (image.Stored, image.Model with { HasAll = image.Writes == cluster.Writes });
            cluster.PowerOn(host.Node);
        }
    }
}
