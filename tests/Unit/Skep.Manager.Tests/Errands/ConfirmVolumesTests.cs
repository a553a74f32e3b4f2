using Microsoft.Extensions.Time.Testing;
using Skep.Docker;
using Skep.Errands.Volumes;
using Skep.Leader.Errands;
using Skep.State;
using Xunit;
using NodeState = Skep.Wire.NodeStatus.Types.State;

namespace Skep.UnitTests.Errands;

public sealed class ConfirmVolumesTests : IDisposable
{
    private static readonly VolumeRecord s_record = new("data", "id", "w1", "w1") { IsStamped = true };

    private readonly StateStore _store = new();
    private readonly ConfirmVolumes _job;
    private readonly List<string> _asked = [];
    private bool _fails;

    public ConfirmVolumesTests()
    {
        _job = new(ConfirmAsync, new FakeTimeProvider());
        Apply(new() { PutNode = new() { Node = Node(NodeState.Ready) } });
    }

    [Fact]
    public async Task A_restored_record_is_checked_until_it_is_confirmed()
    {
        Write(s_record with { Doubt = VolumeDoubt.Unconfirmed });
        _fails = true;
        Assert.NotEqual(Timeout.InfiniteTimeSpan, await RunAsync());
        for (var attempt = 0; attempt < 5; attempt++)
            await Assert.ThrowsAsync<ErrandException>(RunAsync);

        Write(s_record);
        Assert.Equal(Timeout.InfiniteTimeSpan, await RunAsync());
        Assert.Equal(Enumerable.Repeat("data", 6), _asked);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 3)]
    public async Task Each_return_of_a_node_gets_a_few_attempts(bool fails, int attempts)
    {
        Write(s_record);
        _fails = fails;
        for (var returns = 0; returns < 3; returns++)
        {
            for (var run = 0; run < 5; run++)
                await RunAsync();
            Assert.Equal(returns * attempts, _asked.Count);
            Assert.True(_job.IsWokenBy(new NodeChange(Node(NodeState.Down), Node(NodeState.Ready))));
        }
    }

    public void Dispose() => _store.Dispose();

    private static Wire.Node Node(NodeState state) =>
        new() { Id = "w1", Spec = new(), Description = new() { Hostname = "w1" }, Status = new() { State = state } };

    private Task ConfirmAsync(IReadOnlyList<string> volumes, CancellationToken cancellation)
    {
        _asked.AddRange(volumes);
        return _fails ? throw new ErrandException("no helper starts") : Task.CompletedTask;
    }

    private Task<TimeSpan> RunAsync() =>
        _job.RunAsync(new(_job.Name, _store, (_, _) => throw new NotSupportedException(), _ => { }, default));

    private void Write(VolumeRecord record)
    {
        var spec = new Wire.ConfigSpec { Annotations = new() { Name = record.ConfigName, Labels = { record.ToLabels() } } };
        Apply(new() { PutConfig = new() { Config = new() { Id = "record", Spec = spec } } });
    }

    private void Apply(Mutation mutation) => _store.Apply(new Batch { Format = ClusterState.Format, Mutations = { mutation } });
}
