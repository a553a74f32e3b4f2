using Skep.Log.Replication;

namespace Skep.Log;

/// <summary>
/// Operations on a log that no replica has open. A member that continues alone, or a state from a backup, gets a new group in a new directory under a new raft id.
/// Members of the old group then send to an id that no longer exists, and the old log stays unchanged until the new one is complete.
/// </summary>
public static class OfflineLog
{
    private const ulong PageBytes = 4 << 20;

    /// <summary>
    /// Applies all entries of a log, including those that are not known to be committed: the leader may have acknowledged some of them before this member learnt of
    /// it. Changes nothing on disk.
    /// </summary>
    /// <returns>The index of the last entry.</returns>
    /// <exception cref="LogCorruptException">Acknowledged data is damaged or missing.</exception>
    /// <exception cref="LogVersionException">The format or the key is unknown, or the log belongs to another member.</exception>
    /// <exception cref="InvalidOperationException">There is no group.</exception>
    /// <exception cref="IOException">The disk fails, or a process uses the directory.</exception>
    public static ulong Replay(ReplicaOptions options, IStateMachine machine, ILogger logger)
    {
        using var directoryLock = Lock(options.Files, options.Directory);
        using var store = LogStoreOpener.Start(
            options with { Start = ReplicaStart.Existing, Files = new ReadOnlyFileSystem(options.Files) }, machine, logger);
        if (store.Snapshot.Index > 0)
        {
            using var content = store.OpenSnapshot(store.Snapshot);
            machine.Restore(store.Snapshot.Index, content);
        }
        for (var index = store.Snapshot.Index + 1; index <= store.LastIndex;)
        {
            foreach (var entry in store.Entries(index, store.LastIndex + 1, PageBytes))
            {
                if (entry.Kind == EntryKind.Normal && !entry.Data.IsEmpty)
                    machine.Apply(entry.Index, entry.Data);
                index = entry.Index + 1;
            }
        }
        return store.LastIndex;
    }

    /// <summary>Throws if a process has the log open.</summary>
    /// <exception cref="IOException">A process has the log open.</exception>
    public static void RequireClosed(IFileSystem files, string directory) => Lock(files, directory)?.Dispose();

    /// <summary>Creates a group with the member in the options as its only voter and the machine's present state. It is durable when this returns.</summary>
    /// <exception cref="InvalidOperationException">There is a group already.</exception>
    /// <exception cref="IOException">The disk fails or is full. The directory may then hold a part of the group.</exception>
    public static void Begin(ReplicaOptions options, IStateMachine machine, ILogger logger)
    {
        options.Files.CreateDirectory(options.Directory);
        using var directoryLock = options.Files.Lock(Path.Combine(options.Directory, Replica.LockName));
        using var store = LogStoreOpener.Start(options with { Start = ReplicaStart.NewGroup }, machine, logger);
        store.Close();
    }

    private static IDisposable? Lock(IFileSystem files, string directory)
    {
        var path = Path.Combine(directory, Replica.LockName);
        try
        {
            return files.Exists(path) ? files.Lock(path) : null;
        }
        catch (IOException e)
        {
            throw new IOException($"{directory} is in use: stop the skepd that runs on it ({e.Message})", e);
        }
    }
}
