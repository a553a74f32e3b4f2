using Skep.Docker;
using Skep.Docker.Types;
using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>What a deployment changes in services.</summary>
public sealed class DeployPlanTests : PlanFixture
{
    private static readonly WantedService s_job = With(Wanted("migrate"), spec =>
        (spec.Mode, spec.TaskTemplate.RestartPolicy) = (new() { ReplicatedJob = new() }, new() { Condition = "none" }));

    [Fact]
    public void What_is_the_same_is_left_alone_and_what_is_gone_is_removed()
    {
        Deploy(Wanted("a"), Wanted("b"), Wanted("gone"));
        Assert.True(Plan(Wanted("a"), Wanted("b"), Wanted("gone")) is { IsEmpty: true, HasRecords: false });

        var plan = Plan(Wanted("a"), WithVariable(Wanted("b"), "secret"));
        Assert.Equal([false, true], plan.Services.Select(step => step.IsChange));
        Assert.Equal("environment.V: added", Assert.Single(plan.Services[1].Changes).ToString());
        Assert.Equal("gone", Assert.Single(plan.Removed).Spec.Name);
        Assert.Empty(Plan(Project(Wanted("a"), Wanted("b")) with { Inactive = ["gone"] }).Removed);
    }

    [Fact]
    public void Managers_that_skep_drained_are_used_for_what_no_worker_can_run_but_not_during_maintenance()
    {
        Assert.Equal(
            ["m1", "m2"], Plan(Placed(Wanted("proxy"), "node.role!=worker")).Managers.Select(manager => manager.Hostname));
        Assert.Empty(Plan(Wanted("web"), Placed(Wanted("api"), "node.hostname!=w1")).Managers);
        Nodes[2].Spec.Labels![SpareManagers.MaintenanceLabel] = "true";
        Assert.Equal("m2", Assert.Single(Plan(Placed(Wanted("proxy"), "node.role!=worker")).Managers).Hostname);
    }

    [Fact]
    public void Drift_is_restored_but_labels_of_skep_commands_and_autoscaled_replicas_stay()
    {
        Deploy(Wanted("web"));
        (Services[0].Spec.Mode.Replicated!.Replicas, Services[0].Spec.TaskTemplate.ContainerSpec!.Image) = (0, "app:9");
        Assert.Equal(["image: app:9 -> app:1", "replicas: 0 -> 1"],
            Plan(Wanted("web")).Services[0].Changes.Select(change => change.ToString()));

        (Services[0].Spec.Mode.Replicated!.Replicas, Services[0].Spec.Labels!["skep.scale.max"]) = (3, "4");
        var step = Plan(Wanted("web")).Services[0];
        Assert.Equal(["the label skep.scale.max", "replicas: 3 (autoscaled)"], step.Kept);
        Assert.Equal(("4", 3ul), (step.Spec.Labels!["skep.scale.max"], step.Spec.Replicas()));
    }

    [Fact]
    public void A_label_that_the_file_no_longer_sets_is_removed()
    {
        Deploy(With(Wanted("web"), spec => spec.Labels!["skep.scale.max"] = "4"));
        var step = Plan(Wanted("web")).Services[0];
        Assert.Equal(("labels.skep.scale.max: removed", false), (Assert.Single(step.Changes).ToString(), step.RestartsTasks));
    }

    [Fact]
    public void A_new_digest_is_deployed_and_an_unreachable_registry_keeps_the_recorded_one()
    {
        Images["app:1"] = new("sha256:aa");
        Deploy(Wanted("web"));
        Images["app:1"] = new("sha256:bb");
        Assert.Equal(
            "image: app:1@sha256:aa -> app:1@sha256:bb", Assert.Single(Plan(Wanted("web")).Services[0].Changes).ToString());

        Images["app:1"] = new(null, "timeout");
        var plan = Plan(WithVariable(Wanted("web"), "2"));
        Assert.Equal("app:1@sha256:aa", plan.Services[0].Spec.Image());
        Assert.Contains("the recorded digest is kept", Assert.Single(plan.Findings).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void GitOps_resolves_only_the_tags_of_changed_services_and_with_pull_policy_always()
    {
        WantedService Of(string name) => With(Wanted(name), spec => spec.TaskTemplate.ContainerSpec!.Image = $"{name}:1");
        Deploy(Of("same"), Of("changed"), Of("always"));
        var project = Project(Of("same"), WithVariable(Of("changed"), "2"), Of("always") with { AlwaysPulls = true });
        Assert.Equal(["changed:1", "always:1"], ImageDigests.ToResolve(project, Cluster, all: false));
        Assert.Equal(3, ImageDigests.ToResolve(project, Cluster, all: true).Count);
    }

    [Fact]
    public void GitOps_keeps_the_digest_of_an_unchanged_service_that_shares_its_tag_with_a_changed_one()
    {
        Images["app:1"] = new("sha256:aa");
        Deploy(Wanted("same"), Wanted("changed"));
        Images["app:1"] = new("sha256:bb");
        var plan = Planner.Plan(Project(Wanted("same"), WithVariable(Wanted("changed"), "2")), Cluster, new() { GitOpsCommit = "c2" });
        Assert.Equal(["app:1@sha256:bb", "app:1@sha256:aa"], plan.Services.OrderBy(step => step.Name).Select(step => step.Spec.Image()));
    }

    [Fact]
    public void Adopting_a_project_of_0_2_0_changes_no_spec_and_a_later_digest_is_deployed()
    {
        Run(Placed(Wanted("db", "data"), "node.id==n2").Spec, "n2");
        Run(With(s_job, spec => spec.TaskTemplate.RestartPolicy = new() { Condition = "on-failure", MaxAttempts = 3 }).Spec);
        Images["app:1"] = new("sha256:aa");
        var plan = Plan(Wanted("db", "data"), s_job);
        Assert.True(plan is { IsEmpty: true, Adopted: [{ Action: Release.Adopt }], Volumes: [{ NewRecord.Hostname: "w2" }] });

        Apply(plan);
        Assert.True(Plan(Wanted("db", "data"), s_job) is { IsEmpty: true, HasRecords: false });
        Images["app:1"] = new("sha256:bb");
        Assert.Equal("app:1@sha256:bb", Plan(Wanted("db", "data")).Services[0].Spec.Image());
    }

    [Fact]
    public void A_new_mode_replaces_the_service_and_a_renamed_one_frees_its_port_first()
    {
        static WantedService Published(string name) => With(
            Wanted(name), spec => spec.EndpointSpec = new() { Ports = [new() { PublishedPort = 8091, TargetPort = 80 }] });
        Deploy(Published("web"));
        Assert.True(
            Plan(With(
                Published("web"), spec => spec.Mode =
                new() { Global = new() })).Services is [{ Action: ServiceAction.Replace, RemovesFirst: [{ ID: "web" }] }]);
        Assert.True(Plan(Published("site")).Services is [{ Action: ServiceAction.Create, RemovesFirst: [{ ID: "web" }] }]);
        Assert.Equal("port 8091 is already published by web. Choose another port",
            Refusal(Plan(Published("web"), Published("second"))));
        Assert.Equal("a port must not exceed 65535",
            Refusal(Plan(With(Published("web"), spec => spec.EndpointSpec!.Ports![0].PublishedPort = 99999))));
    }

    [Fact]
    public void A_running_migration_is_waited_for_before_it_is_replaced_or_removed_but_a_server_is_not()
    {
        var web = Wanted("web") with { After = new Dictionary<string, Readiness> { ["migrate"] = Readiness.Completed } };
        var server = With(s_job, spec => spec.Name = "server") with { Key = "server" };
        Deploy(s_job, server, web);
        Assert.Empty(Plan(WithVariable(s_job, "2"), server, web).RunningMigrations);

        Tasks.ForEach(task => task.Status.State = TaskState.Running);
        Assert.Equal("migrate", Assert.Single(Plan(WithVariable(s_job, "2"), WithVariable(server, "2"), web).RunningMigrations).ID);
        Assert.Equal("migrate", Assert.Single(Plan(Wanted("web")).RunningMigrations).ID);
        Assert.Empty(Plan(s_job, server, WithVariable(web, "2")).RunningMigrations);
    }

    [Fact]
    public void A_project_cannot_take_the_name_of_an_addon() => Assert.StartsWith(
        "skep-edge is one of Skep's own stacks",
        Refusal(Plan(Project(Wanted("web")) with { Name = "skep-edge" })),
        StringComparison.Ordinal);

    [Fact]
    public void A_rollback_restores_a_removed_service_and_runs_no_migration()
    {
        Deploy(s_job, Wanted("web"), Wanted("worker"));
        Deploy(WithVariable(s_job, "2"), WithVariable(Wanted("web"), "2"), Wanted("new"));
        var plan = PlanRollback(1);
        Assert.Equal([ServiceAction.None, ServiceAction.Update, ServiceAction.Create], plan.Services.Select(step => step.Action));
        Assert.Equal("new", Assert.Single(plan.Removed).ID);

        Apply(plan);
        Assert.True(Plan(s_job, Wanted("web"), Wanted("worker")).IsEmpty);
    }

    [Fact]
    public void A_failed_job_runs_again_and_a_running_one_stops_before_its_successor_starts()
    {
        Deploy(s_job);
        Tasks[0].Status.State = TaskState.Failed;
        Assert.Equal(ServiceAction.Retry, Plan(s_job).Services[0].Action);
        Tasks.Add(ServiceSpecs.Copy(Tasks[0]));
        Tasks[1].Status = new() { State = TaskState.Complete, Message = Docker.JobPlaceholder.Message };
        Assert.Equal(ServiceAction.Retry, Plan(s_job).Services[0].Action);
        Tasks[0].Status.State = TaskState.Running;
        Assert.Equal(ServiceAction.Replace, Plan(WithVariable(s_job, "2")).Services[0].Action);
    }

    [Fact]
    public void A_changed_network_and_one_of_docker_compose_are_refused()
    {
        var project = Project(Wanted("web")) with { Networks = [new() { Name = "shop_default", Internal = true }] };
        Networks.Add(new() { Id = "1", Name = "shop_default", Scope = "swarm" });
        Assert.Contains("another value for 'internal'", Refusal(Plan(project)), StringComparison.Ordinal);
        Networks[0].Scope = "local";
        Assert.Contains("docker compose down", Refusal(Plan(project)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("high", 0, true, "specify a whole number from -1000 to 1000")]
    [InlineData("5", 0, false, "it has no effect")]
    [InlineData("5", 1, false, "if no node has room, its tasks evict those with a priority below 5")]
    public void A_plan_checks_a_priority_and_says_what_it_does(string priority, long memory, bool isRefusal, string text)
    {
        var service = With(Wanted("web"), spec =>
        {
            spec.Labels!["skep.priority"] = priority;
            spec.TaskTemplate.Resources = memory == 0 ? null : new() { Reservations = new() { MemoryBytes = memory } };
        });
        var finding = Assert.Single(Planner.Plan(Project(service), Cluster with { HasSkepManagers = true }, new()).Findings);
        Assert.Equal(("services.web.x-priority", isRefusal), (finding.Place, finding.IsRefusal));
        Assert.StartsWith(text, finding.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-1", "insufficient resources on 2 nodes", false)]
    [InlineData("0", "insufficient resources on 2 nodes", true)]
    [InlineData("-1", "scheduling constraints not satisfied on 2 nodes", true)]
    public void An_unchanged_service_with_a_negative_priority_may_lack_room(string priority, string reason, bool isAwaited)
    {
        var project = Project(With(Wanted("batch"), spec => spec.Labels!["skep.priority"] = priority));
        Apply(Planner.Plan(project, Cluster with { HasSkepManagers = true }, new()));
        (Tasks[0].NodeID, Tasks[0].Status) = ("", new() { State = TaskState.Pending, Err = $"no suitable node ({reason})" });

        var plan = Planner.Plan(project, Cluster with { HasSkepManagers = true }, new());
        Assert.Equal(isAwaited, plan.Services[0].IsUnfinished);
        Assert.Equal(!isAwaited, PlanText.Lines(plan).Any(line => line.Contains("runs 0 of 1 tasks", StringComparison.Ordinal)));
    }

    [Fact]
    public void Keys_that_stock_managers_ignore_are_refused_unless_they_are_deployed()
    {
        var scaled = With(Wanted("web"), spec => spec.Labels!["skep.scale.max"] = "4");
        DeployPlan OnStock(WantedService service) =>
            Planner.Plan(Project(service), Cluster with { HasSkepManagers = false }, new());
        Assert.StartsWith("Docker's built-in managers ignore x-scale", Refusal(OnStock(scaled)), StringComparison.Ordinal);
        Deploy(scaled);
        Assert.False(Assert.Single(OnStock(WithVariable(scaled, "2")).Findings).IsRefusal);
    }

    [Fact]
    public void A_setting_that_an_old_manager_drops_is_noted_and_is_no_change()
    {
        Run(Wanted("web").Spec);
        var wanted = With(Wanted("web"), spec => spec.TaskTemplate.ContainerSpec!.Privileges = new() { NoNewPrivileges = true });
        var plan = Planner.Plan(Project(wanted), Cluster with { ApiVersion = new(1, 41) }, new());
        Assert.True(plan is { IsEmpty: true, Findings: [{ Place: "services.web.security_opt", IsRefusal: false }] });
        Assert.False(Plan(wanted).IsEmpty);
    }

    [Fact]
    public void Under_a_tight_quota_services_shrink_and_go_before_others_grow()
    {
        static WantedService Scaled(string name, ulong replicas) =>
            With(Wanted(name), spec => spec.Mode.Replicated!.Replicas = replicas);
        Deploy(Scaled("a", 1), Scaled("b", 2), Wanted("old"));
        var admission = new AdmissionResult { NeedsRoom = true, Shrinking = ["b"] };
        var plan = Planner.Plan(Project(Scaled("a", 3), Scaled("b", 1)), Cluster with { Admission = admission }, new());
        Assert.True(plan.Services is [{ Name: "b", RemovesFirst: [{ ID: "old" }] }, { Name: "a", RemovesFirst: [] }]);
    }
}
