using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Errands.Membership;
using Skep.Log.Replication;
using Skep.Leader;
using Skep.Leader.Errands;
using Skep.Raft;
using Skep.State;
using Skep.UnitTests.Log;
using Xunit;

namespace Skep.UnitTests.Errands;

/// <summary>The leader makes the Raft group follow the managers in the state.</summary>
public sealed class KeepMembershipTests : IProposer, IProposalSequence, IReplica, IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly StateStore _store = new();
    private readonly RecordingLogger _log = new();
    private readonly TaskCompletionSource<ConfChange> _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ManagerService _service;
    private int _asked;

    public KeepMembershipTests() => _service = new ManagerService(new ManagerSelf("m1", "r1"), _store, this, () => [], () => new byte[32], _time, NullLogger<ManagerService>.Instance,
        errands: () => [new KeepMembership(this, _ => Task.FromResult(false), _time, _log)]);

    public bool IsLeader => true;

    public ulong Term => 1;

    public ulong LeaderId => 1;

    public bool LeadsAlone => false;

    public bool NeedsReadBarrier => false;

    public Membership Membership { get; private set; } = new([1, 2], []);

    /// <summary>Raft steps down before the loop ends: for a moment nobody knows anything about the other members.</summary>
    [Fact]
    public async Task A_leader_that_is_deposed_for_a_moment_takes_nobody_for_lost_and_goes_on_afterwards()
    {
        _store.Apply(new Batch
        {
            Format = ClusterState.Format,
            Mutations =
            {
                new Mutation { PutManager = new PutManager { Manager = new Skep.State.Manager { Id = "m1", RaftId = 1, Addr = "a:1" } } },
                new Mutation { PutManager = new PutManager { Manager = new Skep.State.Manager { Id = "m2", RaftId = 2, Addr = "b:1" } } },
                new Mutation { PutManager = new PutManager { Manager = new Skep.State.Manager { Id = "m3", RaftId = 3, Addr = "c:1", Joining = true } } },
            },
        });
        _service.StartLeading();
        while (!_changed.Task.IsCompleted)
        {
            _time.Advance(TimeSpan.FromMilliseconds(50));
            await Task.Delay(1);
        }
        Assert.Equal(new ConfChange(ConfChangeKind.AddLearner, 3), await _changed.Task);
        Assert.Empty(_log.Warnings);
        Assert.Empty(_log.Lines(Microsoft.Extensions.Logging.LogLevel.Error));
        Assert.DoesNotContain(_store.Read(state => state.Managers.Values.ToList()), manager => manager.Unreachable);
    }

    /// <summary>Each attempt would end the term, and with it the input that removes the lost managers.</summary>
    [Fact]
    public async Task A_forced_leader_does_not_pass_its_leadership_on_while_the_state_names_the_old_group()
    {
        Membership = new([1], []);
        _asked = 3;
        _store.Apply(new Batch
        {
            Format = ClusterState.Format,
            Mutations =
            {
                new Mutation { PutManager = new() { Manager = new() { Id = "m1", RaftId = 7, Addr = "a:1" } } },
                new Mutation { PutManager = new() { Manager = new() { Id = "m2", RaftId = 8, Addr = "b:1" } } },
            },
        });
        var errand = new KeepMembership(this, _ => throw new InvalidOperationException("passed on"), _time, _log);
        var run = new ErrandRun(errand.Name, _store, (_, _) => throw new NotSupportedException(), _ => { }, default);
        Assert.Equal(Timeout.InfiniteTimeSpan, await errand.RunAsync(run));
    }

    public IProposalSequence BeginSequence() => this;

    Task IProposalSequence.ProposeAsync(ReadOnlyMemory<byte> entry, BatchChanges? made, CancellationToken cancellation)
    {
        _store.Apply(Batch.Parser.ParseFrom(entry.Span));
        return Task.CompletedTask;
    }

    public Task<ulong> ProposeAsync(ReadOnlyMemory<byte> entry, ProposalSequence? sequence, object? note, CancellationToken cancellation) => throw new NotSupportedException();

    Task IProposer.ReadBarrierAsync(CancellationToken cancellation) => Task.CompletedTask;

    Task IReplica.ReadBarrierAsync(CancellationToken cancellation) => Task.CompletedTask;

    public Task<Status> StatusAsync(CancellationToken cancellation = default) => Task.FromResult(new Status
    {
        Id = 1,
        HardState = default,
        SoftState = default,
        Applied = 1,
        LastIndex = 1,
        Membership = Membership,
        TransferTarget = 0,
        Peers = ++_asked < 3 ? [] : [Peer(1), Peer(2)],
    });

    public Task<ulong> ChangeMembershipAsync(ConfChange change, CancellationToken cancellation = default)
    {
        _changed.TrySetResult(change);
        return Task.FromResult(1ul);
    }

    public Task<TransferStatus> TransferLeaderAsync(ulong target, CancellationToken cancellation = default) => throw new NotSupportedException();

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        _store.Dispose();
    }

    private static PeerStatus Peer(ulong id) => new(id, IsLearner: false, ProgressState.Replicate, Match: 1, Next: 2, RecentActive: true, PendingSnapshot: 0, Paused: false);
}
