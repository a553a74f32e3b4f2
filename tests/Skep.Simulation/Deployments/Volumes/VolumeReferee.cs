using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Volumes;

/// <summary>Knows every write that a container has acknowledged, and reads only disks and snapshots.</summary>
internal sealed class VolumeReferee(SimulatedCluster cluster, SimulatedDisks disks, Violated violated)
{
    private readonly Dictionary<string, HashSet<string>> _acknowledged = [];
    private readonly Dictionary<string, (VolumeCopy Copy, string Write)> _last = [];

    /// <summary>Volumes whose services may get other data, because the user has asked for that, or their data is gone.</summary>
    private readonly HashSet<string> _replaceable = [];

    /// <summary>Whether the user does only what Skep has advised.</summary>
    public bool IsFollowingAdvice { get; set; }

    /// <summary>The copy that got the last write.</summary>
    public VolumeCopy? CurrentOf(string volume) => _last.GetValueOrDefault(volume).Copy;

    public void Acknowledge(VolumeCopy copy, string write)
    {
        if (_last.TryGetValue(copy.Name, out var last) && !_replaceable.Contains(copy.Name) && !copy.Writes.Contains(last.Write))
            Report(Invariant.SameData, $"{copy.Name} is used on {copy.Host.Name} without {last.Write}, which was written on {last.Copy.Host.Name}");
        if (copy.Writes.Contains(SimulatedDisks.Torn))
            Report(Invariant.SameData, $"{copy.Name} is used half restored on {copy.Host.Name}");
        if (!copy.Writes.Contains(write))
            copy.Writes.Add(write);
        _last[copy.Name] = (copy, write);
        if (!_acknowledged.TryAdd(copy.Name, [write]))
            _acknowledged[copy.Name].Add(write);
    }

    public void AllowOtherData(IEnumerable<string> volumes) => _replaceable.UnionWith(volumes);

    /// <summary>From now on, the data that these volumes' services run on is theirs.</summary>
    public void ForbidOtherData(IEnumerable<string> volumes) => _replaceable.ExceptWith(volumes);

    /// <summary>Runs what destroys data by fate or by the user's word. Writes that had no other copy are gone for good.</summary>
    public void Lose(Action destroy)
    {
        CheckWrites();
        destroy();
        foreach (var (volume, writes) in _acknowledged)
            writes.IntersectWith(disks.CopiesOf(volume).SelectMany(copy => copy));
    }

    /// <summary>The application deletes all its data, so no copy of that need stay.</summary>
    public void Wipe(VolumeCopy copy)
    {
        _acknowledged[copy.Name].ExceptWith(copy.Writes);
        _last.Remove(copy.Name);
        disks.Replace(copy, []);
    }

    public void CheckWrites()
    {
        foreach (var (volume, writes) in _acknowledged)
        {
            if (writes.Except(disks.CopiesOf(volume).SelectMany(copy => copy)).ToList() is [var first, ..] lost)
                Report(Invariant.KeptWrites, $"{lost.Count} writes to {volume} are on no disk, such as {first}");
        }
    }

    /// <summary>A snapshot with the volume's bulk may go only if a remaining one has all that it has.</summary>
    public void CheckPruned(IReadOnlyList<StoredSnapshot> removed, IReadOnlyList<StoredSnapshot> remaining)
    {
        foreach (var good in removed.Where(stored => stored.Snapshot.IsComplete && stored.Writes.Contains(SimulatedDisks.Bulk)))
        {
            if (!remaining.Any(other => other.Snapshot.IsComplete && !good.Writes.Except(other.Writes).Any()))
                Report(Invariant.KeptSnapshot, $"the snapshot {good.Snapshot.ShortId} was pruned, and no other has its data");
        }
    }

    private void Report(string invariant, string message)
    {
        cluster.Trace.Write($"violated: {message}");
        violated(IsFollowingAdvice && invariant != Invariant.KeptSnapshot ? Invariant.SafeAdvice : invariant, message);
    }
}
