namespace Skep.Leader;

/// <summary>The queues for the leader, the most urgent first.</summary>
public enum InputLane
{
    /// <summary>Few come at a time, and a user waits for each.</summary>
    Calls,

    /// <summary>An engine waits 5 s for its session, and then needs a new TLS handshake.</summary>
    Sessions,

    /// <summary>These are repeated until they are committed.</summary>
    Reports,
}
