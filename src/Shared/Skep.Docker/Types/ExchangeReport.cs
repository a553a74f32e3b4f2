namespace Skep.Docker.Types;

/// <summary>The answer of /skep/adopt and /skep/return, which only skepd has: the cluster that gets another manager, or would.</summary>
public sealed record ExchangeReport
{
    public string ClusterID { get; set; } = "";

    /// <summary>The node whose manager is exchanged.</summary>
    public string NodeID { get; set; } = "";

    /// <summary>The address (host:port) at which engines find the manager. It stays.</summary>
    public string ManagerAddr { get; set; } = "";

    /// <summary>Whether nothing can be said without the cluster's unlock key.</summary>
    public bool NeedsUnlockKey { get; set; }

    public int Services { get; set; }
    public int Tasks { get; set; }
    public int Nodes { get; set; }
    public int Secrets { get; set; }
    public int Configs { get; set; }
    public int Networks { get; set; }

    /// <summary>The hosts of the cluster's other managers. They must be demoted first.</summary>
    public List<string> OtherManagers { get; set; } = [];

    /// <summary>What else must be done first, each as a sentence.</summary>
    public List<string> Obstacles { get; set; } = [];

    /// <summary>What the new manager does not support, each as a sentence without a full stop.</summary>
    public List<string> Losses { get; set; } = [];

    /// <summary>About how long the cluster will be without a manager.</summary>
    public double ExpectedSeconds { get; set; }

    /// <summary>How long it was without one; zero if nothing was changed.</summary>
    public double AwaySeconds { get; set; }

    /// <summary>The folder with the former manager's files; empty if nothing was changed.</summary>
    public string Backup { get; set; } = "";
}
