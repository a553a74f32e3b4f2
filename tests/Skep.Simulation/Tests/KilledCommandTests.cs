using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.Simulation.Deployments.Interruptions;
using Skep.Simulation.Deployments.Users;
using Skep.Simulation.Engine;
using Skep.View.Health;
using Xunit;
using static Skep.Simulation.Deployments.Interruptions.KillCases;
using static Skep.Simulation.Tests.LostWriteTests;

namespace Skep.Simulation.Tests;

/// <summary>What the leader does about a deployment whose command was killed. Each rule has a mutant that its check must catch.</summary>
public sealed class KilledCommandTests
{
    private static readonly Scenario s_update = Scenario.All["update"];

    public static TheoryData<string> Cases => [.. All.Keys];

    public static TheoryData<string> Doubts => [.. All.Where(one => one.Value.Doubt != RecoveryDoubt.None).Select(one => one.Key)];

    [Fact]
    public void A_deployers_update_is_rolled_back_after_any_write() => AssertNone(All["deployer's update"].Run());

    [Theory]
    [Trait("Category", "slow")]
    [MemberData(nameof(Cases))]
    public void A_killed_command_is_undone_or_reported(string name) => AssertNone(All[name].Run());

    [Theory]
    [Trait("Category", "slow")]
    [MemberData(nameof(Doubts))]
    public void A_leader_that_overlooks_a_doubt_is_caught(string name) =>
        Assert.Equal(Promise.InDoubt, All[name].Run(All[name].Mutant!)?.Invariant);

    [Fact]
    public void A_leader_that_does_nothing_is_caught() =>
        Assert.Equal(Promise.RolledBack, All["update"].Run(Do(world => world.Leader.IsEnabled = false))?.Invariant);

    [Fact]
    public void A_leader_that_only_says_that_it_has_rolled_back_is_caught() => Assert.Equal(Promise.WholeOrNamed, All["update"].Run(
        Do(world => world.Leader.Interceptor = async (request, next) =>
        {
            var response = await next(request);
            return response with { Body = response.Body.Replace(DockerLabels.Deployed, "skep.version", StringComparison.Ordinal) };
        }))?.Invariant);

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, Promise.OwnChanges)]
    public void A_service_that_a_colleague_has_changed_stays(bool isMutant, string? broken) => AssertBreaks(broken, async world =>
    {
        await KillAsync(world, s_update, specs => specs.Contains("web2", StringComparison.Ordinal));
        await world.UpdateAsync("/services/app_web", spec => spec["TaskTemplate"]!["ContainerSpec"]!["Env"] = new JsonArray("SETTING=fix"));
        await world.Api.SendAsync(new("DELETE", "/services/app_worker"));
        world.Leader.Interceptor = async (request, next) => await next(request) is var response && isMutant
            ? response with { Body = response.Body.Replace("SETTING=fix", "SETTING=0", StringComparison.Ordinal) }
            : response;
        await world.WaitAsync(seconds: 120);

        var specs = world.Specs;
        world.Require(specs.Contains("env=fix", StringComparison.Ordinal) && !specs.Contains("app_worker", StringComparison.Ordinal),
            Promise.OwnChanges, specs);
        world.Require(!specs.Contains("env=2", StringComparison.Ordinal), Promise.RolledBack, specs);
        world.Require(IsReported(world) && world.Leader.Notes.Single().Why.Contains("It left app_web", StringComparison.Ordinal),
            Promise.WholeOrNamed, $"{world.Leader.Notes.Single()}");
    });

    [Fact]
    public void A_former_service_does_not_return_beside_a_changed_one_with_its_volume() => AssertBreaks(null, async world =>
    {
        await KillAsync(world, Scenario.All["renamed database"], specs => specs.Contains("app_store", StringComparison.Ordinal));
        await world.UpdateAsync("/services/app_store", spec => spec["Labels"]!["checked"] = "yes");
        var left = world.Specs;
        await world.WaitAsync(seconds: 120);
        world.Require(world.Specs == left && IsReported(world), Promise.InDoubt, world.Specs);
    });

    [Fact]
    public void A_removed_stack_stays_removed() => AssertBreaks(null, async world =>
    {
        await KillAsync(world, Scenario.All["renamed database"], specs => !specs.Contains("app_db", StringComparison.Ordinal));
        await new PlainDocker(world.Cluster, world.Api).RemoveStackAsync();
        await world.WaitAsync(seconds: 120);
        world.Require(world.Specs.Length == 0 && !IsReported(world), Promise.OwnChanges, world.Specs);
    });

    [Fact]
    public void A_project_that_has_lost_its_only_service_is_reported_until_it_is_removed() => AssertBreaks(null, async world =>
    {
        await KillAsync(world, Scenario.All["replaced only service"], specs => specs.Length == 0);
        world.Leader.IsRevoked = true;
        await world.WaitAsync(seconds: 120);
        world.Require(IsReported(world), Promise.WholeOrNamed, "no problem is reported");
        await world.RunAsync(Scenario.RemoveAsync);
        world.Require(!IsReported(world), Promise.WholeOrNamed, "the problem stays after skep down");
    });

    [Fact]
    public void A_release_that_a_deployer_has_replaced_is_not_undone_as_an_admin() => AssertBreaks(null, async world =>
    {
        await KillAsync(world, s_update, specs => specs.Contains("web2", StringComparison.Ordinal));
        var forged = JsonNode.Parse((await world.Api.SendAsync(new("GET", "/configs/app.release-2"))).Body)!["Spec"]!;
        forged["Data"] = Convert.ToBase64String([.. Convert.FromBase64String((string)forged["Data"]!), 0]);
        var deployer = Docker.Access.Permit.Parse("deployer:app");
        Assert.True((await world.Api.SendAsync(new("DELETE", "/configs/app.release-2") { Permit = deployer })).IsSuccess);
        Assert.True((await world.Api.SendAsync(new("POST", "/configs/create", forged.ToJsonString()) { Permit = deployer })).IsSuccess);
        await world.WaitAsync(seconds: 120);
        world.Require(world.Leader.Attempts.Count == 0 && IsReported(world), Promise.InDoubt, "the leader has made an attempt");
    });

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, Promise.Once)]
    public void An_attempt_that_is_killed_too_is_not_repeated(bool isMutant, string? broken) => AssertBreaks(broken, async world =>
    {
        await KillAsync(world, s_update, specs => specs.Contains("web2", StringComparison.Ordinal));
        var lease = JsonNode.Parse((await world.Api.SendAsync(new("GET", "/configs/app.project.lease"))).Body)!["Spec"]!;
        world.Leader.KilledAfter = 3;
        await world.WaitAsync(seconds: 120);
        if (isMutant)
            await world.UpdateAsync("/configs/app.project.lease", spec => spec["Labels"] = lease["Labels"]!.DeepClone());
        await ChangeLeaderAsync(world, seconds: 1, isNewTerm: true);
        await world.WaitAsync(seconds: 300);
        world.Require(world.Leader.Attempts.Count == 1, Promise.Once, $"{world.Leader.Attempts.Count} attempts");
        world.Require(IsReported(world) && world.Leader.Notes is [{ What: RecoveryNote.NotRolledBack }], Promise.WholeOrNamed, "no report");
    });

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, Promise.WithQuorum)]
    public void A_command_gets_its_full_time_after_an_outage(bool isMutant, string? broken) => AssertBreaks(broken, async world =>
    {
        await KillAsync(world, s_update, specs => specs.Contains("web2", StringComparison.Ordinal));
        await world.WaitAsync(seconds: 50);
        await ChangeLeaderAsync(world, seconds: 300, isNewTerm: !isMutant);
        await world.WaitAsync(seconds: 60);
        world.Require(world.Leader.Attempts.Count == 0, Promise.WithQuorum, "the leader has not waited");
        await world.WaitAsync(seconds: 60);
        world.Require(world.Leader.Notes is [{ What: RecoveryNote.RolledBack }], Promise.RolledBack, "the new leader has done nothing");
    });

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, Promise.Fenced)]
    public void A_laptop_that_wakes_up_changes_nothing(bool isMutant, string? broken)
    {
        var (isAsleep, violation) = (true, default(Violation));
        for (var write = 1; isAsleep && violation is null; write++)
        {
            violation = ProjectWorld.Run(async world =>
            {
                await s_update.PrepareAsync(world);
                world.Interceptor = (request, next) => next(isMutant ? request with { Leases = "" } : request);
                var laptop = world.NewProcess(stoppedAfter: write);
                await laptop.RunAsync(s_update.Command);
                if (!(isAsleep = laptop.IsStopped))
                    return;
                await world.WaitAsync(seconds: 600);
                var (isTaken, result) = (world.Leader.Notes.Count > 0, world.Result);
                await laptop.WakeAsync();
                world.Require(isTaken ? laptop.Error is not null && world.Result == result : laptop.Error is null, Promise.Fenced,
                    $"after write {write}, it ends with '{laptop.Error?.Message}' and has changed\n{result}\nto\n{world.Result}");
            });
        }
        Assert.True(broken == violation?.Invariant, violation?.Message);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    [InlineData(72)]
    [InlineData(120)]
    public void Repeating_a_deployment_completes_it(int seconds) => AssertBreaks(null, async world =>
    {
        await KillAsync(world, s_update, specs => specs.Contains("env=2", StringComparison.Ordinal));
        await world.WaitAsync(seconds);
        await world.RunAsync(s_update.Command);
        await world.WaitAsync(seconds: 120);
        var specs = new Deployments.Checks.Snapshot(world.Cluster);
        Assert.All(specs.NamesWith(Scenario.Second), name => Assert.Null(specs.SpecDifference(name, Scenario.Second.Find(name), false)));
        Assert.False(IsReported(world));
    });

    [Fact]
    public void The_report_says_that_the_leader_will_act() => AssertBreaks(null, async world =>
    {
        await KillAsync(world, s_update, specs => specs.Contains("env=2", StringComparison.Ordinal));
        await world.WaitAsync(seconds: 40);
        Assert.Contains("The leader will roll it back",
            Assert.Single(world.Leader.ProblemsOf(ComposeFile.Stack)).Text, StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deployment_of_other_services_does_not_hide_an_interrupted_change(bool rollsBack) => AssertBreaks(null, async world =>
    {
        await KillAsync(world, s_update, specs => specs.Contains("env=2", StringComparison.Ordinal));
        var worker = Planning.Releases.PartialRelease.Select(Scenario.First.Deployment, ["worker"]);
        for (var round = 0; round < 2; round++)
        {
            await world.RunAsync(context => new Stacks.Engine.DeployEngine(context).DeployAsync(worker, new(), default));
            await world.WaitAsync(seconds: 120);
            Assert.Equal("Release 3 of app did not include app_db, which an interrupted release has changed.",
                Assert.Single(world.Leader.ProblemsOf(ComposeFile.Stack)).Text);
        }
        await world.RunAsync(rollsBack
            ? context => new Stacks.Engine.DeployEngine(context).RollBackAsync(ComposeFile.Stack, 3, new(), default)
            : ProjectWorld.Deploy(Scenario.First));
        Assert.Empty(world.Leader.ProblemsOf(ComposeFile.Stack));
    });

    [Fact]
    public void A_declined_plan_writes_nothing_and_leaves_the_work_to_the_leader() => AssertBreaks(null, async world =>
    {
        await KillAsync(world, s_update, specs => specs.Contains("env=2", StringComparison.Ordinal));
        var colleague = world.NewProcess();
        await colleague.RunAsync(
            ProjectWorld.Deploy(Scenario.Second, new() { Approve = (_, _) => throw new Client.CommandException("no") }));
        Assert.Equal("no", colleague.Error?.Message);
        Assert.Empty(colleague.Writes);
        await world.WaitAsync(seconds: 100);
        Assert.Equal(RecoveryNote.RolledBack, Assert.Single(world.Leader.Notes).What);
    });

    private static void AssertBreaks(string? promise, Func<ProjectWorld, Task> script)
    {
        var violation = ProjectWorld.Run(script);
        Assert.True(promise == violation?.Invariant, $"{violation?.Invariant}: {violation?.Message}");
    }

    private static bool IsReported(ProjectWorld world) =>
        world.Leader.ProblemsOf(ComposeFile.Stack).Any(problem => problem.Cause == Cause.ReleaseInterrupted);

    /// <summary>Kills the command as soon as the project's specs meet a condition.</summary>
    private static async Task KillAsync(ProjectWorld world, Scenario scenario, Func<string, bool> isDue)
    {
        await scenario.PrepareAsync(world);
        var process = new CommandProcess(world.Cluster, world.Api, "ci") { StopsWhen = () => isDue(world.Specs) };
        await process.RunAsync(scenario.Command);
        Assert.True(process.IsStopped);
    }

    private static async Task ChangeLeaderAsync(ProjectWorld world, int seconds, bool isNewTerm)
    {
        await world.Cluster.Manager.StopLeadingAsync();
        await world.WaitAsync(seconds);
        if (isNewTerm)
            world.Leader.BeginTerm();
        world.Cluster.Manager.StartLeading();
    }
}
