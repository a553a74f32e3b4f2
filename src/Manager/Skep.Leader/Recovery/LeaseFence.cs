using Skep.Docker;
using Skep.Wire;

namespace Skep.Leader.Recovery;

/// <summary>Refuses the writes of a command that has lost a lease. Its own clock may have stood still, as on a sleeping laptop.</summary>
public static class LeaseFence
{
    /// <param name="leases">The value of <see cref="LeaseToken.Header"/>.</param>
    /// <returns>Null if all the tokens are current.</returns>
    public static ControlException? RefusalOf(ClusterState state, string leases)
    {
        bool IsCurrent(LeaseToken lease) => lease.Token.Length > 0
            && (state.Configs.GetValueOrDefault(lease.ConfigId)?.Spec.Annotations).Label(LeaseLabels.Token) == lease.Token;
        return leases.Length == 0 || LeaseToken.Parse(leases).All(IsCurrent)
            ? null
            : new(ControlError.FailedPrecondition, $"{LeaseToken.Refusal}, and the leader or another command has taken over");
    }
}
