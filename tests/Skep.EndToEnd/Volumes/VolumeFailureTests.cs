using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>Moves, backups and restores that fail half way.</summary>
[Long(Part.Volumes)]
public sealed class VolumeFailureTests
{
    /// <summary>On h3 it acknowledges a write, and then fails.</summary>
    private const string FailsOnH3 = """
        services:
          app:
            image: box:1
            command: [sh, -c, 'echo $$NODE >>/data/rows; test $$NODE != h3 && sleep 1d']
            environment: { NODE: "{{.Node.Hostname}}" }
            restart: always
            stop_signal: SIGKILL
            volumes: ["data:/data"]
            deploy: { restart_policy: { delay: 1s }, placement: { constraints: [node.hostname==h4] } }
        volumes: { data: {} }
        """;

    [Fact]
    public async Task A_failed_move_brings_back_what_was_written_and_a_used_copy_is_never_overwritten()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("rows", FailsOnH3.Replace("{{.Node.Hostname}}", "unset", StringComparison.Ordinal));
        await cluster.DockerAsync("service update -q --no-resolve-image --env-add NODE={{.Node.Hostname}} rows_app");
        await cluster.RefusesAsync("is back on h4", "move rows_data h3 --yes");
        Assert.Matches(@"\Aunset\nh4\n(h3\n)+h4\z", await cluster.ExecAsync("rows_app", "cat /data/rows"));

        await cluster.VolumeAsync("move rows_data h2 --yes");
        await File.WriteAllTextAsync($"{cluster.DataOf("rows_data", "h4")}/stray", "written on the old copy");
        await cluster.RefusesAsync("h4 has other data", "move rows_data h4 --yes");
        var moved = await cluster.VolumeAsync("move rows_data h4 --replace --yes");
        Assert.Equal("rows", await cluster.ExecAsync("rows_app", "ls -A /data"));
        await cluster.FollowAdviceAsync(moved, "to restore it:");
        Assert.Equal("written on the old copy", await cluster.ExecAsync("rows_app", "cat /data/stray"));

        // The volume of a removed project moves too, and leaves alone the image trial of a command on another volume.
        await cluster.SkepAsync("down -p rows --yes");
        var trial = await cluster.DockerAsync("service create -d --no-resolve-image --name skep-volumes_try-other --replicas 0 "
            + "--label com.docker.stack.namespace=skep-volumes --label skep.volume.helper=other box:1");
        await cluster.VolumeAsync("move rows_data h1 --yes");
        Assert.Equal("written on the old copy", await File.ReadAllTextAsync($"{cluster.DataOf("rows_data", "h1")}/stray"));
        await cluster.DockerAsync($"service rm {trial}");
    }

    [Fact]
    public async Task A_move_back_fails_if_another_program_writes_to_the_old_copy_meanwhile()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4"));
        await cluster.ExecAsync("notes_app", "echo first >/data/note");
        await cluster.VolumeAsync("move notes_data h3 --yes");
        // From now on its container ignores the stop signal, so the move waits until the test kills it.
        await cluster.DockerAsync("service update -q --no-resolve-image --stop-signal WINCH --stop-grace-period 5m notes_app");
        await cluster.ExecAsync("notes_app", "echo second >/data/note");
        var (host, container) = await cluster.ContainerAsync("notes_app");

        var move = cluster.RefusesAsync("another program has written to notes_data on h4", "move notes_data h4 --yes");
        await Eventually.SeeAsync("the pause", 120,
            () => cluster.DockerAsync("service ls -q --filter label=skep.volume.pause"), paused => paused.Length > 0);
        await File.WriteAllTextAsync($"{cluster.DataOf("notes_data", "h4")}/note", "stray");
        await VolumeCluster.DockerOnAsync(cluster.Hosts.EngineSocket(host), $"kill {container}");
        await move;

        Assert.Equal("h3", (await cluster.ContainerAsync("notes_app")).Host);
        Assert.Equal("second", await cluster.ExecAsync("notes_app", "cat /data/note"));
        Assert.Equal("stray", await File.ReadAllTextAsync($"{cluster.DataOf("notes_data", "h4")}/note"));
        await cluster.RefusesAsync("h4 has other data", "move notes_data h4 --yes");
    }

    [Fact]
    public async Task Commands_in_quick_succession_leak_no_address_of_the_helpers_network()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h1", "stop: false"));
        await cluster.ExecAsync("notes_app", "echo saved >/data/note");
        // Each starts while the engine of h1 removes the network with the tasks of the one before.
        for (var round = 0; round < 10; round++)
            await cluster.VolumeAsync($"backup notes_data --yes --to {cluster.Hosts.Folder}");
        await Eventually.SeeAsync("the network to be unused", 30,
            () => Command.Run(Cluster.DockerCli, ["-H", cluster.Socket, "network", "rm", "skep-volumes_helpers"], TimeSpan.FromMinutes(1)),
            result => result.ExitCode == 0);
    }

    [Fact]
    public async Task A_service_that_fails_on_restored_data_gets_its_former_data_back()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4", "stop: false", "test ! -e /data/broken && sleep 1d"));
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.ExecAsync("notes_app", "touch /data/broken");
        await cluster.VolumeAsync("backup --yes");
        await cluster.ExecAsync("notes_app", "rm /data/broken; echo good >/data/note");

        await cluster.RefusesAsync("The former data is back", "restore notes_data --yes");
        Assert.Equal("note good", await cluster.ExecAsync("notes_app", "echo $(ls -A /data) $(cat /data/note)"));
    }

    [Fact]
    public async Task A_hanging_hook_times_out_and_blocks_no_other_volume()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4"));
        await cluster.DeployAsync("slow", Projects.Notes("h4", "before: touch /tmp/began; sleep 1d, after: touch /tmp/ended, timeout: 1h"));
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.ExecAsync("notes_app", "echo saved >/data/note");

        string[] backup = ["-H", cluster.Socket, "volume", "backup", "slow_data", "--yes", "--image", cluster.Image];
        using (var hanging = new BackgroundProgram(SkepTool.Program, backup))
        {
            await WaitForFileAsync("began");
            await cluster.VolumeAsync("backup notes_data --yes");
            await cluster.VolumeAsync("restore notes_data --yes");
            hanging.MustRun();
        }
        // The command was killed, and its helper still runs the other hook.
        await WaitForFileAsync("ended");

        await cluster.DeployAsync("slow", Projects.Notes("h4", "before: sleep 1d, timeout: 2s"));
        await cluster.RefusesAsync("'before' of slow_app timed out after 2", "backup slow_data --yes");

        Task WaitForFileAsync(string name) => Eventually.SeeAsync($"/tmp/{name}", 120,
            () => cluster.ExecAsync("slow_app", "ls /tmp"), files => files.Contains(name, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_move_that_is_killed_while_its_service_is_stopped_is_finished_through_another_manager()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4"));
        await cluster.ExecAsync("notes_app", "echo kept >/data/note");
        string[] arguments = ["-H", cluster.Socket, "volume", "move", "notes_data", "h3", "--yes", "--image", cluster.Image];
        using (var move = new BackgroundProgram(SkepTool.Program, arguments))
        {
            await Eventually.SeeAsync("the pause", 120, () =>
            {
                move.MustRun();
                return cluster.DockerAsync("service ls -q --filter label=skep.volume.pause");
            }, paused => paused.Length > 0);
        }
        await cluster.Hosts.Kill("h1", VolumeCluster.IsStock ? "dockerd" : "skepd");
        cluster.Manager = "h2";
        await Eventually.SeeAsync("a new leader", 60, () => cluster.TrySkepAsync("volume ls"), result => result.ExitCode == 0);

        await cluster.VolumeAsync("move notes_data h3 --yes");
        Assert.Equal("h3", (await cluster.ContainerAsync("notes_app")).Host);
        Assert.Equal("kept", await cluster.ExecAsync("notes_app", "cat /data/note"));
    }
}
