using Skep.Security.Managers;

namespace Skep.Manager.Life;

/// <summary>What <see cref="HostLife"/> needs from the host: its files, its log, and its role as the managers report it.</summary>
public interface IHost
{
    /// <summary>Stores swarm.json durably.</summary>
    void Write(SwarmFile file);

    /// <summary>Deletes the logs of Raft groups that this host has left.</summary>
    /// <param name="file">The log that this file names is kept; null: none is kept.</param>
    void DeleteLogsBut(SwarmFile? file);

    /// <summary>Opens a manager's log, and begins to take part in its Raft group.</summary>
    Task<IOpenMember> OpenAsync(SwarmNotes notes, ReplicaStart start);

    /// <summary>Asks a manager for this host's role; null when the manager does not answer or has no leader.</summary>
    Task<ReportedRole?> AskRoleAsync(string address, CancellationToken cancellation);

    /// <summary>Returns this host's role now and after each change. Ends when the manager can no longer be reached.</summary>
    IAsyncEnumerable<ReportedRole> WatchRoleAsync(SwarmNotes notes, string address, CancellationToken cancellation);

    /// <summary>The addresses of the managers that this host's engine knows. Empty if the engine does not answer.</summary>
    Task<IReadOnlyList<string>> AskEngineForManagersAsync(CancellationToken cancellation);

    /// <summary>Fetches from a manager what this host needs to become one: its certificate and the cluster's unlock key.</summary>
    /// <returns>The identity in the certificate: a worker's when the host was demoted meanwhile, and else the Raft id that it has now.</returns>
    Task<Wire.NodeIdentity> TakeManagerKeysAsync(string address, CancellationToken cancellation);

    /// <summary>Deletes the manager's keys. A standby has nothing to lock, so it never waits for an unlock key.</summary>
    void DropManagerKeys();
}

/// <summary>A manager whose log is open.</summary>
public interface IOpenMember : IAsyncDisposable
{
    ClusterMember Member { get; }

    /// <summary>Opens the port for nodes and other managers.</summary>
    Task OpenPortAsync();
}

/// <summary>A host's role, as a manager reports it.</summary>
public sealed record ReportedRole
{
    /// <summary>Why the host no longer belongs to the cluster; null while it does.</summary>
    public string? Removed { get; init; }

    /// <summary>True when the host should be no manager.</summary>
    public bool Standby { get; init; }

    /// <summary>The Raft id that the host should have.</summary>
    public ulong RaftId { get; init; }

    /// <summary>True while the Raft group still contains the Raft id that the host's certificate names.</summary>
    public bool RaftMember { get; init; }

    public IReadOnlyList<SwarmPeer> Managers { get; init; } = [];

    public static ReportedRole From(WatchReply reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        return new ReportedRole
        {
            Standby = reply.Standby,
            RaftId = reply.RaftId,
            RaftMember = reply.RaftMember,
            Managers = [.. reply.Peers.Select(peer => new SwarmPeer(peer.RaftId, peer.Addr))],
        };
    }
}
