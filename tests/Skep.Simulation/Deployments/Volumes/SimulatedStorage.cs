using Skep.Client;
using Skep.Simulation.Deployments.Cluster;
using Skep.Volumes.Helpers;
using Skep.Volumes.Saving;

namespace Skep.Simulation.Deployments.Volumes;

internal enum StorageFault
{
    None,
    Unreachable,

    /// <summary>An empty folder is in its place.</summary>
    Unmounted,
    AppendOnly,

    /// <summary>It can be opened, and uploads fail.</summary>
    Full,

    /// <summary>Uploads miss some files.</summary>
    Incomplete,
}

internal sealed record StoredSnapshot(Snapshot Snapshot, IReadOnlyList<string> Writes);

/// <summary>The repositories of all volumes.</summary>
internal sealed class SimulatedStorage(SimulatedCluster cluster)
{
    private readonly Dictionary<(bool IsMounted, string Volume), (string Id, List<StoredSnapshot> Snapshots)> _repositories = [];

    /// <summary>Raised with the removed snapshots and the remaining ones.</summary>
    public event Action<IReadOnlyList<StoredSnapshot>, IReadOnlyList<StoredSnapshot>>? Pruned;

    public StorageFault Fault { get; set; }

    public IReadOnlyList<StoredSnapshot> SnapshotsOf(string volume) => _repositories.GetValueOrDefault(KeyOf(volume)).Snapshots ?? [];

    public RepositoryReport Open(string volume, bool creates)
    {
        Reach();
        if (creates)
            _repositories.TryAdd(KeyOf(volume), (cluster.NewId(), []));
        return _repositories.TryGetValue(KeyOf(volume), out var repository)
            ? new(RepositoryState.Open, repository.Id, [.. repository.Snapshots.Select(stored => stored.Snapshot)])
            : new(RepositoryState.Missing, "", []);
    }

    public UploadReport Upload(HelperRequest.Upload upload, IReadOnlyList<string> writes)
    {
        var snapshots = Reach(upload.Volume);
        if (Fault == StorageFault.Full)
            throw new CommandException("restic: no space left on device");
        var isIncomplete = Fault == StorageFault.Incomplete;
        List<string> content = upload.Excluded.Contains(upload.Volume) ? [] : [.. writes.Skip(isIncomplete ? 1 : 0)];
        var snapshot = new Snapshot(cluster.NewId(), upload.Time,
            upload.Tags with { IsIncomplete = isIncomplete })
        { Size = SimulatedDisks.SizeOf(content) };
        snapshots.Add(new(snapshot, content));
        return isIncomplete ? throw new CommandException("the backup is incomplete") : new(snapshot, 0);
    }

    public IReadOnlyList<string> Download(string volume, string id) =>
        Reach(volume).Find(stored => stored.Snapshot.Id == id)?.Writes ?? throw new CommandException("restic: no such snapshot");

    public void Forget(HelperRequest.Forget forget)
    {
        var snapshots = Reach(forget.Volume);
        if (Fault == StorageFault.AppendOnly)
            throw new CommandException("the storage does not allow deleting");
        var removed = snapshots.FindAll(stored => forget.Snapshots.Contains(stored.Snapshot.Id));
        snapshots.RemoveAll(removed.Contains);
        Pruned?.Invoke(removed, snapshots);
    }

    private (bool, string) KeyOf(string volume) => (Fault != StorageFault.Unmounted, volume);

    private void Reach()
    {
        if (Fault == StorageFault.Unreachable)
            throw new CommandException("restic: the storage does not answer");
    }

    private List<StoredSnapshot> Reach(string volume)
    {
        Reach();
        return _repositories.GetValueOrDefault(KeyOf(volume)).Snapshots ?? throw new CommandException("restic: repository does not exist");
    }
}
