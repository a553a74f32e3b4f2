using System.Globalization;
using Skep.EndToEnd.Volumes;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Deployments that meet a lost or a full node.</summary>
[Long(Part.Failover)]
public sealed class RolloutTests
{
    private const string Box = "image: box:1, stop_signal: SIGKILL";

    [Fact]
    public async Task A_job_whose_node_is_lost_fails_the_deployment_and_runs_again_only_in_the_next_one()
    {
        static string Project(string command) => $$"""
            services:
              migrate: { {{Box}}, command: "{{command}}", deploy: { placement: { constraints: [node.hostname==h4] } } }
              web:
                <<: { {{Box}}, command: sleep 1d, deploy: { placement: { constraints: [node.hostname==h1] } } }
                depends_on: { migrate: { condition: service_completed_successfully } }
            """;
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("shop", Project("true"));
        var deployment = cluster.TryDeployAsync("shop", Project("sleep 1d"));
        await Eventually.SeeAsync("the job to run", 90, () => StatesAsync(cluster, "shop_migrate"), states => states.Contains("Running"));
        await cluster.Hosts.Unplug("h4");

        var failed = await deployment;
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("shop_migrate did not complete: its node h4 is down", failed.Err, StringComparison.Ordinal);
        Assert.Contains("may have run partly", failed.Err, StringComparison.Ordinal);

        await cluster.Hosts.Plug("h4");
        await Eventually.SeeAsync("the job to end", 120, () => StatesAsync(cluster, "shop_migrate"), states => !states.Contains("Running"));
        await cluster.DeployAsync("shop", Project("echo done"));
        Assert.Single((await cluster.DockerAsync("service logs --raw shop_migrate")).Split('\n'), "done");
    }

    [Theory]
    [InlineData("start-first")]
    [InlineData("stop-first")]
    public async Task An_update_finishes_while_an_evicted_task_waits_for_room(string order)
    {
        Assert.SkipWhen(VolumeCluster.IsStock, "only Skep managers evict tasks");
        // Each node has room for one task.
        var cpus = (Environment.ProcessorCount * 0.6).ToString("F1", CultureInfo.InvariantCulture);
        var room = $"resources: {{ reservations: {{ cpus: '{cpus}' }} }}";
        string Web(int days) => $$"""
            services:
              web:
                <<: { {{Box}}, command: sleep {{days}}d, x-priority: -1 }
                deploy: { replicas: 4, {{room}}, update_config: { order: {{order}}, monitor: 1s } }
            """;
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("shop", Web(1));
        await cluster.DeployAsync("other", $"services: {{ api: {{ {Box}, command: sleep 1d, deploy: {{ {room} }} }} }}");

        var update = (await cluster.TryDeployAsync("shop", Web(2))).OrFail();
        Assert.Contains("runs 3 of 4 tasks", update.Out + update.Err, StringComparison.Ordinal);
        var commands = await Task.WhenAll(Enumerable.Range(1, 4).Select(number => VolumeCluster.DockerOnAsync(
            cluster.Hosts.EngineSocket($"h{number}"), "ps --filter name=shop_web --format {{.Command}}")));
        Assert.Equal(Enumerable.Repeat("\"sleep 2d\"", 3), commands.Where(command => command.Length > 0));
    }

    [Fact]
    public async Task A_deployment_waits_for_an_unchanged_service_that_loses_its_node()
    {
        static string Project(int version) => $$"""
            services:
              cache: { {{Box}}, command: sleep 1d, deploy: { placement: { constraints: [node.hostname!=h1] } } }
              web:
                <<: { {{Box}}, command: sleep 1d, environment: { VERSION: "{{version}}" } }
                healthcheck: { test: test $$VERSION = 1 -o -e /ready, interval: 1s, start_period: 5m }
                deploy: { placement: { constraints: [node.hostname==h1] }, update_config: { order: stop-first } }
            """;
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("shop", Project(1));
        var (lost, _) = await cluster.ContainerAsync("shop_cache");
        var deployment = cluster.TryDeployAsync("shop", Project(2));
        await Eventually.SeeAsync("the new task", 90, () => StatesAsync(cluster, "shop_web"), states => states.Contains("Starting"));
        await cluster.Hosts.Unplug(lost);
        await cluster.WaitForDownAsync(lost);
        await cluster.ExecAsync("shop_web", "touch /ready");

        var result = (await deployment).OrFail();
        Assert.Contains($"shop_cache has lost its task on {lost}, which is down", result.Out + result.Err, StringComparison.Ordinal);
        Assert.Equal(["Running"], await StatesAsync(cluster, "shop_cache", "--filter desired-state=running"));
    }

    private static async Task<string[]> StatesAsync(VolumeCluster cluster, string service, string filter = "") =>
        [.. (await cluster.DockerAsync($"service ps {service} {filter} --format {{{{.CurrentState}}}}")).Split('\n')
            .Select(state => state.Split(' ')[0])];
}
