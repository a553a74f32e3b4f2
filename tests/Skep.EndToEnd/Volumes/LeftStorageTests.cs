using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>A service leaves its storage, and nothing returns it there unasked.</summary>
[Long(Part.Volumes)]
public sealed class LeftStorageTests
{
    [Fact]
    public async Task No_rollback_restored_state_or_deployer_returns_to_stale_data()
    {
        Assert.SkipWhen(VolumeCluster.IsStock, "only Skep managers restore their state, and have deployers");
        await using var cluster = await VolumeCluster.StartAsync();
        var share = Directory.CreateDirectory($"{cluster.Hosts.Folder}/share").FullName;
        var file = $"{Directory.CreateDirectory($"{cluster.Hosts.Folder}/notes").FullName}/compose.yaml";
        async Task<CommandResult> DeployAsync(string storage, string flags = "", string web = "sleep 1d", string app = "sleep 1d")
        {
            await File.WriteAllTextAsync(file, Notes(storage, share, web, app));
            return await cluster.TrySkepAsync($"deploy --yes -f {file} {flags}".Trim());
        }
        Task<string> ReadAsync() => cluster.ExecAsync("notes_app", "cat /data/note");
        Task WriteAsync(string text) => cluster.ExecAsync("notes_app", $"echo {text} >/data/note");
        async Task RestoreAsync(string state, string current)
        {
            await cluster.RestoreStateAsync($"{cluster.Hosts.Folder}/{state}");
            await Eventually.SeeAsync("the stale storage to be reported", 240, () => cluster.TrySkepAsync("status notes"),
                status => string.Join(' ', status.Out.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries))
                    .Contains($"have left it for {current}", StringComparison.Ordinal));
            Assert.DoesNotContain("Running", await cluster.DockerAsync(
                "service ps notes_app --filter desired-state=running --format {{.CurrentState}}"), StringComparison.Ordinal);
        }

        (await DeployAsync("data")).OrFail();
        await WriteAsync("first");
        await cluster.SkepAsync($"cluster backup {cluster.Hosts.Folder}/on-volume.skep");

        // A failed deployment is undone unless the new storage has taken a write.
        Assert.Contains("Rolled back to release 1", (await DeployAsync(share, "--abandon-volume notes_data", web: "exit 1")).Err);
        Assert.Equal("first", await ReadAsync());
        var failed = await DeployAsync(share, "--abandon-volume notes_data", web: "exit 1", app: "echo second >/data/note; sleep 1d");
        Assert.Contains("notes_app was not rolled back", failed.Err);

        (await DeployAsync(share)).OrFail();
        Assert.Contains($"--abandon-volume {share}", (await cluster.TrySkepAsync("rollback notes --yes")).Err);
        Assert.Equal("second", await ReadAsync());
        await cluster.SkepAsync($"cluster backup {cluster.Hosts.Folder}/on-share.skep");

        (await DeployAsync("more", $"--abandon-volume {share}")).OrFail();
        await WriteAsync("third");
        foreach (var state in (string[])["on-share.skep", "on-volume.skep"])
        {
            await RestoreAsync(state, current: "notes_more");
            (await DeployAsync("more")).OrFail();
            Assert.Equal("third", await ReadAsync());
        }

        // The deployer cannot search the nodes for the copy that the move leaves.
        await cluster.VolumeAsync("move notes_more h1 --yes");
        await cluster.SkepAsync("down -p notes --yes");
        await cluster.VolumeAsync("rm notes_more --yes");
        cluster.Environment["DOCKER_CUSTOM_HEADERS"] = "Skep-Role=deployer:notes";
        Assert.Contains("h4 has only an old copy of notes_more", (await DeployAsync("more")).Err);
        cluster.Environment.Remove("DOCKER_CUSTOM_HEADERS");
        await cluster.VolumeAsync("rm notes_more --node h4 --yes");
        cluster.Environment["DOCKER_CUSTOM_HEADERS"] = "Skep-Role=deployer:notes";
        (await DeployAsync("more")).OrFail();
        Assert.Equal("", await cluster.ExecAsync("notes_app", "ls /data"));
    }

    private static string Notes(string storage, string share, string web, string app) => $$"""
        x-shared: [{{(storage == share ? share : "")}}]
        x-common: &common
          image: box:1
          restart: always
          stop_signal: SIGKILL
          deploy: { placement: { constraints: [node.hostname==h4] }, update_config: { monitor: 2s } }
        services:
          app:
            <<: *common
            command: [sh, -c, '{{app}}']
            healthcheck: { test: "true", interval: 1s }
            volumes: ["{{storage}}:/data"]
          web:
            <<: *common
            command: [sh, -c, '{{web}}']
            depends_on: { app: { condition: service_healthy } }
        volumes: { data: {}, more: {} }
        """;
}
