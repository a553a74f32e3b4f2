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

    /// <summary>What an adoption starts, and a return ends.</summary>
    public List<ExchangedAutomation> Automation { get; set; } = [];

    /// <summary>Filled in by skep, not by skepd.</summary>
    public List<SocketHolder> SocketHolders { get; set; } = [];

    /// <summary>About how long the cluster will be without a manager.</summary>
    public double ExpectedSeconds { get; set; }

    /// <summary>How long it was without one; zero if nothing was changed.</summary>
    public double AwaySeconds { get; set; }

    /// <summary>The folder with the former manager's files; empty if nothing was changed.</summary>
    public string Backup { get; set; } = "";
}

/// <summary>Something that only Skep's managers do for a service or a repository.</summary>
public sealed record ExchangedAutomation
{
    public const string Schedule = "schedule";
    public const string Autoscaling = "autoscaling";
    public const string Rebalancing = "rebalancing";
    public const string Priority = "priority";
    public const string GitOps = "gitops";

    public string Kind { get; set; } = "";

    /// <summary>The service or the repository.</summary>
    public string Name { get; set; } = "";

    /// <summary>The cron expression, the range of replicas, or the repository's URL.</summary>
    public string Detail { get; set; } = "";

    public bool Paused { get; set; }
}

/// <summary>A container that has mounted the previous manager's Docker socket.</summary>
public sealed record SocketHolder
{
    /// <summary>Empty if only one host is migrated.</summary>
    public string Host { get; set; } = "";

    public string Container { get; set; } = "";

    /// <summary>Empty for a standalone container.</summary>
    public string Service { get; set; } = "";

    /// <summary>Whether it gets the new socket without the operator.</summary>
    public bool Automatic { get; set; }

    /// <summary>What gives it the new socket.</summary>
    public string Remedy { get; set; } = "";
}
