namespace Skep.Errands;

/// <summary>All log lines of this project.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(LogLevel.Debug, "a change of the Raft membership has to wait, and is retried: {Reason}")]
    public static partial void MembershipWaits(this ILogger logger, string reason);
    [LoggerMessage(LogLevel.Warning,
        "raft member {Id:x} is leaving the group. It knew the root CA's key, the join tokens, the unlock key and all "
        + "secrets: if that manager is not trusted any more, rotate them with 'skep node expel NODE'")]
    public static partial void MemberLeaves(this ILogger logger, ulong id);
    [LoggerMessage(LogLevel.Information, "manager {ManagerId} at {Address} has caught up and is now a voting member")]
    public static partial void ManagerVotes(this ILogger logger, string managerId, string address);
    [LoggerMessage(LogLevel.Information, "manager {ManagerId} at {Address} joins the raft group as learner {Id:x}")] public static partial void ManagerJoins(this ILogger logger, string managerId, string address, ulong id);
    [LoggerMessage(LogLevel.Warning,
        "manager {ManagerId} at {Address} stopped responding while it joined, and is removed. Check that the managers "
        + "can reach that address, and join the host again")]
    public static partial void ManagerGaveUp(this ILogger logger, string managerId, string address);
    [LoggerMessage(LogLevel.Information, "manager {ManagerId} at {Address} is reachable again")] public static partial void ManagerHeardAgain(this ILogger logger, string managerId, string address);
    [LoggerMessage(LogLevel.Warning, "manager {ManagerId} at {Address} is unreachable; if this lasts, run skep doctor")]
    public static partial void ManagerUnreachable(this ILogger logger, string managerId, string address);
    [LoggerMessage(LogLevel.Warning, "{Failure}; retrying")]
    public static partial void AlertNotDelivered(this ILogger logger, string failure);
    [LoggerMessage(LogLevel.Warning, "giving up on this alert for the receiver '{Receiver}': {Report}")]
    public static partial void AlertDropped(this ILogger logger, string receiver, string report);
}
