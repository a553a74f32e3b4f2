using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Dispatch;
using Skep.Dispatch.Statuses;
using Skep.Leader;
using Skep.UnitTests.State;
using Xunit;
using Update = Skep.Wire.UpdateTaskStatusRequest.Types.TaskStatusUpdate;

namespace Skep.UnitTests.Dispatch;

public sealed class StatusIntakeTests : IAsyncDisposable
{
    private readonly InMemoryManager _manager = new(TimeProvider.System);
    private StatusIntake? _intake;

    [Fact]
    public async Task Reports_of_thousands_of_nodes_go_up_in_few_inputs()
    {
        await WithTasksAsync(5_000);
        var intake = Start(new DispatchOptions { StatusBatching = TimeSpan.FromMilliseconds(300), MaxStatusesPerInput = 2_000 });
        for (var i = 1; i <= 5_000; i++)
            await intake.TakeAsync($"n{i}", [Running($"web-{i}")], default);
        await Eventually.EqualAsync(5_000, RunningTasks);
        Assert.InRange(_manager.Submitted.Count(input => input is TaskStatusReports), 3, 6);
        Assert.All(_manager.Submitted.OfType<TaskStatusReports>(), input => Assert.InRange(input.Reports.Sum(r => r.Statuses.Count), 1, 2_000));
        Assert.DoesNotContain(_manager.Submitted, input => input is TaskStatusReport);
    }

    [Fact]
    public async Task One_report_that_the_leader_stumbles_over_does_not_hold_back_the_others()
    {
        await WithTasksAsync(100);
        _manager.Refuse = input => input is TaskStatusReports reports && reports.Reports.Any(r => r.NodeId == "n7") ? new ControlException(ControlError.Internal, "stumbled") : null;
        var intake = Start(new DispatchOptions());
        for (var i = 1; i <= 100; i++)
            await intake.TakeAsync($"n{i}", [Running($"web-{i}")], default);
        await Eventually.EqualAsync(99, RunningTasks);
        _manager.Refuse = _ => null;
        await Eventually.EqualAsync(100, RunningTasks);
    }

    [Fact]
    public async Task What_one_input_of_several_did_not_bring_home_is_said_again()
    {
        await WithTasksAsync(10);
        var refused = 0;
        _manager.Refuse = input => input is TaskStatusReports && Interlocked.Increment(ref refused) % 2 == 1 ? new ControlException(ControlError.Unavailable, "no leader") : null;
        var intake = Start(new DispatchOptions { MaxStatusesPerInput = 1 });
        for (var i = 1; i <= 10; i++)
            await intake.TakeAsync($"n{i}", [Running($"web-{i}")], default);
        await Eventually.EqualAsync(10, RunningTasks);
    }

    [Fact]
    public async Task What_must_be_said_again_does_not_replace_what_came_meanwhile()
    {
        await WithTasksAsync(1);
        var intake = Start(new DispatchOptions());
        var refused = 0;
        _manager.Refuse = input =>
        {
            if (input is not TaskStatusReports || Interlocked.Increment(ref refused) > 1)
                return null;
            Assert.True(intake.TakeAsync("n1", [Running("web-1", "newer")], default).IsCompletedSuccessfully);
            return new ControlException(ControlError.Unavailable, "no leader");
        };
        await intake.TakeAsync("n1", [Running("web-1", "older")], default);
        await Eventually.EqualAsync(1, RunningTasks);
        Assert.Equal("newer", _manager.Store.Read(state => state.Tasks.Find("web-1")!.Status.Message));
    }

    public async ValueTask DisposeAsync()
    {
        if (_intake is not null)
            await _intake.DisposeAsync();
        await _manager.DisposeAsync();
    }

    private StatusIntake Start(DispatchOptions options) => _intake = new StatusIntake(_manager, options, TimeProvider.System, NullLogger<StatusIntake>.Instance);

    private async Task WithTasksAsync(int count)
    {
        _manager.Commit([
            Batches.Service("web", "box:1"),
            Batches.Tasks("web", [.. Enumerable.Range(1, count)]),
            .. Enumerable.Range(1, count).Select(i => Batches.Assign($"web-{i}", $"n{i.ToString(CultureInfo.InvariantCulture)}"))]);
        await _manager.NewTermAsync();
    }

    private int RunningTasks() => _manager.Store.Read(state => state.Tasks.All.Count(task => task.State == Wire.TaskState.Running));

    private static Update Running(string taskId, string message = "") => new() { TaskId = taskId, Status = new Wire.TaskStatus { State = Wire.TaskState.Running, Message = message } };
}
