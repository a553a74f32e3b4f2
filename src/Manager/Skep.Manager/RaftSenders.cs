using Skep.Leader.Nodes;
using Skep.Raft;
using Skep.Wire;

namespace Skep.Manager;

/// <summary>What this manager knows of its Raft group when a message arrives.</summary>
/// <param name="LeaderId">The leader's Raft id; 0 when none is known.</param>
public readonly record struct RaftGroup(ulong LeaderId, ulong Term, Membership Membership);

/// <summary>
/// Decides which Raft messages are accepted from which manager. A manager speaks only for its own Raft id, and only while the state lists it. A manager that was
/// demoted or removed, or has left, may finish what the group waits for until it is out of the group (its removal may need its vote). It may begin nothing, unless the
/// others are too few to elect a leader.
/// </summary>
public static class RaftSenders
{
    /// <summary>Says why the message is refused; null when it is accepted.</summary>
    /// <param name="state">This manager's state. It may lag, so a sender that it does not know may be new.</param>
    /// <param name="sender">The sender, by its certificate. The caller has checked that it is a manager's of this cluster.</param>
    public static string? Refusal(ClusterState state, NodeIdentity sender, Message message, RaftGroup group)
    {
        var from = message.From;
        if (sender.RaftId != 0 && sender.RaftId != from)
            return $"its certificate is that of raft member {sender.RaftId:x}, and it speaks as {from:x}";
        var known = state.Managers.GetValueOrDefault(sender.NodeId);
        if (known is { IsMember: true } && known.RaftId == from)
            return null;
        if (known?.RaftId == from || known?.FormerRaftIds.Contains(from) == true || LockedOut.Contains(state, sender.NodeId))
            return MayFinish(message, group) || IsNeeded(state, from, group.Membership) ? null
                : $"node {sender.NodeId} is no longer a manager";
        // A certificate without a Raft id can only be checked against the state and the group. After a snapshot, the group may be newer than the state.
        var isNews = known is null || sender.RaftId != 0 || group.Membership.Contains(from);
        return isNews && !state.Managers.Values.Any(other => other.RaftId == from) ? null : $"raft member {from:x} is not manager {sender.NodeId}";
    }

    /// <summary>
    /// Of two managers, the demoted one may have the longer log, and the other one is then not elected. So the demoted one leads once more, to pass the leadership on.
    /// </summary>
    private static bool IsNeeded(ClusterState state, ulong from, Membership group) =>
        group.IsVoter(from) && group.Voters.Count(voter => state.Managers.Values.Any(manager => manager.IsMember && manager.RaftId == voter)) < (group.Voters.Count / 2) + 1;

    private static bool MayFinish(Message message, RaftGroup group) => group.Membership.Contains(message.From)
        && (message.IsAnswer || message.Type == MessageType.ReadIndex || (message.From == group.LeaderId && message.Term == group.Term));
}
