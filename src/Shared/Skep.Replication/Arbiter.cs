namespace Skep.Replication;

/// <summary>The leader's decisions about a <see cref="Pairing"/>. Each returns the one to commit, or null to refuse.</summary>
/// <remarks>A node is the authenticated caller. An epoch is the one that it knew before it looked at its copy.</remarks>
public static class Arbiter
{
    /// <summary>Lets a node write without its peer. A repeated grant advances the epoch too, which voids a delayed report.</summary>
    public static Pairing? Grant(Pairing pairing, string node, long epoch)
    {
        if (!IsCurrent(pairing, epoch))
            return null;
        if (node == pairing.Owner)
            return Next(pairing, pairing.State == PairState.Paired ? PairState.Single : pairing.State);
        return node == pairing.Standby && pairing.State == PairState.Paired ? Swapped(Next(pairing, PairState.TakingOver)) : null;
    }

    public static Pairing? ConfirmPromotion(Pairing pairing, string node, long epoch) =>
        IsCurrent(pairing, epoch) && node == pairing.Owner && pairing.State == PairState.TakingOver
            ? Next(pairing, PairState.Single)
            : null;

    public static Pairing? ConfirmSync(Pairing pairing, string node, long epoch) =>
        IsCurrent(pairing, epoch) && node == pairing.Owner && pairing.State != PairState.Paired
            ? Next(pairing, PairState.Paired)
            : null;

    /// <summary>Only the owner asks for it, because only it can see that its copy has every write.</summary>
    public static Pairing? ReplaceStandby(Pairing pairing, string node, long epoch, string standby) =>
        IsCurrent(pairing, epoch) && node == pairing.Owner && pairing.State == PairState.Single && standby != node
            ? Next(pairing, PairState.Single) with { Standby = standby, Formed = pairing.Epoch + 1 }
            : null;

    /// <summary>For a move or a drain.</summary>
    public static Pairing? HandOver(Pairing pairing) =>
        pairing is { State: PairState.Paired, IsRestored: false } ? Swapped(Next(pairing, PairState.Paired)) : null;

    /// <summary>After a restore, continues once both nodes of the newest known pairing have answered.</summary>
    /// <param name="answered">The nodes that have said what they know. A node that answers gives up its open request.</param>
    /// <param name="minEpoch">Above any epoch from before the restore, also one that no node has seen.</param>
    public static Pairing? Resume(Pairing newest, IReadOnlyCollection<string> answered, long minEpoch) =>
        answered.Contains(newest.Owner) && answered.Contains(newest.Standby)
            ? newest with { Epoch = Math.Max(newest.Epoch + 1, minEpoch), IsRestored = false }
            : null;

    private static bool IsCurrent(Pairing pairing, long epoch) => epoch == pairing.Epoch && !pairing.IsRestored;

    private static Pairing Next(Pairing pairing, PairState state) => pairing with { State = state, Epoch = pairing.Epoch + 1 };

    private static Pairing Swapped(Pairing pairing) => pairing with { Owner = pairing.Standby, Standby = pairing.Owner };
}
