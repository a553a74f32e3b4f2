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
            await SeeInStatusAsync(() => cluster.TrySkepAsync("status notes"), $"have left it for {current}");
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

    [Fact]
    public async Task Neither_a_global_service_nor_a_namespace_returns_to_stale_data()
    {
        Assert.SkipWhen(VolumeCluster.IsStock, "only Skep managers restore their state, and have namespaces");
        await using var cluster = await VolumeCluster.StartAsync();
        var share = Directory.CreateDirectory($"{cluster.Hosts.Folder}/share").FullName;
        var file = $"{Directory.CreateDirectory($"{cluster.Hosts.Folder}/project").FullName}/compose.yaml";
        var state = $"{cluster.Hosts.Folder}/state.skep";
        async Task<CommandResult> AsTeamAsync(Func<Task<CommandResult>> command)
        {
            cluster.Environment["DOCKER_CUSTOM_HEADERS"] = "Skep-Role=developer,Skep-Namespace=team";
            var result = await command();
            cluster.Environment.Remove("DOCKER_CUSTOM_HEADERS");
            return result;
        }
        async Task<CommandResult> DeployAsync(string compose, string flags)
        {
            await File.WriteAllTextAsync(file, compose);
            return await cluster.TrySkepAsync($"deploy --yes -f {file} {flags}");
        }
        Task<CommandResult> DeployNotesAsync(string storage, string flags = "") =>
            AsTeamAsync(() => DeployAsync(Notes(storage, share, "sleep 1d", "date >>/data/starts; sleep 1d"), $"-p notes {flags}".Trim()));
        int StartsIn(string folder) => File.ReadAllLines($"{folder}/starts").Length;

        await cluster.SkepAsync("namespace create team --allow host-mounts");
        (await DeployNotesAsync(share)).OrFail();
        (await DeployAsync(Agent("data"), "-p logs")).OrFail();
        await cluster.SkepAsync($"cluster backup {state}");
        (await DeployNotesAsync("more", $"--abandon-volume {share}")).OrFail();
        (await DeployAsync(Agent("more"), "-p logs --abandon-volume logs_data")).OrFail();
        await Eventually.SeeAsync("the leader to tell a node what the namespace has left", 120,
            () => cluster.DockerAsync("config ls -q --filter label=io.skep.volume.unchecked"), ids => ids.Length == 0);

        await cluster.RestoreStateAsync(state);
        await SeeInStatusAsync(() => cluster.TrySkepAsync("status logs"), "have left it for logs_more");
        await SeeInStatusAsync(() => AsTeamAsync(() => cluster.TrySkepAsync("status notes")), "have left it for notes_more");
        await SeeInStatusAsync(() => AsTeamAsync(() => cluster.TrySkepAsync("status notes")), "confirm ns.team.notes_storage-");
        (await DeployAsync(Agent("more"), "-p logs")).OrFail();
        (await DeployNotesAsync("more")).OrFail();
        Assert.All([share, cluster.DataOf("logs_data", "h1"), cluster.DataOf("logs_data", "h4")], left => Assert.Equal(1, StartsIn(left)));

        const string Volume = "ns.team.notes_more";
        await cluster.VolumeAsync($"move {Volume} h1 --yes");
        (await AsTeamAsync(() => cluster.TrySkepAsync("down -p notes --yes"))).OrFail();
        await cluster.VolumeAsync($"rm {Volume} --yes");
        var starts = StartsIn(cluster.DataOf(Volume, "h4"));
        Assert.Contains($"skep volume use {Volume} h4", (await DeployNotesAsync("more")).Err, StringComparison.Ordinal);
        await cluster.VolumeAsync($"use {Volume} h4 --yes");
        (await DeployNotesAsync("more")).OrFail();
        Assert.Equal(starts + 1, StartsIn(cluster.DataOf(Volume, "h4")));
    }

    private static Task<CommandResult> SeeInStatusAsync(Func<Task<CommandResult>> status, string words) =>
        Eventually.SeeAsync($"the status to say: {words}", 240, status, result =>
            string.Join(' ', result.Out.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries))
                .Contains(words, StringComparison.Ordinal));

    private static string Agent(string volume) => $$"""
        services:
          agent:
            image: box:1
            restart: always
            stop_signal: SIGKILL
            command: [sh, -c, 'date >>/data/starts; sleep 1d']
            volumes: ["{{volume}}:/data"]
            deploy: { mode: global, update_config: { monitor: 2s, parallelism: 0 } }
        volumes: { data: {}, more: {} }
        """;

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
