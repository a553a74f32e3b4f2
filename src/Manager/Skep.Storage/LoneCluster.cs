using Microsoft.Extensions.Logging;
using Skep.Leader.Volumes;
using Skep.Log.Files;
using Skep.Log.Replication;
using Skep.Security;
using Skep.Security.Keys;

namespace Skep.Storage;

/// <summary>
/// Makes clusters of one manager from an existing state: from this host's log when the other managers are lost, or from a backup. The new log is complete on the disk
/// before swarm.json names it, so after a crash the old cluster or the new one is there.
/// </summary>
public static class LoneCluster
{
    /// <summary>Checks that no skepd uses the data directory.</summary>
    /// <exception cref="IOException">A skepd uses it.</exception>
    public static void RequireStopped(string dataDirectory, SwarmFile file)
    {
        ArgumentNullException.ThrowIfNull(file);
        OfflineLog.RequireClosed(new DiskFileSystem(), DataDirectory.LogOf(dataDirectory, file));
    }

    /// <summary>Reads the state from a manager's complete log, see <see cref="OfflineLog.Replay"/>. Changes nothing. The caller must dispose the store.</summary>
    /// <param name="dataDirectory">The data directory of a skepd that is stopped, or has not opened its log.</param>
    /// <exception cref="InvalidDataException">There is no cluster in the log.</exception>
    public static StateStore Read(string dataDirectory, SwarmFile file, ManagerKeys keys, ILogger logger)
    {
        var store = new StateStore();
        try
        {
            var directory = DataDirectory.LogOf(dataDirectory, file);
            if (file.Standby || !Replica.Exists(new DiskFileSystem(), directory))
                throw new InvalidDataException(
                    $"{dataDirectory} holds no cluster's state: it is not a manager's data directory");
            var options = new ReplicaOptions { Directory = directory, NodeId = file.RaftId, Cipher = LogCiphers.Present(keys), OlderCiphers = LogCiphers.Older(keys) };
            var last = OfflineLog.Replay(options, new SwarmStateMachine(store), logger);
            if (store.Read(state => state.Cluster) is null)
                throw new InvalidDataException($"{directory} holds no cluster yet, because this manager was still joining. "
                    + "Use another manager's data directory, or a backup");
            logger.StateRead(last);
            return store;
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    /// <summary>Makes a manager the only one of its cluster, with everything in its log. The log must not be open.</summary>
    /// <param name="listen">The new host:port on which the cluster port listens.</param>
    /// <param name="advertise">The new host:port at which other hosts reach it.</param>
    /// <returns>The new swarm.json. The old log is not deleted.</returns>
    public static SwarmFile Continue(string dataDirectory, SwarmFile file, string listen, string advertise, ManagerKeys keys, ILogger logger)
    {
        using var store = Read(dataDirectory, file, keys, logger);
        // This manager may have been down while the others went on.
        RestoredRecords.Unconfirm(store, TimeProvider.System.GetUtcNow(), ClusterFactory.NewId);
        var raftId = DataDirectory.NewRaftId();
        var next = file with
        {
            RaftId = raftId,
            LogFolder = DataDirectory.NewLogFolder(raftId),
            ListenAddr = listen,
            AdvertiseAddr = advertise,
            Joining = false,
            GoesOnAlone = true,
            Peers = [],
        };
        Begin(dataDirectory, next, store, keys, logger);
        return next;
    }

    /// <summary>Makes the data directory of a new manager with the saved cluster: the same id, root CA, tokens and services.</summary>
    /// <param name="dataDirectory">A directory that is empty or does not exist.</param>
    /// <param name="listen">The host:port on which the cluster port listens.</param>
    /// <param name="advertise">The host:port at which other hosts reach it.</param>
    /// <exception cref="InvalidDataException">The directory is not empty, or the saved state is not sufficient for a manager.</exception>
    public static SwarmFile Restore(SavedCluster saved, string dataDirectory, string listen, string advertise, DateTimeOffset now, ILogger logger)
    {
        ArgumentNullException.ThrowIfNull(saved);
        ClusterOf(saved);
        RequireEmpty(dataDirectory);
        var wasThere = System.IO.Directory.Exists(dataDirectory);
        new DiskFileSystem().CreateDirectory(dataDirectory);
        try
        {
            return Make(saved, dataDirectory, listen, advertise, now, logger);
        }
        catch
        {
            Clear(dataDirectory, wasThere);
            throw;
        }
    }

    /// <summary>Does the same in the data directory of a skepd that is in no cluster. If this fails, files of the new cluster may be left.</summary>
    /// <param name="nodeId">The node of the engine beside it; empty if it is not known yet.</param>
    public static SwarmFile Make(SavedCluster saved, string dataDirectory, string listen, string advertise, DateTimeOffset now, ILogger logger, string nodeId = "")
    {
        ArgumentNullException.ThrowIfNull(saved);
        var cluster = ClusterOf(saved);
        var certificates = DataDirectory.CertificatesOf(dataDirectory);
        var keys = ManagerKeys.Create(certificates, Wire.UnlockKey.Of(cluster), cluster.Meta?.Version?.Index ?? 0);
        var raftId = DataDirectory.NewRaftId();
        var certificate = CertificateOf(cluster, raftId, saved.Credentials, certificates, keys, now);
        var file = new SwarmFile
        {
            ManagerId = certificate.Identity.NodeId,
            RaftId = raftId,
            ListenAddr = listen,
            AdvertiseAddr = advertise,
            NodeId = nodeId,
            GoesOnAlone = true,
        };
        Begin(dataDirectory, file, saved.Store, keys, logger);
        return file;
    }

    private static Wire.Cluster ClusterOf(SavedCluster saved) =>
        saved.Store.Read(state => state.Cluster)
        ?? throw new InvalidDataException("the saved state holds no cluster: use another backup");

    /// <exception cref="InvalidDataException">The directory is not empty.</exception>
    public static void RequireEmpty(string dataDirectory)
    {
        if (File.Exists(dataDirectory) || (System.IO.Directory.Exists(dataDirectory) && System.IO.Directory.EnumerateFileSystemEntries(dataDirectory).Any()))
            throw new InvalidDataException(
                $"{dataDirectory} is not empty: choose an empty directory, or move its contents away");
    }

    // Makes the certificate of a new manager. If the root's key is elsewhere, the saved manager's certificate is used instead.
    private static ManagerCertificate CertificateOf(Wire.Cluster cluster, ulong raftId, ManagerCredentials? credentials, string directory, ManagerKeys keys, DateTimeOffset now)
    {
        if (!cluster.RootCa.CaKey.IsEmpty)
        {
            using var root = RootCertificateAuthority.Load(cluster.RootCa.CaCert, cluster.RootCa.CaKey);
            return ManagerCertificate.Create(directory, keys, root, new Wire.NodeIdentity(ClusterFactory.NewId(), Wire.NodeRole.Manager, cluster.Id) { RaftId = raftId }, ClusterFactory.NodeCertificateLifetime(cluster.Spec), now);
        }
        var saved = credentials ?? throw new InvalidDataException("the key of the cluster's root CA is held by an "
            + "external CA, and no manager's certificate was saved with the state");
        return saved.Install(directory, keys, cluster.RootCa.CaCert.Span);
    }

    private static void Begin(string dataDirectory, SwarmFile file, StateStore store, ManagerKeys keys, ILogger logger)
    {
        var directory = DataDirectory.LogOf(dataDirectory, file);
        try
        {
            OfflineLog.Begin(new ReplicaOptions { Directory = directory, NodeId = file.RaftId, Cipher = LogCiphers.Present(keys) }, new SwarmStateMachine(store), logger);
        }
        catch
        {
            // The new log is deleted, because the disk may be full.
            if (System.IO.Directory.Exists(directory))
                System.IO.Directory.Delete(directory, recursive: true);
            throw;
        }
        file.Write(dataDirectory);
    }

    private static void Clear(string dataDirectory, bool keepItself)
    {
        foreach (var folder in System.IO.Directory.EnumerateDirectories(dataDirectory))
            System.IO.Directory.Delete(folder, recursive: true);
        foreach (var path in System.IO.Directory.EnumerateFiles(dataDirectory))
            File.Delete(path);
        if (!keepItself)
            System.IO.Directory.Delete(dataDirectory);
    }
}
