namespace Skep.Errands;

/// <summary>All log lines of this project.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(LogLevel.Debug, "membership: {Reason}")] public static partial void MembershipWaits(this ILogger logger, string reason);
    [LoggerMessage(LogLevel.Warning, "raft member {Id:x} leaves the group. It knew the key of the cluster's CA, the join tokens, the unlock key and all secrets: if that manager is not trusted any more, 'skep expel' changes them")] public static partial void MemberLeaves(this ILogger logger, ulong id);
    [LoggerMessage(LogLevel.Information, "manager {ManagerId} at {Address} has caught up and votes")] public static partial void ManagerVotes(this ILogger logger, string managerId, string address);
    [LoggerMessage(LogLevel.Information, "manager {ManagerId} at {Address} joins the raft group as learner {Id:x}")] public static partial void ManagerJoins(this ILogger logger, string managerId, string address, ulong id);
    [LoggerMessage(LogLevel.Warning, "manager {ManagerId} at {Address} began to join and is not heard from: it is taken out again")] public static partial void ManagerGaveUp(this ILogger logger, string managerId, string address);
    [LoggerMessage(LogLevel.Information, "manager {ManagerId} at {Address} is heard from again")] public static partial void ManagerHeardAgain(this ILogger logger, string managerId, string address);
    [LoggerMessage(LogLevel.Warning, "manager {ManagerId} at {Address} is unreachable")] public static partial void ManagerUnreachable(this ILogger logger, string managerId, string address);
    [LoggerMessage(LogLevel.Warning, "the webhook at {Host} did not take a report: {Reason}; it said: {Report}")] public static partial void WebhookFailed(this ILogger logger, string host, string reason, string report);
}
