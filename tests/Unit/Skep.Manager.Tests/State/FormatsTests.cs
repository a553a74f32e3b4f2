using Skep.State;
using Xunit;

namespace Skep.UnitTests.State;

public sealed class FormatsTests
{
    [Fact]
    public void Every_kind_of_change_and_of_record_has_the_format_that_knows_it()
    {
        Assert.All(Enum.GetValues<Mutation.KindOneofCase>().Except([Mutation.KindOneofCase.None]), kind => Assert.InRange(Formats.Of(kind), 1u, ClusterState.Format));
        Assert.All(Enum.GetValues<SnapshotRecord.KindOneofCase>().Except([SnapshotRecord.KindOneofCase.None]), kind => Assert.InRange(Formats.Of(kind), 1u, StateSnapshot.NewestFormat));
    }

    [Fact]
    public void A_snapshot_is_in_the_oldest_format_that_has_its_objects()
    {
        var state = new ClusterState();
        state.Apply(Batches.Of(DateTimeOffset.UnixEpoch, Batches.Service("web", "box:1", 1)));
        Assert.Equal(1u, StateSnapshot.Capture(state).Format);
        state.Apply(Batches.Of(DateTimeOffset.UnixEpoch, new Mutation { PutErrandRecord = new PutErrandRecord { Record = new ErrandRecord { Id = "e", Content = Google.Protobuf.ByteString.CopyFromUtf8("x") } } }));
        using var file = new MemoryStream();
        StateSnapshot.Capture(state).WriteTo(file);
        Assert.Equal(2u, StateSnapshot.Capture(state).Format);
        file.Position = 0;
        Assert.Equal("x", StateSnapshot.Read(file).ErrandRecords["e"].Content.ToStringUtf8());
    }
}
