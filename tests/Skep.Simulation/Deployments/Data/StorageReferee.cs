using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Volumes;

namespace Skep.Simulation.Deployments.Data;

/// <summary>Writes through the database of a <see cref="StorageFile"/>, and checks its disk before each write.</summary>
internal sealed class StorageReferee(VolumeWorld world, string service, Violated violated)
{
    private readonly SimulatedCluster _cluster = world.Cluster;
    private readonly List<string> _acknowledged = [];

    /// <summary>The storage that takes no writes, because the user is copying it.</summary>
    public VolumeCopy? ReadOnly { get; set; }

    /// <summary>Whether no client writes.</summary>
    public bool IsIdle { get; set; }

    /// <summary>Whether the user has deleted the data, so that the database must start empty.</summary>
    public bool IsDeleted { get; set; }

    /// <summary>The storage on which the database runs; null while it does not.</summary>
    public VolumeCopy? Data => Database?.Volumes[0];

    public Container? Database => _cluster.Containers.FindLast(container => container.IsRunning && container.Service == service);

    /// <summary>The user has decided to continue without the acknowledged writes.</summary>
    public void GiveUp() => _acknowledged.Clear();

    public void Start()
    {
        _cluster.ContainerStarting += container => container.Volumes.ForEach(Check);
        _cluster.Loop.Start(async () =>
        {
            while (true)
            {
                await _cluster.Loop.Delay(_cluster.Between(0.5, 4));
                if (IsIdle || IsDeleted || Data is not { } copy || copy == ReadOnly)
                    continue;
                Check(copy);
                _acknowledged.Add($"w{_acknowledged.Count + 1}");
                copy.Writes.Add(_acknowledged[^1]);
                world.Disks.StateOf(copy).Changed = _cluster.Clock.Wall;
            }
        });
    }

    private void Check(VolumeCopy copy)
    {
        if (IsDeleted && copy.Writes.Count > 0)
            violated(Invariant.CurrentCopy, $"the database starts on the old copy of {copy.Name} on {copy.Host.Name}");
        else if (!IsDeleted && _acknowledged.Except(copy.Writes).FirstOrDefault() is { } lost)
            violated(Invariant.CurrentWrites, $"{copy.Name} is used without {lost}");
    }
}
