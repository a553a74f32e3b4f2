using Google.Protobuf.Reflection;
using Skep.State;
using Xunit;

namespace Skep.UnitTests.State;

/// <summary>Whatever the log can put must be stored, copied, taken over and removed: a kind of object that one of these forgets would differ between managers.</summary>
public sealed class ObjectTableTests
{
    private static readonly DateTimeOffset Noon = new(2026, 11, 24, 12, 0, 0, TimeSpan.Zero);

    /// <summary>By what it is called in mutations: manager, node, …</summary>
    public static TheoryData<string> Kinds =>
        [.. Mutation.Descriptor.Oneofs[0].Fields.Where(kind => kind.Name.StartsWith("put_", StringComparison.Ordinal)).Select(kind => kind.Name[4..])];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void An_object_of_any_kind_is_in_snapshots_copies_and_other_states(string kind)
    {
        var (state, follower) = (new ClusterState(), new ClusterState());
        var empty = Batches.Dump(state);
        var changes = state.Apply(Batches.Of(Noon, Put(kind)));
        follower.TakeOver(new BatchChanges(state.Version, state.Time, changes));

        Assert.Single(changes);
        Assert.Single(state.Records);
        Assert.NotEqual(empty, Batches.Dump(state));
        Assert.Equal(Batches.Dump(state), Batches.Dump(follower));
        Assert.Equal(Batches.Dump(state), Batches.Dump(state.Clone()));
        Assert.Equal(Batches.Dump(state), Batches.Dump(Restored(state)));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void An_object_of_any_kind_is_changed_and_removed(string kind)
    {
        if (Field($"remove_{kind}") is not { } remove)
        {
            Assert.Equal("cluster", kind); // there is always one
            return;
        }
        var state = new ClusterState();
        state.Apply(Batches.Of(Noon, Put(kind)));
        state.Apply(Batches.Of(Noon.AddSeconds(1), Put(kind)));
        Assert.Single(state.Records);

        var removal = new Mutation();
        remove.Accessor.SetValue(removal, new RemoveObject { Id = "x" });
        state.Apply(Batches.Of(Noon, removal));
        Assert.Empty(state.Records);
        Assert.Throws<StateDivergedException>(() => state.Apply(Batches.Of(Noon, removal)));
    }

    private static FieldDescriptor? Field(string name) => Mutation.Descriptor.FindFieldByName(name);

    /// <summary>Puts an object that has nothing but an id and an empty spec.</summary>
    private static Mutation Put(string kind)
    {
        var field = Field($"put_{kind}")!;
        var put = field.MessageType.Parser.ParseFrom([]);
        // The message is either the object, or has it as its first field.
        var holder = put.Descriptor.FindFieldByNumber(1) is { FieldType: FieldType.Message } first ? first : null;
        var value = holder?.MessageType.Parser.ParseFrom([]) ?? put;
        value.Descriptor.FindFieldByName("id").Accessor.SetValue(value, "x");
        if (value.Descriptor.FindFieldByName("spec") is { } spec)
            spec.Accessor.SetValue(value, spec.MessageType.Parser.ParseFrom([]));
        holder?.Accessor.SetValue(put, value);
        var mutation = new Mutation();
        field.Accessor.SetValue(mutation, put);
        return mutation;
    }

    private static ClusterState Restored(ClusterState state)
    {
        var stream = new MemoryStream();
        StateSnapshot.Capture(state).WriteTo(stream);
        stream.Position = 0;
        return StateSnapshot.Read(stream);
    }
}
