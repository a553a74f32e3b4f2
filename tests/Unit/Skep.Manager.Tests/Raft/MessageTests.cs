using CsCheck;
using Skep.Raft;
using Xunit;

namespace Skep.UnitTests.Raft;

/// <summary>Messages that no honest member sends: they are refused, and change nothing.</summary>
public class MessageTests
{
    private static readonly Message Good = new()
    {
        Type = MessageType.Append,
        From = 1,
        To = 2,
        Term = 2,
        Index = 2,
        LogTerm = 2,
        Entries = [new Entry(2, 3, EntryKind.Normal, default)],
    };

    public static TheoryData<string, Message> Broken() => new()
    {
        { "not for us", Good with { To = 3 } },
        { "from ourselves", Good with { From = 2 } },
        { "from nobody", Good with { From = NodeId.None } },
        { "without a term", Good with { Term = 0 } },
        { "of no type", Good with { Type = (MessageType)99 } },
        { "with a gap", Good with { Entries = [new Entry(2, 4, EntryKind.Normal, default)] } },
        { "with a term that falls", Good with { Entries = [new Entry(1, 3, EntryKind.Normal, default)] } },
        { "with a term of the future", Good with { Entries = [new Entry(3, 3, EntryKind.Normal, default)] } },
        { "with an unknown kind", Good with { Entries = [new Entry(2, 3, (EntryKind)7, default)] } },
        { "without its snapshot", Good with { Type = MessageType.Snapshot } },
        { "with an empty snapshot", Good with { Type = MessageType.Snapshot, Snapshot = SnapshotMetadata.None } },
    };

    [Theory]
    [MemberData(nameof(Broken))]
    public void A_broken_message_changes_nothing(string what, Message message)
    {
        var cluster = Cluster.Led(3);
        Assert.True(StepResult.Malformed == cluster[2].Node.Step(message), what);
        Assert.False(cluster[2].Node.HasReady);
        Assert.Equal(StepResult.Handled, cluster[2].Node.Step(Good));
    }

    [Fact]
    public void An_acknowledgement_of_what_was_never_sent_is_refused()
    {
        var cluster = Cluster.Led(3);
        var answer = new Message { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 2, Index = 77 };
        Assert.Equal(StepResult.Malformed, cluster[1].Node.Step(answer));
    }

    [Fact]
    public void A_leader_that_would_replace_a_committed_entry_stops_the_node()
    {
        var cluster = Cluster.Led(3);
        var rewrite = Good with { Term = 3, From = 3, Index = 2, Entries = [new Entry(3, 3, EntryKind.Normal, default)] };
        cluster[1].Propose("a");
        cluster.Settle();
        // An append that begins before the commit is old news and does no harm …
        Assert.Equal(StepResult.Handled, cluster[2].Node.Step(rewrite));
        Assert.Equal("2 2", cluster[2].DiskTerms);
        // … one that begins at it and disagrees is answered with a hint.
        Assert.Equal(StepResult.Handled, cluster[2].Node.Step(rewrite with { Index = 3, LogTerm = 3, Entries = [] }));
        Assert.True(cluster[2].HandleAll()[^1].Reject);
    }

    /// <summary>Each of them ended the process of whoever got it.</summary>
    [Fact]
    public void A_member_that_contradicts_what_we_know_is_not_believed()
    {
        var cluster = Cluster.Led(3);
        var heartbeat = new Message { Type = MessageType.Heartbeat, From = 1, To = 2, Term = 2 };
        Assert.Equal(StepResult.Contradictory, cluster[2].Node.Step(heartbeat with { Commit = 50 }));
        Assert.Equal(StepResult.Contradictory, cluster[2].Node.Step(heartbeat with { Commit = 50, Term = 9 }));
        Assert.Equal(StepResult.Contradictory, cluster[2].Node.Step(heartbeat with { From = 3 }));
        Assert.Equal(StepResult.Contradictory, cluster[1].Node.Step(heartbeat with { From = 3, To = 1 }));
        Assert.False(cluster[1].Node.HasReady || cluster[2].Node.HasReady);
        Assert.Equal(1UL, cluster[2].LeaderId);
        Assert.Equal(StepResult.Handled, cluster[2].Node.Step(heartbeat));
    }

    [Fact]
    public void A_member_that_lacks_what_it_acknowledged_is_not_asked_without_end()
    {
        var cluster = Cluster.Led(3);
        for (var i = 0; i < 5; i++)
            cluster[1].Propose("a");
        cluster[1].HandleAll();
        cluster.Wire.Clear();
        cluster[1].Node.Step(new Message { Type = MessageType.AppendResponse, From = 2, To = 1, Term = 2, Index = 5 });
        cluster[1].Tick(1);
        cluster.Settle();
        cluster.Pass(3);
    }

    /// <summary>Whatever a member says, nobody ends of it; replay with the seed that a failure prints.</summary>
    [Fact]
    public void No_message_of_a_member_ends_another() => Gen.Int.Sample(seed =>
    {
        var random = new Random(seed);
        var cluster = Cluster.Led(3);
        for (var i = 0; i < 200; i++)
        {
            if (random.Next(4) == 0)
                cluster[1].Propose("a");
            if (random.Next(3) == 0)
                cluster.Settle();
            var to = (ulong)random.Next(1, 4);
            cluster[to].Node.Step(Any(random, to));
            if (random.Next(5) == 0)
                cluster[to].Tick(random.Next(12));
            cluster[to].HandleAll();
        }
    }, iter: 300);

    private static Message Any(Random random, ulong to)
    {
        ulong Small() => (ulong)random.Next(6);
        var (index, term) = (Small(), 1 + Small());
        return new Message
        {
            Type = (MessageType)random.Next(1, 14),
            From = (ulong)random.Next(1, 5),
            To = to,
            Term = term,
            Index = index,
            LogTerm = Small(),
            Commit = random.Next(4) == 0 ? ulong.MaxValue : Small(),
            Reject = random.Next(2) == 0,
            RejectHint = random.Next(4) == 0 ? ulong.MaxValue : Small(),
            ForcedByTransfer = random.Next(4) == 0,
            Context = new byte[random.Next(3) * 4],
            Entries = [.. Enumerable.Range(1, random.Next(4)).Select(i => new Entry(term, index + (ulong)i, EntryKind.Normal, default))],
        };
    }

    [Theory]
    [InlineData(0UL, 10, 1, 8)]
    [InlineData(1UL, 1, 1, 8)]
    [InlineData(1UL, 10, 0, 8)]
    [InlineData(1UL, 10, 1, 0)]
    public void A_configuration_that_makes_no_sense_is_refused(ulong id, int election, int heartbeat, int inflight)
    {
        var config = new RaftConfig { Id = id, ElectionTicks = election, HeartbeatTicks = heartbeat, MaxInflightMessages = inflight };
        Assert.Throws<ArgumentException>(() => new RawNode(config, new MemoryLog()));
    }
}
