using System.Text.RegularExpressions;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;

namespace Skep.Simulation.Deployments.Data;

/// <summary>Reads only the disks, the snapshots, and the plans that the user has seen.</summary>
internal sealed partial class DataReferee(VolumeWorld world, Violated violated)
{
    private readonly Dictionary<string, HashSet<string>> _expected = new() { [ShopFile.Data] = [], [ShopFile.Media] = [] };
    private readonly HashSet<string> _replacing = [];
    private readonly HashSet<string> _keptSnapshots = [];
    private int _writes;

    public void Write(VolumeCopy copy)
    {
        var expected = _expected[copy.Name];
        if (!expected.IsSubsetOf(copy.Writes))
        {
            violated(Invariant.CurrentWrites,
                $"{copy.Name} is used on {copy.Host.Name} without {string.Join(' ', expected.Except(copy.Writes).Take(3))}");
        }
        copy.Writes.Add($"w{++_writes}");
        world.Disks.StateOf(copy).Changed = world.Cluster.Clock.Wall;
        if (!_replacing.Contains(copy.Name))
            expected.Add(copy.Writes[^1]);
    }

    /// <summary>A plan may give up what its source lacks. A recovery has no reason to do that on a file server.</summary>
    public void Read(string command, string line)
    {
        if (Replacement().Match(line) is not { Success: true, Groups: var found })
            return;
        var volume = found["volume"].Value;
        if (volume == ShopFile.Media && (!found["id"].Success || command.StartsWith("node recover", StringComparison.Ordinal)))
            return;
        GiveUp(volume, found["id"].Success
            ? world.Storage.SnapshotsOf(volume).Single(stored => stored.Snapshot.ShortId == found["id"].Value).Writes
            : world.Cluster.Hosts.Single(host => host.Name == found["host"].Value).Volumes[volume].Writes);
    }

    /// <summary>Until <see cref="Settle"/>, only these writes must stay.</summary>
    public void GiveUp(string volume, IEnumerable<string> remaining)
    {
        _expected[volume].IntersectWith(remaining);
        _replacing.Add(volume);
    }

    public void Settle() => _replacing.Clear();

    public void KeepAllSnapshots() => _keptSnapshots.UnionWith(SnapshotIds);

    public void CheckSnapshots()
    {
        if (_keptSnapshots.Except(SnapshotIds).FirstOrDefault() is { } lost)
            violated(Invariant.KeptByPolicy, $"the snapshot {lost} is gone, although the user keeps all");
    }

    /// <summary>A newer schema is what a rollback without data leaves.</summary>
    /// <param name="unstopped">The web server that has gone on while a rollback replaced the data.</param>
    public void CheckSchema(Shop shop, Container? unstopped)
    {
        if (shop.Data is not { Writes: var data } || shop.Running("web") is not { } web)
            violated(Invariant.SchemaMatches, "the project does not run");
        else if (unstopped is not null && Shop.VersionOf(unstopped) != Shop.VersionOf(web))
            violated(Invariant.SchemaMatches, $"version {Shop.VersionOf(unstopped)} has met the data of {Shop.VersionOf(web)}");
        else if (!data.Contains(Shop.Initialised))
            violated(Invariant.SchemaMatches, "the database is half initialised");
        else if (Shop.VersionIn(data, Shop.Schema) < Shop.VersionOf(web))
            violated(Invariant.SchemaMatches, $"version {Shop.VersionOf(web)} runs on schema {Shop.VersionIn(data, Shop.Schema)}");
    }

    public void CheckSingleWriter(Container starting)
    {
        // After a restore of the state, the manager does not know the task that its engine is stopping.
        bool IsRival(Container other) => other.IsRunning && other.Service == starting.Service
            && other.Volumes.Intersect(starting.Volumes).Any() && world.Cluster.State.Tasks.Find(other.Task.Id) is not null;
        if (starting.Service.StartsWith(ShopFile.Name, StringComparison.Ordinal) && world.Cluster.Containers.Find(IsRival) is { } rival)
            violated(Invariant.OneWriter, $"{starting} starts while {rival} runs");
    }

    private IEnumerable<string> SnapshotIds => world.Storage.SnapshotsOf(ShopFile.Data).Select(stored => stored.Snapshot.Id);

    [GeneratedRegex(@"^(restore|use) +(?<volume>\w+) .*?(from snapshot (?<id>\w+)|as it is on (?<host>\w+), without)")]
    private static partial Regex Replacement();
}
