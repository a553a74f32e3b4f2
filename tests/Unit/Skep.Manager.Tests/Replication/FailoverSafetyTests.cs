using Xunit;

namespace Skep.UnitTests.Replication;

/// <summary>Searches all orders of faults, messages and decisions, up to an epoch.</summary>
public sealed class FailoverSafetyTests
{
    [Theory]
    [InlineData(Events.DiskErrors, 5, "b writes")]
    [InlineData(Events.DiskErrors | Events.Moves, 3, "b is promoted")]
    [InlineData(Events.ThirdHost, 5, "c writes")]
    [InlineData(Events.ThirdHost | Events.DiskErrors, 3, "c is connected as the target")]
    [InlineData(Events.ThirdHost | Events.Restore, 3, "c says what it knows")]
    [InlineData(Events.Restore, 2, "a sees the restore end")]
    public void No_acknowledged_write_is_lost_and_at_most_one_copy_writes_alone(Events events, int maxEpoch, string reached)
    {
        var (trace, steps) = Search(new(events, maxEpoch, Mutant.None));
        Assert.True(trace is null, trace);
        Assert.Contains(reached, steps);
    }

    [Theory]
    [InlineData(Mutant.AnyEpochCounts, Events.None, 5)]
    [InlineData(Mutant.RepeatedGrantKeepsEpoch, Events.None, 4)]
    [InlineData(Mutant.GrantOutlivesRequest, Events.DiskErrors, 4)]
    [InlineData(Mutant.RestartedCopyAsks, Events.DiskErrors, 2)]
    [InlineData(Mutant.SingleStandbyTakesOver, Events.None, 3)]
    [InlineData(Mutant.OwnerDiscards, Events.None, 2)]
    [InlineData(Mutant.FormerStandbyCountsAsSynced, Events.ThirdHost, 4)]
    [InlineData(Mutant.StaleCopyFillsNewStandby, Events.ThirdHost | Events.DiskErrors, 3)]
    [InlineData(Mutant.RestoreIsTrusted, Events.Restore, 2)]
    [InlineData(Mutant.RestoreAsksOnlyOwner, Events.Restore, 2)]
    [InlineData(Mutant.GrantOutlivesRestore, Events.Restore, 2)]
    public void Each_rule_is_needed(Mutant mutant, Events events, int maxEpoch)
    {
        var (trace, _) = Search(new(events, maxEpoch, mutant));
        Assert.NotNull(trace);
        TestContext.Current.TestOutputHelper!.WriteLine(trace);
    }

    /// <returns>The shortest way to a violation, or null; and all steps that were taken.</returns>
    private static (string? Trace, HashSet<string> Steps) Search(ReplicaSteps steps)
    {
        var start = ReplicaWorld.Start;
        var seen = new Dictionary<ReplicaWorld, (ReplicaWorld? From, string Node, string Name)> { [start] = (null, "", "") };
        var (open, taken) = (new Queue<ReplicaWorld>([start]), new HashSet<(string Node, string Name)>());
        while (open.TryDequeue(out var world))
        {
            foreach (var (name, node, next) in steps.From(world))
            {
                if (next is null)
                    continue;
                taken.Add((node, name));
                if (!seen.TryAdd(next, (world, node, name)))
                    continue;
                if (next.Violation is { } violation)
                    return ($"{violation}: {string.Join(", ", PathTo(next).Reverse())}", []);
                open.Enqueue(next);
            }
        }
        TestContext.Current.TestOutputHelper!.WriteLine($"{seen.Count} states");
        return (null, [.. taken.Select(step => $"{step.Node} {step.Name}")]);

        IEnumerable<string> PathTo(ReplicaWorld end)
        {
            for (var step = seen[end]; step.From is not null; step = seen[step.From])
                yield return $"{step.Node} {step.Name}";
        }
    }
}
