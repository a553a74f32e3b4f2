using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>How releases are stored, chosen for a rollback, and expired.</summary>
public sealed class ReleaseTests : PlanFixture
{
    [Fact]
    public void A_release_is_read_back_from_its_config_with_configs_but_without_secrets()
    {
        var content = Project(Wanted("db", "data"),
            Wanted("web") with { After = new Dictionary<string, Readiness> { ["db"] = Readiness.Healthy } }) with
        {
            Configs = [new("site.1", "text"u8.ToArray(), Labels.Of("shop"))],
            Secrets = [new("key.1", "password"u8.ToArray(), Labels.Of("shop"))],
        };
        var release =
            new Release(
                "shop", 7)
            { Outcome = Release.Failed, Previous = 5, User = "a@b", Commit = "abc", Time = DateTimeOffset.UnixEpoch.AddDays(1) };
        var read = Release.Parse(new() { Labels = release.ToLabels(), Data = ReleaseContent.Write(content) })!;
        Assert.Equal(release,
            read with { Content = null, RunningJobs = release.RunningJobs, Removed = release.Removed, Left = release.Left });
        Assert.True(ReleaseContent.AreEqual(read.Content, content));
        Assert.Equal("text"u8.ToArray(), read.Content!.Configs[0].Content);
        Assert.Empty(read.Content.Secrets[0].Content);
        Assert.DoesNotContain(DockerLabels.Stack, release.ToLabels().Keys);
        Assert.Null(Release.Parse(new() { Labels = release.ToLabels(), Data = [1, 2, 3] })!.Content);
    }

    [Fact]
    public void A_journal_that_does_not_fit_loses_its_changes_and_keeps_the_release()
    {
        var (content, large) = (Project(Wanted("web")), Wanted("web").Spec);
        var noise = new byte[ReleaseContent.MaxBytes];
        new Random(1).NextBytes(noise);
        large.Labels!["large"] = Convert.ToBase64String(noise);
        byte[] Write(Docker.Types.ServiceSpec former) => ReleaseContent.Write(content, new(7, RecoveryDoubt.None, [new(former, null)]));

        var small = ReleaseContent.ReadJournal(Write(Wanted("web").Spec))!;
        Assert.Equal((7, RecoveryDoubt.None, "web"), (small.Began, small.Doubt, Assert.Single(small.Changes).Name));
        Assert.Equal(RecoveryDoubt.TooLarge, ReleaseContent.ReadJournal(Write(large))!.Doubt);
        Assert.True(ReleaseContent.AreEqual(ReleaseContent.Read("shop", Write(large)), content));
        Assert.Null(ReleaseContent.ReadJournal(ReleaseContent.Write(content)));
    }

    [Fact]
    public void A_rollback_never_chooses_a_failed_release_and_a_second_one_goes_further_back()
    {
        Release Of(int number, string outcome, int previous, string action = Release.Deploy) =>
            new("shop", number) { Outcome = outcome, Previous = previous, Action = action, Content = Project() };
        var history = new ReleaseHistory([Of(1, Release.Succeeded, 0), Of(2, Release.Succeeded, 1), Of(3, Release.Succeeded, 2)]);
        Assert.Equal(2, history.RollbackTarget("shop", null).Number);
        Assert.Equal(1, history.With(Of(4, Release.Succeeded, 1, Release.Rollback)).RollbackTarget("shop", null).Number);
        Assert.Equal(3, new ReleaseHistory(history.All) { IsRemoved = true }.RollbackTarget("shop", null).Number);

        history = history.With(Of(4, Release.Failed, 3));
        Assert.Equal(3, history.RollbackTarget("shop", null).Number);
        Assert.StartsWith("release 4 of shop did not succeed",
            Assert.Throws<InvalidDataException>(() => history.RollbackTarget("shop", 4)).Message, StringComparison.Ordinal);
    }

    /// <param name="restored">What the rollbacks after three deployments have restored.</param>
    [Theory]
    [InlineData(1, 2, 1, 3)]
    [InlineData(2, 2, 3)]
    [InlineData(2, 2, 1, 2, 3)]
    [InlineData(1, 1, 2)]
    public void A_rollback_passes_over_a_release_that_was_undone(int expected, params int[] restored)
    {
        var history = new ReleaseHistory(((int[])[0, 0, 0, .. restored]).Select((source, index) => new Release("shop", index + 1)
        {
            Outcome = Release.Succeeded,
            Action = source > 0 ? Release.Rollback : Release.Deploy,
            Restored = source,
            Previous = source > 0 ? source - 1 : index,
            Content = Project(),
        }));
        Assert.Equal(expected, history.RollbackTarget("shop", null).Number);
    }

    [Fact]
    public void An_undo_says_that_a_job_was_left_and_whether_it_still_runs()
    {
        var job = With(Wanted("migrate"), spec => spec.Mode = new() { ReplicatedJob = new() });
        Deploy(job, Wanted("web"));
        var before = Cluster;
        Run(WithVariable(job, "2").Spec);
        Assert.Equal(
            "Rolled back to release 1. The job migrate is not rolled back, and what it has changed stays",
            UndoResult.Of("shop", before, Cluster).Text);

        Tasks[^1].Status.State = TaskState.Running;
        Run(WithVariable(Wanted("web"), "2").Spec);
        var result = UndoResult.Of("shop", before, Cluster);
        Assert.Contains("differ from release 1: web. The job migrate is still running", result.Text, StringComparison.Ordinal);
        Assert.Equal(["migrate", "web"], result.Differences);
    }

    [Fact]
    public void An_undone_takeover_does_not_differ_by_a_missing_volume_pin()
    {
        Run(Wanted("db", "data").Spec);
        var before = Cluster;
        Releases.AddRange(Plan(Wanted("db", "data")).Adopted);
        Assert.Equal("Rolled back to release 1", UndoResult.Of("shop", before, Cluster).Text);
    }

    [Fact]
    public void GitOps_does_not_bring_back_a_release_that_was_rolled_back_but_deploys_a_fix()
    {
        DeployPlan PlanCommit(string commit, string version) =>
            Planner.Plan(Project(WithVariable(Wanted("web"), version)), Cluster, new() { GitOpsCommit = commit });
        Deploy(WithVariable(Wanted("web"), "good"));
        Deploy(WithVariable(Wanted("web"), "bad"));
        Apply(PlanRollback(1));
        Releases[1] = Releases[1] with { Commit = "second" };
        Releases[2] = Releases[2] with { Action = Release.Rollback, Restored = 1 };

        Assert.Contains("release 2, which was rolled back", Refusal(PlanCommit("readme", "bad")), StringComparison.Ordinal);
        Assert.Empty(PlanCommit("second", "bad").Findings);
        Assert.Empty(PlanCommit("third", "fixed").Findings);
        Assert.Empty(Plan(WithVariable(Wanted("web"), "bad")).Findings);
    }

    [Fact]
    public void An_undo_restores_a_renamed_service_whose_node_was_lost_meanwhile()
    {
        Deploy(Wanted("db", "data"));
        var (before, rename) = (Cluster, Plan(Wanted("pg", "data")));
        Services.Clear();
        Nodes[0].Status.State = NodeState.Down;
        Assert.EndsWith("db (missing)", UndoResult.Of("shop", before, Cluster).Text, StringComparison.Ordinal);

        var step = Assert.Single(Planner.PlanUndo(rename, before, new HashSet<string> { "db" }, Cluster).Services);
        Assert.True(step is { Action: ServiceAction.Create, IsStranded: true });
        Assert.Null(VolumeHandover.BusySource(step, Services, Tasks, Cluster));
    }

    [Fact]
    public void A_release_names_the_secret_of_docker_stack_deploy_while_its_service_keeps_that()
    {
        static WantedService Web(string secret) => With(Wanted("web"), spec =>
            spec.TaskTemplate.ContainerSpec!.Secrets = [new() { SecretName = secret, File = new() { Name = "key" } }]);
        Run(Web("key").Spec);
        var cluster = Cluster with { Secrets = new HashSet<string> { "key" } };
        var project = Project(Web("key.1")) with { Secrets = [new("key.1", [1], Labels.Of("shop"), FormerName: "key")] };
        var takeover = Planner.Plan(project, cluster with { FormerFiles = new Dictionary<string, string> { ["key.1"] = "key" } }, new());
        Assert.True(takeover is { IsEmpty: true, Secrets: [] });
        Apply(takeover);

        Deploy(Web("key.2"));
        var rollback = Planner.Plan(Releases[1].Content!, Cluster with { Secrets = cluster.Secrets }, new() { Restores = Releases[1] });
        Assert.Empty(rollback.Findings);
        Assert.Equal(["key"], rollback.Services[0].Spec.SecretNames());
    }

    [Fact]
    public void Failed_releases_push_out_no_successful_one()
    {
        var history = new ReleaseHistory(Enumerable.Range(1, 30)
            .Select(number => new Release("shop", number) { Outcome = number <= 12 ? Release.Succeeded : Release.Failed }));
        Assert.Equal([1, 2, .. Enumerable.Range(13, 8)], history.Expired().Select(release => release.Number));
    }

    [Fact]
    public void A_rollback_is_refused_if_a_secret_of_the_release_is_gone()
    {
        Deploy(With(Wanted("web"), spec =>
            spec.TaskTemplate.ContainerSpec!.Secrets = [new() { SecretName = "key.1", File = new() { Name = "key" } }]));
        Deploy(Wanted("web"));
        Assert.StartsWith("its secret key.1 has been removed", Refusal(PlanRollback(1)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("shop_data", "shop_data.volume")]
    [InlineData("Shop_Data", "shop_data-")]
    [InlineData("a_very_long_name_of_a_volume_that_is_longer_than_any_name_of_a_config", "a_very_long_name")]
    public void The_name_of_a_record_is_a_valid_config_name(string volume, string beginning)
    {
        var name = RecordLabels.NameOf(volume, RecordLabels.Volume);
        Assert.StartsWith(beginning, name, StringComparison.Ordinal);
        Assert.Matches("^[a-z0-9][a-z0-9_.-]{0,62}[a-z]$", name);
    }

    [Fact]
    public void An_undo_after_skep_down_does_not_miss_the_removed_services()
    {
        Deploy(Wanted("web"));
        Services.Clear();
        Assert.Equal("No service of shop is left in the cluster", UndoResult.Of("shop", Cluster, Cluster).Text);
    }
}
