namespace Skep.Stock;

/// <summary>The files of an engine's swarm directory, by their paths in it.</summary>
public static class StockFiles
{
    public const string Certificate = "certificates/swarm-node.crt";
    /// <summary>A certificate that is to replace the other one. Engines take the one that belongs to the key.</summary>
    internal const string NextCertificate = "certificates/.swarm-node.crt";

    public const string Key = "certificates/swarm-node.key";
    /// <summary>The managers that the engine knows.</summary>
    public const string Managers = "state.json";

    /// <summary>How the engine joined or created the swarm.</summary>
    public const string Settings = "docker-state.json";

    /// <summary>The manager's log and snapshots.</summary>
    public const string Raft = "raft";

    /// <summary>The log, in the manager's folder.</summary>
    internal const string Log = "wal-v3-encrypted";

    /// <summary>The snapshots, in the manager's folder.</summary>
    internal const string Snapshots = "snap-v3-encrypted";

    /// <summary>What the engine itself remembers of its tasks. Managers do not use it.</summary>
    public const string Worker = "worker";
}
