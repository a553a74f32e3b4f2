using Skep.Replication;

namespace Skep.UnitTests.Replication;

/// <summary>A safety rule that is left out, by giving the real decision a false input or by overruling it.</summary>
public enum Mutant
{
    None,
    AnyEpochCounts,
    RepeatedGrantKeepsEpoch,
    GrantOutlivesRequest,
    RestartedCopyAsks,
    SingleStandbyTakesOver,
    OwnerDiscards,
    FormerStandbyCountsAsSynced,
    StaleCopyFillsNewStandby,
    RestoreIsTrusted,
    RestoreAsksOnlyOwner,
    GrantOutlivesRestore,
}

/// <summary>What may happen besides writes, power cuts and partitions.</summary>
[Flags]
public enum Events
{
    None = 0,
    DiskErrors = 1,
    Moves = 2,
    ThirdHost = 4,
    Restore = 8,
}

/// <summary>Every step that may come next. Agents may do all that <see cref="LocalCopy"/> allows, at any time.</summary>
/// <param name="maxEpoch">The leader commits nothing beyond it, apart from the end of a restore and one more change.</param>
internal sealed class ReplicaSteps(Events events, long maxEpoch, Mutant mutant)
{
    public IEnumerable<(string Name, string Node, ReplicaWorld? Next)> From(ReplicaWorld world) =>
        ReplicaWorld.Nodes.Take(events.HasFlag(Events.ThirdHost) ? 3 : 2)
            .SelectMany(node => OfDrbd(world, node).Concat(OfAgent(world, node)).Concat(OfLeader(world, node)),
                (node, step) => (step.Name, node, step.Next is null || step.Next == world ? null : WithoutDeadMessages(step.Next)));

    private static LocalCopy? CopyOf(ReplicaWorld world, string node) => world[node] is { Known: { } known } host
        ? new(node, known, host.Formed, host.IsPrimary, host.Disk, world.PeerOf(node) is { } peer ? world[peer].Disk : null)
        : null;

    private static ReplicaHost Learn(ReplicaHost host, Pairing pairing) =>
        pairing.Epoch < host.Known?.Epoch ? host : host with { Known = pairing };

    /// <summary>A message that can have no effect any more is as good as lost. That keeps the search small.</summary>
    private ReplicaWorld WithoutDeadMessages(ReplicaWorld world)
    {
        foreach (var node in ReplicaWorld.Nodes)
        {
            var (host, pairing) = (world[node], world.Pairing);
            bool IsDead(Request request) => request.Kind != RequestKind.None && request.Epoch < pairing.Epoch
                && mutant is not (Mutant.AnyEpochCounts or Mutant.RestoreIsTrusted) && Decide(pairing, node, request) is null;
            if (IsDead(host.Ask))
                host = host with { Ask = default, IsRequestOpen = false };
            if (IsDead(host.Report))
                host = host with { Report = default };
            if (host is { Grant: not null, IsRequestOpen: false } && mutant != Mutant.GrantOutlivesRequest)
                host = host with { Grant = null };
            world = ReferenceEquals(host, world[node]) ? world : world.With(node, host);
        }
        return world;
    }

    private IEnumerable<(string Name, ReplicaWorld? Next)> OfDrbd(ReplicaWorld world, string node)
    {
        var host = world[node];
        yield return ("writes", DrbdModel.Write(world, node));
        yield return ("is cut off", DrbdModel.Disconnect(world, node));
        yield return ("loses power", DrbdModel.CutPower(world, node));
        yield return ("shuts down", DrbdModel.ShutDown(world, node));
        yield return ("diverges", DrbdModel.Diverge(world, node));
        yield return ("has synchronised its peer", DrbdModel.FinishSync(world, node));
        yield return ("is demoted", world.With(node, host with { IsPrimary = false }));
        if (events.HasFlag(Events.DiskErrors) && host.IsUpToDate)
            yield return ("loses its disk", world.With(node, host with { Disk = DiskState.Diskless }));
    }

    private IEnumerable<(string Name, ReplicaWorld? Next)> OfAgent(ReplicaWorld world, string node)
    {
        var host = world[node];
        ReplicaWorld Become(ReplicaHost next) => world.With(node, next);
        if (!world.Pairing.IsRestored && (host.Known is not null || world.Pairing.Standby == node))
        {
            var learned = mutant == Mutant.RestoreIsTrusted ? host with { Known = world.Pairing } : Learn(host, world.Pairing);
            yield return ("learns the pairing", Become(learned));
        }
        if (CopyOf(world, node) is not { Known: var known } copy)
            yield break;

        var asker = mutant == Mutant.RestartedCopyAsks && host.Disk == DiskState.Consistent ? copy with { Disk = DiskState.UpToDate }
            : mutant == Mutant.SingleStandbyTakesOver ? copy with { Known = known with { State = PairState.Paired } }
            : copy;
        if (asker.MayRequestGrant && host is { Ask.Kind: RequestKind.None, Grant: null })
            yield return ("asks for a grant", Become(host with { Ask = new(RequestKind.Grant, known.Epoch), IsRequestOpen = true }));
        if (host.Grant is { } grant)
        {
            var answered = host with { Grant = null, IsRequestOpen = false };
            yield return ("misses its grant", Become(answered));
            if (asker.MayUseGrant(host.IsRequestOpen || mutant == Mutant.GrantOutlivesRequest))
            {
                yield return ("uses its grant", Become(Learn(answered, grant) with
                {
                    Disk = DiskState.UpToDate,
                    IsPrimary = true,
                    IsAlone = true,
                    HasChanged = true,
                }));
            }
        }
        if (copy.MayPromote && !world[world.PeerOf(node)!].IsPrimary)
            yield return ("is promoted", Become(host with { IsPrimary = true }));

        if (host.Report.Kind == RequestKind.None)
        {
            if (copy.MayReportPromotion)
                yield return ("reports its promotion", Become(host with { Report = new(RequestKind.Promotion, known.Epoch) }));
            if ((mutant == Mutant.FormerStandbyCountsAsSynced ? copy with { Formed = known.Formed } : copy).MayReportSync)
                yield return ("reports that both are in sync", Become(host with { Report = new(RequestKind.Sync, known.Epoch) }));
            if (events.HasFlag(Events.ThirdHost) && copy.MayRequestStandby)
                yield return ("asks for another standby", Become(host with { Report = new(RequestKind.Standby, known.Epoch) }));
        }

        if ((mutant == Mutant.StaleCopyFillsNewStandby ? copy with { Disk = DiskState.UpToDate } : copy).MayConnectToNewStandby)
            yield return ("turns to its new standby", Become(host with { Formed = known.Formed }));
        if (copy.MayCreateCopy)
        {
            var empty = host with { Disk = DiskState.Inconsistent, HasAll = false, IsAlone = false, HasChanged = false };
            yield return ("creates its copy", Become(empty with { Formed = known.Formed }) with
            {
                HasSpare = world.HasSpare || host.HasAll,
            });
        }
        var discards = copy.MayDiscardChanges || mutant == Mutant.OwnerDiscards;
        foreach (var source in ReplicaWorld.Nodes.Where(other => other != node))
            yield return ("is connected as the target", DrbdModel.Connect(world, source, node, discards));
    }

    private IEnumerable<(string Name, ReplicaWorld? Next)> OfLeader(ReplicaWorld world, string node)
    {
        var (host, pairing) = (world[node], world.Pairing);
        var mayCommit = pairing.Epoch < (world.LostEpoch == 0 ? maxEpoch : world.LostEpoch + 2);
        if (host.Ask.Kind != RequestKind.None)
        {
            yield return ("has its request lost", world.With(node, host with { Ask = default, IsRequestOpen = false }));
            if (mayCommit && Decide(pairing, node, host.Ask) is { } granted)
                yield return ("is granted", world.With(node, host with { Ask = default, Grant = granted }) with { Pairing = granted });
        }
        if (host.Report.Kind != RequestKind.None)
        {
            var delivered = world.With(node, host with { Report = default });
            yield return ("has its report lost", delivered);
            if (mayCommit && Decide(pairing, node, host.Report) is { } next)
                yield return ("has its report committed", delivered with { Pairing = next });
        }
        if (events.HasFlag(Events.Moves) && mayCommit && node == pairing.Owner && Arbiter.HandOver(pairing) is { } moved)
            yield return ("is to hand over", world with { Pairing = moved });
        if (events.HasFlag(Events.Restore))
            yield return OfRestore(world, node);
    }

    private (string Name, ReplicaWorld? Next) OfRestore(ReplicaWorld world, string node)
    {
        var (host, pairing) = (world[node], world.Pairing);
        if (world.LostEpoch == 0)
        {
            var restored = ReplicaWorld.Start.Pairing with { IsRestored = mutant != Mutant.RestoreIsTrusted };
            return ("sees the cluster restored", pairing.Epoch > 1 ? world with { Pairing = restored, LostEpoch = pairing.Epoch } : null);
        }
        if (pairing.IsRestored && !host.HasAnswered)
        {
            var isOpen = host.IsRequestOpen && mutant == Mutant.GrantOutlivesRestore;
            return ("says what it knows", world.With(node, host with { HasAnswered = true, Answer = host.Known, IsRequestOpen = isOpen }));
        }
        var answers = ReplicaWorld.Nodes.Where(one => world[one].HasAnswered).ToDictionary(one => one, one => world[one].Answer);
        if (mutant == Mutant.RestoreAsksOnlyOwner)
            answers.TryAdd(pairing.Standby, null);
        var newest = answers.Values.OfType<Pairing>().Prepend(pairing).MaxBy(known => known.Epoch)!;
        var resumed = pairing.IsRestored ? Arbiter.Resume(newest, answers.Keys, world.LostEpoch + 1) : null;
        return ("sees the restore end", resumed is null ? null : ReplicaWorld.Nodes.Aggregate(
            world with { Pairing = resumed }, (next, one) => next.With(one, next[one] with { HasAnswered = false, Answer = null })));
    }

    private Pairing? Decide(Pairing pairing, string node, Request request)
    {
        var epoch = mutant == Mutant.AnyEpochCounts ? pairing.Epoch : request.Epoch;
        return request.Kind switch
        {
            RequestKind.Grant when mutant == Mutant.SingleStandbyTakesOver =>
                Arbiter.Grant(pairing with { State = PairState.Paired }, node, epoch),
            RequestKind.Grant when mutant == Mutant.RepeatedGrantKeepsEpoch && pairing.State != PairState.Paired =>
                Arbiter.Grant(pairing, node, epoch) is null ? null : pairing,
            RequestKind.Grant => Arbiter.Grant(pairing, node, epoch),
            RequestKind.Promotion => Arbiter.ConfirmPromotion(pairing, node, epoch),
            RequestKind.Sync => Arbiter.ConfirmSync(pairing, node, epoch),
            _ => Arbiter.ReplaceStandby(pairing, node, epoch, ReplicaWorld.Nodes.Except([pairing.Owner, pairing.Standby]).Single()),
        };
    }
}
