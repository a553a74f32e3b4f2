namespace Skep.Raft;

/// <summary>Ids of members: 64-bit numbers that are never reused within a group.</summary>
public static class NodeId
{
    /// <summary>No member: no leader is known, no vote was given, or no transfer is under way.</summary>
    public const ulong None = 0;
}
