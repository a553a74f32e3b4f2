using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>A volume's node, retention and users do not depend on a release.</summary>
[Long(Part.Volumes)]
public sealed class VolumeOwnershipTests
{
    [Fact]
    public async Task A_rollback_keeps_the_node_and_the_retention_and_prompts_name_other_users_and_changes()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4", "keep: 1, stop: false"));
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.DeployAsync("notes", Projects.Notes("h4", "keep: all, stop: false", "sleep 2d"));
        await cluster.ExecAsync("notes_app", "echo old >/data/note");
        await cluster.VolumeAsync("backup --yes");
        await cluster.VolumeAsync("move notes_data h3 --yes");
        await cluster.ExecAsync("notes_app", "echo new >/data/note");

        await cluster.SkepAsync("rollback notes --yes");
        await cluster.VolumeAsync("backup --yes");
        await cluster.VolumeAsync("backup --yes");
        Assert.Equal("new", await cluster.ExecAsync("notes_app", "cat /data/note"));
        Assert.Equal(3, (await cluster.SnapshotsAsync("notes_data")).Length);

        await File.WriteAllTextAsync($"{cluster.DataOf("notes_data", "h4")}/late", "a write to the old copy");
        Assert.Contains("HAS CHANGED", await cluster.VolumeAsync("rm notes_data --node h4 --yes"), StringComparison.Ordinal);

        var file = $"{Directory.CreateDirectory($"{cluster.Hosts.Folder}/copy").FullName}/compose.yaml";
        await File.WriteAllTextAsync(file,
            Projects.Notes(host: null).Replace("data: {}", "data: { name: notes_data }", StringComparison.Ordinal));
        var plan = await cluster.TrySkepAsync($"deploy --dry-run -f {file}");
        Assert.Contains("the project notes (notes_app) also uses", plan.Out + plan.Err, StringComparison.Ordinal);

        var container = await cluster.ContainerAsync("notes_app");
        await cluster.DockerAsync("node update --availability pause h3");
        var refused = await cluster.TrySkepAsync($"deploy --yes -f {cluster.Hosts.Folder}/notes/compose.yaml");
        Assert.Contains("h3, which is paused", refused.Err, StringComparison.Ordinal);
        Assert.Equal((1, container), (refused.ExitCode, await cluster.ContainerAsync("notes_app")));
    }

    [Fact]
    public async Task A_service_with_a_priority_moves_with_its_volume_to_a_full_node()
    {
        Assert.SkipWhen(VolumeCluster.IsStock, "stock managers have no priorities");
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4"));
        var whole = $"--reserve-cpu {Environment.ProcessorCount}";
        await cluster.DockerAsync($"service update -q {whole} --label-add skep.priority=1 notes_app");
        await cluster.ExecAsync("notes_app", "echo kept >/data/note");
        // As process 1, sleep ignores the stop signal.
        await cluster.DockerAsync(
            $"service create -q --no-resolve-image --name batch --constraint node.hostname==h3 {whole} box:1 sleep 1d");

        await cluster.VolumeAsync("move notes_data h3 --yes");
        Assert.Equal("h3", (await cluster.ContainerAsync("notes_app")).Host);
        Assert.Equal("kept", await cluster.ExecAsync("notes_app", "cat /data/note"));
    }

    [Fact]
    public async Task A_deployment_resumes_after_a_killed_move_and_down_needs_no_ssh()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4"));
        await cluster.ExecAsync("notes_app", "echo kept >/data/note");
        string[] arguments = ["-H", cluster.Socket, "volume", "move", "notes_data", "h3", "--yes", "--image", cluster.Image];
        using (new BackgroundProgram(SkepTool.Program, arguments))
        {
            await Eventually.SeeAsync("the pause", 120,
                () => cluster.DockerAsync("service ls -q --filter label=skep.volume.pause"), paused => paused.Length > 0);
        }

        await cluster.DeployAsync("notes", Projects.Notes("h4", command: "sleep 2d"));
        Assert.Equal("kept", await cluster.ExecAsync("notes_app", "cat /data/note"));

        var (host, _) = await cluster.ContainerAsync("notes_app");
        await cluster.SkepAsync("down -p notes --volumes --yes");
        Assert.False(Directory.Exists(cluster.DataOf("notes_data", host)));
    }

    [Fact]
    public async Task Without_helpers_the_status_names_the_command_that_releases_a_service()
    {
        Assert.SkipWhen(VolumeCluster.IsStock, "only Skep managers restore their state");
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4"));
        await cluster.ExecAsync("notes_app", "echo kept >/data/note");
        await cluster.SkepAsync($"cluster backup {cluster.Hosts.Folder}/state.skep");
        var engine = cluster.Hosts.EngineSocket("h4");
        var (_, container) = await cluster.ContainerAsync("notes_app");
        await VolumeCluster.DockerOnAsync(engine, $"rmi --force {cluster.Image}");

        await cluster.RestoreStateAsync($"{cluster.Hosts.Folder}/state.skep");
        await VolumeCluster.DockerOnAsync(engine, $"rm --force {container}");
        await Eventually.SeeAsync("the service to wait", 180,
            () => cluster.TrySkepAsync("why notes_app"), why => why.Out.Contains("has not confirmed", StringComparison.Ordinal));
        const string Release = "volume confirm notes_data --force";
        await Eventually.SeeAsync("the advice", 180,
            () => cluster.TrySkepAsync("status"), status => status.Out.Contains($"skep {Release}", StringComparison.Ordinal));

        await cluster.SkepAsync($"{Release} --yes");
        Assert.Equal("kept", await cluster.ExecAsync("notes_app", "cat /data/note"));
    }
}
