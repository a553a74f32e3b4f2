using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep deploy finds the project, its variables and its services as Compose does, with each version of it.</summary>
public sealed class ComposeReadingTests(SecondCluster second) : SecondClusterTest(second)
{
    private const string Quick = "image: \"box:1\", stop_signal: KILL, deploy: { update_config: { monitor: 1s } }";

    [Theory]
    [Long(Part.Compose)]
    [InlineData("2.26")]
    [InlineData(null)]
    [InlineData("5")]
    public async Task A_project_means_the_same_with(string? version)
    {
        using var ann = new Workstation(Cluster) { Compose = version };
        var hostFolder = $"{Cluster.Hosts.Folder}/media-{Guid.NewGuid():N}";
        ann.Write(".env", "COMPOSE_FILE=deploy/prod.yaml\nPASSWORD='pa$$\nword'\n");
        ann.Write("deploy/.env", "USER_NAME=ann\nPASSWORD=not this one\n");
        ann.Write("deploy/prod.yaml", $$"""
            name: shop
            include: [../../shared/jobs.yaml]
            services:
              web:
                <<: { {{Quick}} }
                command: [sh, -c, "cat /run/secrets/password /user; stat -Lc ' %a' /run/secrets/password; sleep 1d"]
                secrets: [{ source: password, mode: 0440 }]
                configs: [user]
                volumes: ["./data:/data", "{{hostFolder}}:/media"]
            secrets: { password: { environment: PASSWORD } }
            configs: { user: { environment: USER_NAME } }
            """);
        ann.Write("../shared/jobs.yaml", $$"""
            services:
              report: { image: "box:1", command: "true", x-schedule: "0 3 1 1 *" }
              debug: { {{Quick}}, command: sleep 1d, profiles: [debug] }
            """);
        await ann.RunAsync("skep deploy -y --profile debug");

        Assert.Equal(["pa$$", "wordann 440"], (await Cluster.Docker("service logs --raw shop_web")).Lines);
        Assert.Contains("\"skep.schedule\":\"0 3 1 1 *\"", await InspectAsync("shop_report", "Spec.Labels"), StringComparison.Ordinal);
        Assert.Contains("\"Source\":\"shop_data\"", await InspectAsync("shop_web", "Spec.TaskTemplate"), StringComparison.Ordinal);
        Assert.True(Directory.Exists(hostFolder));
        Assert.Contains("nothing to do", await ann.RunAsync("ln -s shop ../current; cd ../current; skep deploy -y"), StringComparison.Ordinal);
        using var bob = new Workstation(Cluster) { Compose = version is null ? "5" : null };
        Assert.Contains("nothing to do", await bob.RunAsync($"cd {ann.Folder}; skep deploy -y"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_Compose_it_says_how_to_install_it()
    {
        using var ann = new Workstation(Cluster);
        ann.Write("compose.yaml", "services: {}");
        var result = await ann.TryAsync("PATH=/nowhere skep deploy");
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("Docker Compose 2.20 or newer", result.Err, StringComparison.Ordinal);
        Assert.Contains("docker-compose-plugin", result.Err, StringComparison.Ordinal);
    }

    [Fact]
    [Long(Part.Compose)]
    public async Task Named_services_are_deployed_with_their_dependencies_and_a_rollback_knows_the_others()
    {
        using var ann = new Workstation(Cluster);
        ann.Write("compose.yaml", $$"""
            x-app: &app { {{Quick}}, command: sleep 1d, configs: [version] }
            services:
              db: { <<: *app, environment: ["V=${V}"] }
              web: { <<: *app, environment: ["V=${V}"], depends_on: [db] }
              worker: { <<: *app, environment: ["V=${V}"] }
              debug: { <<: *app, profiles: [debug] }
            configs: { version: { environment: V } }
            """);
        async Task<string> VersionsAsync() => string.Join(' ', (await Cluster.Docker(
            "service inspect shop_db shop_web shop_worker -f '{{index .Spec.TaskTemplate.ContainerSpec.Env 0}}'")).Lines);

        await ann.RunAsync("V=1 skep deploy -y; V=2 skep deploy -y web");
        Assert.Equal("V=2 V=2 V=1", await VersionsAsync());
        await ann.RunAsync("V=3 skep deploy -y; skep rollback shop -y");
        Assert.Equal("V=2 V=2 V=1", await VersionsAsync());

        await ann.RunAsync("V=4 skep deploy -y debug");
        await Cluster.WaitForReplicas("shop_debug", "1/1");
        Assert.Equal("V=2 V=2 V=1", await VersionsAsync());
        var typo = await ann.TryAsync("V=4 skep deploy -y wbe");
        Assert.Contains("has no service wbe. It has: db, debug, web, worker", typo.Err, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failed_first_deployment_says_why_as_JSON_and_leaves_no_network()
    {
        using var ann = new Workstation(Cluster);
        ann.Write("compose.yaml", "services: { web: { image: \"127.0.0.1:1/private/web\" } }");
        var result = await ann.TryAsync("skep deploy -y --json");

        Assert.Equal(1, result.ExitCode);
        var failure = JsonNode.Parse(result.Out)!;
        Assert.Contains("run 'docker login 127.0.0.1:1'", (string?)failure["error"], StringComparison.Ordinal);
        Assert.False((bool)failure["deployed"]!);
        Assert.Contains($"skep: {failure["error"]}", result.Err, StringComparison.Ordinal);
        await Eventually.SeeAsync("no network", 20, () => Cluster.Docker("network ls -qf name=shop_"), list => list.Lines.Length == 0);
    }

    private async Task<string> InspectAsync(string service, string field) =>
        (await Cluster.Docker($"service inspect {service} -f '{{{{json .{field}}}}}'")).Out;
}
