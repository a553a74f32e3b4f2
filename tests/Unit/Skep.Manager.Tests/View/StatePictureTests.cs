using Skep.Api.Swarm;
using Skep.Api.Swarm.View;
using Skep.State;
using Skep.UnitTests.State;
using Skep.View;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>What people are shown of a committed state.</summary>
public sealed class StatePictureTests
{
    private static readonly DateTimeOffset Start = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(5, true)]
    [InlineData(300, false)]
    public void A_version_whose_task_outlived_its_failures_may_be_rolled_back_to(int secondsLater, bool hasFailed)
    {
        static Mutation End(string task, Wire.TaskState state) =>
            new() { SetTaskStatus = new() { TaskId = task, Status = new() { State = state } } };
        using var store = new StateStore();
        store.Apply(Batches.Of(Start, Batches.Service("web", "box:1", 3), Batches.Tasks("web", 1, 2, 3)));
        store.Apply(Batches.Of(Start, End("web-1", Wire.TaskState.Failed), End("web-2", Wire.TaskState.Rejected)));
        store.Apply(Batches.Of(Start.AddSeconds(secondsLater), End("web-3", Wire.TaskState.Shutdown)));
        Assert.Equal(hasFailed, store.Read(state => StateNeeds.EndsWithFailures([.. state.Tasks.OfService("web")])));
    }

    [Fact]
    public void Tasks_are_sorted_by_any_column_and_then_by_name()
    {
        using var store = new StateStore();
        store.Apply(Batches.Of(Start, Batches.Service("web", "box:1", 12), Batches.Tasks("web", [.. Enumerable.Range(1, 12)]), Batches.Service("api", "box:1", 1), Batches.Tasks("api", 1)));
        store.Apply(Batches.Of(Start.AddSeconds(5), new Mutation { SetTaskStatus = new SetTaskStatus { TaskId = "web-7", Status = new Wire.TaskStatus { State = Wire.TaskState.Pending, Err = "no suitable node" } } }));
        var picture = new StatePicture(store.Read(state => state.Clone()), SwarmStatus.Inactive, Start.AddMinutes(1));

        Assert.Equal(["web.12", "web.11"], Names(new RowQuery(Sort: "-name", Take: 2)));
        Assert.Equal(["web.7", "api.1", "web.1", "web.2"], Names(new RowQuery(Sort: "since", Take: 4)));
        Assert.Equal(["web.7", "web.1"], Names(new RowQuery(Service: "web", Sort: "-error", Take: 2)));
        Assert.Equal(["web.10", "web.11"], Names(new RowQuery("web.1", Sort: "name", Skip: 1, Take: 2)));

        IEnumerable<string> Names(RowQuery query) => picture.TasksOf(query).Rows.Select(task => task.Name);
    }
}
