namespace Skep.Log.Replication;

/// <summary>What a replica expects in its directory.</summary>
public enum ReplicaStart
{
    /// <summary>The log of an earlier run.</summary>
    Existing,

    /// <summary>No log. The replica creates a new group with this member as its only voter.</summary>
    NewGroup,

    /// <summary>No log. The replica starts empty, and waits for the leader of a group that has added this member. What an interrupted start has left is used.</summary>
    Join,
}
