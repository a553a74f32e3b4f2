using Skep.Manager;
using Skep.Raft;
using Skep.State;
using Skep.Wire;
using Xunit;

namespace Skep.UnitTests.Daemon;

/// <summary>Who may say what in the Raft group. m1 leads, m2 follows, m3 was demoted and is still in the group; each speaks as the member of its number.</summary>
public sealed class RaftSendersTests
{
    private static readonly RaftGroup Group = new(1, 5, new Membership([1, 2, 3], []));

    private readonly ClusterState _state = new();

    public RaftSendersTests()
    {
        var cluster = new Wire.Cluster { Id = "c" };
        cluster.BlacklistedCertificates["gone"] = new BlacklistedCertificate();
        Apply(new Mutation { PutCluster = new PutCluster { Cluster = cluster } });
        for (var i = 1; i <= 3; i++)
            Put(new Skep.State.Manager { Id = $"m{i}", RaftId = (ulong)i, Standby = i == 3 });
    }

    public static TheoryData<string, ulong, MessageType, ulong, bool> Cases() => new()
    {
        // By certificate, of which member, what, as whom, taken.
        { "m2", 2, MessageType.Vote, 2, true },
        { "m2", 0, MessageType.Vote, 2, true },
        { "m2", 2, MessageType.Heartbeat, 1, false },
        { "m2", 0, MessageType.Heartbeat, 1, false },
        { "m2", 0, MessageType.Heartbeat, 99, false },
        // Demoted: it finishes what the others wait for, and begins nothing.
        { "m3", 3, MessageType.AppendResponse, 3, true },
        { "m3", 3, MessageType.VoteResponse, 3, true },
        { "m3", 3, MessageType.Heartbeat, 3, false },
        { "m3", 3, MessageType.Append, 3, false },
        { "m3", 3, MessageType.Vote, 3, false },
        { "m3", 3, MessageType.PreVote, 3, false },
        { "m3", 3, MessageType.TimeoutNow, 3, false },
        { "m3", 0, MessageType.Append, 77, false },
        // Removed.
        { "gone", 9, MessageType.Append, 9, false },
        { "gone", 0, MessageType.AppendResponse, 9, false },
        // Newer than what this member knows.
        { "m4", 4, MessageType.Append, 4, true },
        { "m4", 4, MessageType.Append, 2, false },
        { "m4", 0, MessageType.Append, 2, false },
        { "m3", 33, MessageType.Append, 33, true },
    };

    [Theory]
    [MemberData(nameof(Cases))]
    public void A_manager_speaks_for_its_own_member_and_only_while_it_is_one(string id, ulong certified, MessageType type, ulong from, bool isTaken) =>
        Assert.Equal(isTaken, Refusal(id, certified, type, from) is null);

    [Fact]
    public void A_leader_that_is_demoted_still_passes_the_leadership_on()
    {
        Put(new Skep.State.Manager { Id = "m3", RaftId = 3 });
        Put(new Skep.State.Manager { Id = "m1", RaftId = 1, Standby = true });
        Assert.Null(Refusal("m1", 1, MessageType.Append, 1));
        Assert.Null(Refusal("m1", 1, MessageType.TimeoutNow, 1));
        Assert.NotNull(Refusal("m1", 1, MessageType.Heartbeat, 1, term: 6));
        Assert.NotNull(Refusal("m1", 1, MessageType.AppendResponse, 1, Group with { Membership = new Membership([2, 3], []) }));
    }

    [Fact]
    public void Who_was_demoted_may_stand_for_election_only_while_the_others_are_too_few_to_elect_one()
    {
        Put(new Skep.State.Manager { Id = "m1", RaftId = 1, Standby = true });
        Assert.Null(Refusal("m3", 3, MessageType.PreVote, 3));
        Assert.NotNull(Refusal("m3", 3, MessageType.PreVote, 3, Group with { Membership = new Membership([2], []) }));
        Put(new Skep.State.Manager { Id = "m1", RaftId = 1 });
        Assert.NotNull(Refusal("m3", 3, MessageType.PreVote, 3));
    }

    [Fact]
    public void The_certificate_of_an_earlier_time_as_manager_is_worth_nothing()
    {
        Put(new Skep.State.Manager { Id = "m3", RaftId = 33, FormerRaftIds = { 3 } });
        var without = Group with { Membership = new Membership([1, 2, 33], []) };
        Assert.NotNull(Refusal("m3", 3, MessageType.Append, 3, without));
        Assert.Null(Refusal("m3", 33, MessageType.Append, 33, without));
    }

    /// <summary>After --force-new-cluster a manager has another Raft id than the first snapshot says, and may have a certificate without one.</summary>
    [Fact]
    public void A_member_of_the_group_is_heard_though_the_state_has_its_former_id() =>
        Assert.Null(Refusal("m1", 0, MessageType.Append, 11, Group with { Membership = new Membership([11], [2]) }));

    private string? Refusal(string id, ulong certified, MessageType type, ulong from, RaftGroup? group = null, ulong term = 5) => RaftSenders.Refusal(
        _state, new NodeIdentity(id, NodeRole.Manager, "c") { RaftId = certified }, new Message { Type = type, From = from, To = 2, Term = term }, group ?? Group);

    private void Put(Skep.State.Manager manager) => Apply(new Mutation { PutManager = new PutManager { Manager = manager } });

    private void Apply(Mutation mutation) => _state.Apply(new Batch { Format = ClusterState.Format, Mutations = { mutation } });
}
