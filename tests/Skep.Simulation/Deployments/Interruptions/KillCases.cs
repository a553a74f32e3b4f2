using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Leader;
using Skep.Leader.Recovery;
using Skep.Leader.Volumes;
using Skep.Simulation.Deployments.Users;
using Skep.Stacks.Engine;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Simulation.Deployments.Interruptions;

/// <summary>The commands that the leader must undo, and one case with a mutant for each of its doubts.</summary>
internal static class KillCases
{
    private const string Commit = "0123abcd";

    private static readonly Permit s_deployer = Permit.Parse($"deployer:{ComposeFile.Stack}");
    private static readonly KillCase s_update = new(Scenario.All["update"]);

    public static IReadOnlyDictionary<string, KillCase> All { get; } = new Dictionary<string, KillCase>
    {
        ["update"] = s_update,
        ["deployer's update"] = s_update with { Before = Do(world => world.User = s_deployer) },
        ["update after scaling by hand"] = s_update with
        {
            Before = world => world.UpdateAsync("/services/app_web", spec => spec["Mode"]!["Replicated"]!["Replicas"] = 3),
        },
        ["renamed database"] = new(Scenario.All["renamed database"]),
        ["replaced only service"] = new(Scenario.All["replaced only service"]),
        ["failure"] = new(Scenario.All["failure"]),
        ["rollback"] = new(Scenario.All["rollback"]),
        ["first deployment"] = new(Scenario.All["first deployment"])
        {
            Doubt = RecoveryDoubt.FirstDeployment,
            Mutant = Instead(Scenario.RemoveAsync),
        },
        ["takeover"] = new(new(ProjectWorld.Deploy(Scenario.First, new() { IsTakeover = true })))
        {
            Doubt = RecoveryDoubt.Takeover,
            Mutant = Instead(Scenario.RemoveAsync),
        },
        ["migration"] = new(Scenario.All["migration"])
        {
            Doubt = RecoveryDoubt.Migration,
            IsInDoubt = world => world.Cluster.Containers.Exists(container => container.Service == Scenario.Migration.Name),
            Mutant = Hide("/services", service => (string?)service["Spec"]!["Name"] == Scenario.Migration.Name),
        },
        ["new image on a volume"] = new(Scenario.All["new image on a volume"])
        {
            Doubt = RecoveryDoubt.NewImage,
            IsInDoubt = world => world.Cluster.Containers.Exists(container => container.Shape?.Tag == "server:db2"),
            Mutant = Hide("/tasks", task => task["Spec"]!.ToJsonString().Contains("server:db2", StringComparison.Ordinal)),
        },
        ["abandoned volume"] = new(new(
            ProjectWorld.Deploy(
                Scenario.First.Replace(Scenario.Db, Scenario.Db with { Constraints = "node.hostname==h3" }),
                new() { AbandonedVolumes = new HashSet<string> { "app_data" } }),
            Scenario.First.Replace(Scenario.Db, Scenario.Db with { Constraints = "node.hostname==h2" })))
        {
            Doubt = RecoveryDoubt.ReplacedData,
            Mutant = Instead(context => new DeployEngine(context).RollBackAsync(
                ComposeFile.Stack, 1, new() { AbandonedVolumes = new HashSet<string> { "app_data" } }, default)),
        },
        ["data restored since"] = s_update with
        {
            Meanwhile = world => world.UpdateAsync("/configs/app_data.volume",
                spec => spec["Labels"]!["io.skep.volume.replaced"] = $"{world.Cluster.Clock.Wall.ToUnixTimeSeconds() + 1}"),
            Doubt = RecoveryDoubt.ReplacedData,
            IsInDoubt = world => world.Specs.Contains("env=2", StringComparison.Ordinal),
            Mutant = Hide("/configs", config => (string?)config["Spec"]!["Name"] == "app_data.volume"),
        },
        ["second kill in a row"] = s_update with
        {
            Before = world => new CommandProcess(world.Cluster, world.Api, "the first job")
            {
                StopsWhen = () => world.Specs.Contains("env=2", StringComparison.Ordinal),
            }.RunAsync(s_update.Scenario.Command),
            Doubt = RecoveryDoubt.EarlierRelease,
            Mutant = Instead(context => new DeployEngine(context).RollBackAsync(ComposeFile.Stack, 1, new(), default)),
        },
        ["forged stamp"] = s_update with
        {
            Before = Do(world => world.User = s_deployer),
            Meanwhile = world => RestampAsync(world,
                lease => lease.Spec.Annotations.Labels[LeaseLabels.Stamp].Replace($"{s_deployer}", "admin", StringComparison.Ordinal)),
            Doubt = RecoveryDoubt.NoStamp,
            Mutant = SignAsync,
        },
        ["revoked credential"] = s_update with
        {
            Meanwhile = Do(world => world.Leader.IsRevoked = true),
            Doubt = RecoveryDoubt.Revoked,
            Mutant = Do(world => world.Leader.IsRevoked = false),
        },
        ["setting that only admins may restore"] = s_update with
        {
            Before = world =>
            {
                world.User = s_deployer;
                return world.UpdateAsync("/services/app_web",
                    spec => spec["TaskTemplate"]!["ContainerSpec"]!["CapabilityAdd"] = new JsonArray("CAP_SYS_ADMIN"));
            },
            Doubt = RecoveryDoubt.NotAllowed,
            IsInDoubt = world => world.Specs.Contains("web2", StringComparison.Ordinal),
            Mutant = Do(world => world.Leader.Interceptor = (request, next) => next(request with { Permit = Permit.All })),
        },
        ["command of 0.4.0"] = s_update with
        {
            Before = Do(world => world.Interceptor = (request, next) => next(request with
            {
                Leases = "",
                Body = request.Body.Replace(LeaseLabels.Recover, "io.skep.other", StringComparison.Ordinal),
            })),
            Doubt = RecoveryDoubt.OldRecord,
            Mutant = world => world.UpdateAsync("/configs/app.project.lease", spec => spec["Labels"]![LeaseLabels.Recover] = "true"),
        },
        ["cluster restore"] = s_update with
        {
            Meanwhile = world => world.Cluster.RestoreStateAsync(world.Cluster.SaveState(), store =>
            {
                RestoredRecords.Unconfirm(store, world.Cluster.Clock.Wall, world.Cluster.NewId);
                world.Leader.BeginTerm();
            }),
            Doubt = RecoveryDoubt.ClusterRestored,
            Mutant = SignAsync,
        },
        ["paused automation"] = s_update with
        {
            Meanwhile = world => PauseAsync(world, "true"),
            Doubt = RecoveryDoubt.Paused,
            Mutant = world => PauseAsync(world, "false"),
        },
        ["commit that GitOps will retry"] = new(
            new(ProjectWorld.Deploy(Scenario.Second, new() { IsGitOps = true, Commit = Commit }), Scenario.First))
        {
            Before = world => world.Api.SendAsync(new("POST", "/secrets/create", $$"""
                {
                  "Name": "{{FollowedRepository.Prefix}}app", "Data": "e30=",
                  "Labels": { "skep.follow": "git@example.com:app", "skep.follow.commit": "{{Commit}}", "skep.follow.state": "deploying" }
                }
                """)),
            Doubt = RecoveryDoubt.GitOps,
            Mutant = world => world.Api.SendAsync(new("DELETE", $"/secrets/{FollowedRepository.Prefix}app")),
        },
    };

    public static Func<ProjectWorld, Task> Do(Action<ProjectWorld> action) => world =>
    {
        action(world);
        return Task.CompletedTask;
    };

    /// <summary>The leader does not see some items of a list.</summary>
    private static Func<ProjectWorld, Task> Hide(string path, Func<JsonNode, bool> isHidden) =>
        Do(world => world.Leader.Interceptor = async (request, next) =>
        {
            var response = await next(request);
            if (request.Path != path || !response.IsSuccess)
                return response;
            var items = JsonNode.Parse(response.Body)!.AsArray();
            items.RemoveAll(item => isHidden(item!));
            return response with { Body = items.ToJsonString() };
        });

    /// <summary>The leader runs this command when it is in doubt.</summary>
    private static Func<ProjectWorld, Task> Instead(Func<DeployContext, Task> command) =>
        Do(world => world.Leader.Around = async (context, attempt) =>
        {
            var outcome = await attempt();
            await command(context);
            return outcome;
        });

    private static Task PauseAsync(ProjectWorld world, string value) =>
        world.UpdateAsync("/swarm", spec => spec["Labels"] = new JsonObject { [AutomationLabels.Paused] = value });

    private static Task SignAsync(ProjectWorld world) =>
        RestampAsync(world, lease => new LeaseStamp(Permit.All, "host").ToLabel(world.Cluster.State, lease.Spec.Annotations, lease.Id));

    /// <summary>Writes the project's lease as a manager of 0.4.0 would, which stamps nothing.</summary>
    private static async Task RestampAsync(ProjectWorld world, Func<Config, string> stamp)
    {
        if (world.ProjectLease() is not { } lease)
            return;
        var spec = lease.Spec.Clone();
        spec.Annotations.Labels[LeaseLabels.Stamp] = stamp(lease);
        await world.Cluster.Manager.SubmitAsync(
            new ControlCall(new UpdateConfigRequest { ConfigId = lease.Id, ConfigVersion = lease.Meta.Version, Spec = spec }));
    }
}
