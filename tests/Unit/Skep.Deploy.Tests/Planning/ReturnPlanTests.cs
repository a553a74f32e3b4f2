using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Projects;
using Skep.Planning.Specs;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>Plans that would give a service stale data, or a second writer.</summary>
public sealed class ReturnPlanTests : PlanFixture
{
    private const string Share = "/mnt/nfs/db";

    [Theory]
    [InlineData("data", Share)]
    [InlineData("data", "/srv/db")]
    [InlineData("data", "more")]
    [InlineData(Share, "data")]
    [InlineData("/srv/db", "data")]
    [InlineData("/srv/db", Share)]
    public void Neither_a_rollback_nor_the_former_file_returns_without_the_flag(string former, string current)
    {
        Deploy(On(former));
        Abandoned.Add(former);
        Deploy(On(current));
        Abandoned.Clear();

        Assert.EndsWith($"--abandon-volume {current}", Refusal(PlanRollback(1)), StringComparison.Ordinal);
        Assert.EndsWith($"--abandon-volume {current}", Refusal(Plan(On(former))), StringComparison.Ordinal);
        Remove("db");
        Assert.EndsWith($"--abandon-volume {current}", Refusal(Plan(On(former))), StringComparison.Ordinal);
        Abandoned.Add(current);
        Assert.Empty(Plan(On(former)).Refusals);
    }

    [Fact]
    public void The_record_outlives_the_releases_and_an_import_ends_it()
    {
        Deploy(On("data"));
        Abandoned.Add("data");
        var plan = Plan(On("/srv/my db"));
        Apply(plan);
        Records["data"] = Assert.Single(plan.Departures).ApplyTo(Records["data"], DateTimeOffset.UnixEpoch.AddDays(1))!;
        Releases.RemoveAt(0);
        Assert.EndsWith("--abandon-volume '/srv/my db'", Refusal(Plan(On("data"))), StringComparison.Ordinal);

        Records["data"] = Records["data"] with { Replaced = Records["data"].Generation + 1 };
        Assert.Empty(Plan(On("data")).Refusals);
    }

    [Fact]
    public void Storage_that_was_left_can_be_mounted_to_copy_from_it()
    {
        Deploy(On("data"));
        Abandoned.Add("data");
        Deploy(On(Share));
        Records["data"] = Records["data"] with { Left = new("/data", Share, 1) };
        Abandoned.Clear();

        var plan = Plan(On(Share), With(Wanted("copy", "data"), spec => spec.Mounts()[0].Target = "/old"));
        Assert.Empty(plan.Refusals);
        Assert.Empty(plan.Departures);
    }

    [Fact]
    public void A_rollback_needs_no_flag_if_no_task_has_served_on_the_new_storage()
    {
        Deploy(On("data"));
        Run(On(Share).Spec);
        Assert.EndsWith($"--abandon-volume {Share}", Refusal(PlanRollback(1)), StringComparison.Ordinal);
        Tasks[^1].Status.State = TaskState.Failed;
        Assert.Empty(PlanRollback(1).Refusals);
    }

    [Fact]
    public void A_second_instance_of_a_service_on_one_volume_is_refused_and_another_writer_is_noted()
    {
        var db = Wanted("db", "data");
        Deploy(db);
        Remove("db");
        void RunOther(string name) =>
            Run(With(db, spec => (spec.Name, spec.Labels![DockerLabels.Stack]) = (name, "store")).Spec);

        RunOther("store_indexer");
        Assert.False(Assert.Single(Plan(db).Findings).IsRefusal);
        Remove("store_indexer");
        RunOther("store_db");
        Assert.Contains("skep down -p store", Refusal(Plan(db)), StringComparison.Ordinal);

        Abandoned.Add("data");
        Deploy(db);
        Abandoned.Clear();
        Assert.Empty(Plan(WithVariable(db, "2")).Refusals);
    }

    [Fact]
    public void Down_keeps_a_volume_that_is_declared_shared()
    {
        Deploy(With(Wanted("db", "media") with { Data = [] },
            spec => spec.Mounts()[0].VolumeOptions!.Labels![MountStorage.Label] = "true"));
        Assert.Equal("it is shared storage", Assert.Single(ProjectVolume.Of("shop", Cluster, Releases)).KeptBecause);
    }

    private static WantedService On(string storage) => storage[0] != '/'
        ? With(Wanted("db", storage), spec => spec.Mounts()[0].Target = "/data")
        : With(Wanted("db") with { Data = storage == Share ? [] : [storage] }, spec =>
        {
            spec.TaskTemplate.ContainerSpec!.Mounts = [new() { Type = "bind", Source = storage, Target = "/data" }];
            if (storage == Share)
                spec.Labels![MountStorage.Label] = Share;
        });
}
