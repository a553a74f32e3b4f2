namespace Skep.Docker.Types;

/// <summary>A join token with limits, from /skep/tokens. Its ID is its name.</summary>
public sealed class NodeToken : StoredObject
{
    public const string Valid = "valid", Expired = "expired", UsedUp = "used-up", Revoked = "revoked";

    public NodeTokenSpec Spec { get; set; } = new();
    public string State { get; set; } = "";
    public DateTimeOffset ExpiresAt { get; set; }
    public long Used { get; set; }
    public List<string> NodeIDs { get; set; } = [];
    public int ReadyNodes { get; set; }
    public int PendingNodes { get; set; }
    public long RunningTasks { get; set; }

    /// <summary>For docker swarm join. Only the response to its creation has it.</summary>
    [OmitEmpty]
    public string Token { get; set; } = "";

    /// <summary>The addresses at which its nodes reach the managers.</summary>
    public List<string> Managers { get; set; } = [];
}

public sealed class NodeTokenSpec
{
    public string Name { get; set; } = "";
    public long LifetimeSeconds { get; set; }

    /// <summary>0 is no limit.</summary>
    public long MaxUses { get; set; }

    public Dictionary<string, string>? Labels { get; set; }
    public string Namespace { get; set; } = "";
    public bool NeedsApproval { get; set; }
    public bool Untrusted { get; set; }

    /// <summary>Created by skep for its own hosts.</summary>
    public bool Automatic { get; set; }
}

public sealed class NodeTokenRevocation
{
    /// <summary>The most nodes in one request, which is one log entry.</summary>
    public const int MaxNodes = 50;

    /// <summary>Nodes of the token to remove.</summary>
    public List<string>? NodeIDs { get; set; }
}
