using Microsoft.Extensions.Logging.Abstractions;
using Skep.History;
using Skep.State;
using Skep.UnitTests.State;
using Xunit;

namespace Skep.UnitTests.History;

/// <summary>What committed changes leave in the history, and what they do not.</summary>
public sealed class ClusterHistoryTests : IAsyncLifetime
{
    private static readonly DateTimeOffset Start = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-history");
    private readonly StateStore _store = new();
    private ClusterHistory _history = null!;

    public ValueTask InitializeAsync()
    {
        _history = Open();
        _history.Follow(_store);
        Apply(0, Node("n1"), Node("n2"));
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _history.DisposeAsync();
        _store.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_service_is_remembered_after_it_was_removed()
    {
        Apply(1, Batches.Service("web", "box:1", 2));
        Apply(2, Batches.Service("web", "box:2@sha256:1234", 5));
        Apply(3, Batches.Service("other", "box:1"));
        Apply(4, new Mutation { RemoveService = new RemoveObject { Id = "web" } });
        Assert.Equal(["service web created: image box:1, 2 replicas", "service web updated: image box:1 → box:2, replicas 2 → 5", "service web removed"], await SentencesAsync("web"));
    }

    [Fact]
    public async Task What_was_decided_before_the_history_followed_is_written_once()
    {
        var job = Batches.Service("job", "box:1");
        var decision = new Wire.Decision { Number = 1, At = SwarmTime.ToLog(DateTimeOffset.UtcNow), What = "missed runs", Why = "there was no leader" };
        job.PutService.Service.Automation = new() { Decisions = { decision } };
        _history.Follow(null);
        Apply(1, job);
        for (var start = 0; start < 2; start++)
        {
            _history.Follow(_store);
            _history.Follow(null);
        }
        Assert.Equal(["service job missed runs: there was no leader"], await SentencesAsync("job"));
    }

    [Fact]
    public async Task An_entry_is_found_although_the_time_of_its_file_lags()
    {
        Apply(60, Batches.Service("web", "box:1"));
        await SentencesAsync("web");
        _folder.EnumerateFiles("*.jsonl").Single().LastWriteTimeUtc = Start.AddSeconds(59.99).UtcDateTime;
        Assert.Single(_history.Read(new() { Service = "web", Since = Start.AddSeconds(60) }));
    }

    [Fact]
    public async Task Settings_that_may_be_secret_are_named_without_their_values()
    {
        Apply(1, Batches.Service("web", "box:1"));
        var changed = Batches.Service("web", "box:1");
        changed.PutService.Service.Spec.Task.Container.Env.Add("PASSWORD=hunter2");
        changed.PutService.Service.Spec.Task.Container.Args.Add("--key=hunter2");
        Apply(2, changed);
        Assert.Equal("service web updated: arguments, environment", (await SentencesAsync("web"))[^1]);
        Assert.DoesNotContain("hunter2", string.Concat(_folder.EnumerateFiles("*").Select(file => File.ReadAllText(file.FullName))), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_rejected_tasks_of_a_volume_probe_are_no_failures()
    {
        const string Probe = $"{Docker.VolumeLabels.ProbePrefix}1";
        Run(Probe, 1, "n1");
        Apply(3, Status($"{Probe}-1", Wire.TaskState.Failed, "No such image"));
        Assert.StartsWith($"service {Probe} created", Assert.Single(await SentencesAsync(Probe)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_task_that_fails_and_moves_is_told_with_the_reasons()
    {
        Run("web", 1, "n1");
        Apply(3, Status("web-1", Wire.TaskState.Failed, "task: non-zero exit (1)"), Desired("web-1", Wire.TaskState.Shutdown), Replace("web", "web-1b", 1), Batches.Assign("web-1b", "n2"));
        Assert.Equal(["task web.1 failed on n1: task: non-zero exit (1)", "task web.1 moved from n1 to n2: the task had ended"], (await SentencesAsync("web")).Skip(1));
    }

    [Fact]
    public async Task Many_tasks_that_leave_a_node_take_two_lines()
    {
        Run("web", 500, "n1");
        var down = new Mutation { SetNodeStatus = new SetNodeStatus { NodeId = "n1", State = Wire.NodeStatus.Types.State.Down, Message = "heartbeat failure" } };
        Apply(3, [down, .. Enumerable.Range(1, 500).SelectMany(slot => (Mutation[])[Desired($"web-{slot}", Wire.TaskState.Shutdown), Replace("web", $"web-{slot}b", slot), Batches.Assign($"web-{slot}b", "n2")])]);
        Assert.Equal(["task web.1 moved from n1 to n2: the node is down", "task web.500 moved from n1 to n2: the node is down (and 498 more within a minute)"], (await SentencesAsync("web")).Skip(1));
        Assert.Contains("node n1 down: heartbeat failure", await SentencesAsync(null));
    }

    [Fact]
    public async Task An_update_moves_no_task()
    {
        Run("web", 1, "n1");
        Apply(3, Batches.Service("web", "box:2"), Desired("web-1", Wire.TaskState.Shutdown), Replace("web", "web-1b", 1), Batches.Assign("web-1b", "n2"));
        Assert.Equal("service web updated: image box:1 → box:2", (await SentencesAsync("web"))[^1]);
    }

    [Fact]
    public async Task A_task_without_a_place_is_told_once()
    {
        Apply(1, Batches.Service("web", "box:1"), Batches.Tasks("web", 1));
        for (var i = 0; i < 3; i++)
            Apply(2 + i, Status("web-1", Wire.TaskState.Pending, "no suitable node"));
        Assert.Equal("task web.1 waits: no suitable node", (await SentencesAsync("web"))[^1]);
    }

    /// <summary>Ends what is written, and reads it as after a restart.</summary>
    private async Task<IReadOnlyList<string>> SentencesAsync(string? service)
    {
        await _history.DisposeAsync();
        _history = Open();
        return [.. _history.Read(new HistoryQuery { Service = service ?? "" }).Select(entry => entry.Describe())];
    }

    private ClusterHistory Open() => new(_folder.FullName, TimeProvider.System, NullLogger<ClusterHistory>.Instance);

    private void Apply(int second, params Mutation[] mutations) => _store.Apply(Batches.Of(Start.AddSeconds(second), mutations));

    private void Run(string service, int replicas, string node)
    {
        Apply(1, Batches.Service(service, "box:1"), Batches.Tasks(service, [.. Enumerable.Range(1, replicas)]));
        Apply(2, [.. Enumerable.Range(1, replicas).Select(slot => Batches.Assign($"{service}-{slot}", node))]);
    }

    private static Mutation Node(string id) => new()
    {
        PutNode = new PutNode { Node = new Wire.Node { Id = id, Spec = new Wire.NodeSpec(), Status = new Wire.NodeStatus { State = Wire.NodeStatus.Types.State.Ready }, Description = new Wire.NodeDescription { Hostname = id } } },
    };

    private static Mutation Status(string task, Wire.TaskState state, string error) => new() { SetTaskStatus = new SetTaskStatus { TaskId = task, Status = new Wire.TaskStatus { State = state, Err = error } } };

    private static Mutation Desired(string task, Wire.TaskState state) => new() { SetTaskDesiredState = new SetTaskDesiredState { TaskId = task, DesiredState = state } };

    private static Mutation Replace(string service, string task, int slot) => new()
    {
        CreateTasks = new CreateTasks { ServiceId = service, Tasks = { new NewTask { Id = task, Slot = (ulong)slot, DesiredState = Wire.TaskState.Running } } },
    };
}
