using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Starting;
using Xunit;
using Task = Skep.Docker.Types.Task;

namespace Skep.UnitTests.Planning;

/// <summary>Which crashes count against new data. A task is its state, and the seconds of its creation and of that state.</summary>
public sealed class ProjectStartTests : PlanFixture
{
    private static readonly WantedService s_db = Checked(Wanted("db", "data"));
    private static readonly WantedService s_web = Checked(Wanted("web", "uploads"));

    [Theory]
    [InlineData(TaskState.Failed, true)]
    [InlineData(TaskState.Complete, true)]
    [InlineData(TaskState.Rejected, false)]
    [InlineData(TaskState.Shutdown, false)]
    public void One_crash_counts_although_the_next_task_is_healthy(TaskState end, bool counts) =>
        Assert.Equal(counts, Start(Seen(s_db, (end, 0, 5), (TaskState.Running, 5, 12))).FindCrash("data") is not null);

    [Theory]
    [InlineData("depends_on")]
    [InlineData("DB_HOST=db")]
    [InlineData("URL=postgres://web:secret@db/shop")]
    [InlineData("NOTHING=known")]
    public void A_database_excuses_the_crashes_of_its_client_and_never_the_reverse(string hint)
    {
        var web = hint == "depends_on" ? After(s_web, "db") : Setting(s_web, hint);
        var db = Setting(s_db, "POSTGRES_USER=web");
        var crashed = Seen(db, (TaskState.Failed, 0, 5), (TaskState.Running, 5, 12));
        Assert.NotNull(Start(crashed, Seen(web, (TaskState.Starting, 0, 1))).FindCrash("data"));
        Assert.NotNull(Start(crashed, Seen(web, (TaskState.Running, 0, 13))).FindCrash("data"));

        var ready = Seen(db, (TaskState.Running, 0, 20));
        Assert.Null(Start(Seen(db, (TaskState.Starting, 0, 1)), Seen(web, (TaskState.Failed, 0, 2))).FindCrash("uploads"));
        Assert.Null(Start(ready, Seen(web, (TaskState.Failed, 15, 21), (TaskState.Running, 21, 28))).FindCrash("uploads"));
        Assert.NotNull(Start(ready, Seen(web, (TaskState.Failed, 21, 28))).FindCrash("uploads"));
    }

    [Fact]
    public void A_slow_cache_does_not_excuse_the_database() => Assert.NotNull(Start(
        Seen(s_db, (TaskState.Failed, 0, 5)), Seen(Wanted("cache", "redis")), Seen(After(s_web, "db"))).FindCrash("data"));

    [Fact]
    public void A_database_without_a_health_check_gets_time_to_listen()
    {
        var db = Seen(Wanted("db", "data"), (TaskState.Running, 0, 1));
        Assert.Null(Start(db, Seen(s_web, (TaskState.Failed, 20, 26))).FindCrash("uploads"));
        Assert.NotNull(Start(db, Seen(s_web, (TaskState.Failed, 90, 96))).FindCrash("uploads"));
    }

    [Fact]
    public void A_task_that_only_waits_for_its_database_is_not_initialising()
    {
        var start = Start(Seen(s_db, (TaskState.Starting, 0, 1)), Seen(After(s_web, "db"), (TaskState.Starting, 0, 1)));
        Assert.NotNull(start.FindStarting("data"));
        Assert.Null(start.FindStarting("uploads"));
    }

    private static WantedService Checked(WantedService service) =>
        With(service, spec => spec.TaskTemplate.ContainerSpec!.Healthcheck = new() { Test = ["CMD", "true"] });

    private static WantedService Setting(WantedService service, string variable) =>
        With(service, spec => spec.TaskTemplate.ContainerSpec!.Env = [variable]);

    private static WantedService After(WantedService service, string other) =>
        service with { After = new Dictionary<string, Readiness> { [other] = Readiness.Started } };

    private static ServiceStart Seen(WantedService service, params (TaskState State, int Created, int Since)[] tasks) =>
        new(service, new() { Spec = service.Spec }, Array.ConvertAll(tasks, task => new Task
        {
            ID = $"{service.Name}.{task.Created}",
            Spec = service.Spec.TaskTemplate,
            CreatedAt = new() { Seconds = task.Created },
            UpdatedAt = new() { Seconds = task.Since },
            DesiredState = task.State > TaskState.Running ? TaskState.Shutdown : TaskState.Running,
            Status = new() { State = task.State },
        }));

    private static ProjectStart Start(params ServiceStart[] services) => new(services, new([.. services.Select(one => one.Wanted)]));
}
