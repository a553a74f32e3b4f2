using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep ps, logs, exec, run, restart and down in a project's folder. Run it with both kinds of managers.</summary>
[Long(Part.Deployments)]
public sealed class ProjectCommandsTests(SecondCluster second) : SecondClusterTest(second), IDisposable
{
    private readonly ProjectShell _shell = new(second.Cluster, "day");

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task Commands_know_the_project_and_its_short_names()
    {
        _shell.Write("compose.yaml", $$"""
            services:
              web: { image: 'box:1', command: sh -c 'echo from web; sleep 1d', stop_signal: KILL, depends_on: [db], deploy: {{On("h1")}} }
              db: { image: 'box:1', command: sh -c 'echo from db; sleep 1d', stop_signal: KILL, volumes: ["rows:/data"], deploy: {{On("h2")}} }
              job: { image: 'box:1', command: 'true', restart: 'no' }
            volumes: { rows: {} }
            """);
        await _shell.RefusesAsync("skep ps", "the project day is not deployed");
        await _shell.RunAsync("skep deploy --yes");
        await Cluster.Docker($"{Create} --name day_web-files --mode global -l com.docker.stack.namespace=day -l skep.files.for=day_web "
            + "box:1 sh -c 'echo from files; sleep 1d'");

        var before = await PsAsync();
        Assert.Equal(["db running", "job completed", "web running"], before.Select(row => $"{row["service"]} {row["state"]}"));
        Assert.Matches(@"\ndb\.1 +box:1 +h2 +running for ", await _shell.RunAsync("cd /; skep ps -p day db"));
        Assert.Equal(["day_db.1@h2 | from db", "day_web.1@h1 | from web"], (await _shell.RunAsync("skep logs | sort")).Split('\n'));
        Assert.Equal("from web", await _shell.RunAsync("mkdir below; cd below; skep logs web.1"));
        Assert.Contains("day_web", await _shell.RunAsync("skep why web"), StringComparison.Ordinal);
        Assert.Equal("piped", await _shell.RunAsync("echo piped | skep exec web cat"));
        Assert.Equal("first", await _shell.RunAsync("skep exec --index 1 web echo first"));
        await _shell.RefusesAsync("skep exec --index 2 web true", "day_web has no task 'day_web.2'. Running: day_web.1.");
        Assert.Equal("", await _shell.RunAsync("skep exec day_web cat <compose.yaml"));
        Assert.Equal("services:", await _shell.RunAsync("skep service cp compose.yaml web:/tmp/; skep exec web head -1 /tmp/compose.yaml"));
        await _shell.RefusesAsync("skep restart wbe", "no service wbe is deployed in day. It has: db, job, web");
        await _shell.RefusesAsync("skep restart job", "it is a job");
        await _shell.RefusesAsync("cd /; skep restart", "no Compose file");

        Assert.Equal("restart day_db  (stop-first)\nrestart day_web  (start-first)", await _shell.RunAsync("skep restart --dry-run"));
        await _shell.RunAsync("skep restart");
        var after = await PsAsync();
        Assert.Equal(["db running", "job completed", "web running"], after.Select(row => $"{row["service"]} {row["state"]}"));
        Assert.Equal([false, true, false], before.Zip(after, (old, now) => $"{old["id"]}" == $"{now["id"]}"));
        await Cluster.Docker("service rm day_web-files");
        Assert.Contains("nothing to do", await _shell.RunAsync("skep deploy --dry-run"), StringComparison.Ordinal);
        Assert.Single(JsonNode.Parse(await _shell.RunAsync("skep releases --json"))!.AsArray());

        await _shell.RunAsync("skep down --yes");
        Assert.Empty((await Cluster.Docker("service ls -q")).Lines);
        await _shell.RunAsync("skep rollback --yes");
        Assert.Equal(["db running", "web running"], (await PsAsync()).Select(row => $"{row["service"]} {row["state"]}"));
    }

    [Fact]
    public async Task Run_has_what_the_service_has_but_its_traffic_and_leaves_nothing_behind()
    {
        _shell.Write("password", "secret");
        _shell.Write("compose.yaml", $$"""
            services:
              web:
                image: box:1
                entrypoint: [env, ENTERED=yes]
                command: sh -c 'echo stored >/data/row; exec httpd -f -h /data'
                stop_signal: KILL
                environment: { MODE: live }
                secrets: [password]
                volumes: ["kept:/data"]
                deploy: {{On("h1")}}
              far: { image: 'box:1', command: sleep 1d, stop_signal: KILL, deploy: {{On("h2")}} }
            secrets: { password: { file: password } }
            volumes: { kept: {} }
            """);
        await _shell.RunAsync("skep deploy --yes");

        var seen = await _shell.TryAsync(
            "echo typed | skep run --rm -e 'MORE={{1}}' web sh -c 'echo $ENTERED $MODE $MORE $(cat /run/secrets/password /data/row -); echo oh >&2; exit 42'");
        Assert.Equal((42, "yes live {{1}} secretstored typed\n", "oh\n"), (seen.ExitCode, seen.Out, seen.Err));
        Assert.Equal("same", await _shell.RunAsync("head -c 3000000 /dev/urandom >bytes; skep run web cat <bytes | cmp - bytes; echo same"));
        Assert.Contains("33 99", await _shell.RunAsync(
            """script -qec 'stty rows 33 cols 99; skep run web sh -c "sleep 2; stty size"' /dev/null"""), StringComparison.Ordinal);
        var far = await _shell.TryAsync("skep run --no-stdin far sh -c 'wget -qO- web/row; sleep 1; echo last; exit 3'");
        Assert.Equal((3, "stored\nlast\n"), (far.ExitCode, far.Out));
        await _shell.RefusesAsync("skep run --no-stdin far no-such-program", "executable file not found");
        Assert.Equal(2, (await Cluster.Docker("service ls -q")).Lines.Length);

        using (var interrupted = await StartRunAsync())
        {
            Assert.Equal("1", await _shell.RunAsync("skep exec web nslookup -type=a web. | grep -c '^Name:'"));
            Assert.Contains("nothing to do", await _shell.RunAsync("skep deploy --dry-run"), StringComparison.Ordinal);
            Assert.Single(await PsAsync(), row => (bool)row["oneOff"]!);
            await interrupted.SignalAsync("TERM");
            Assert.Equal(130, await interrupted.ExitCodeAsync(TimeSpan.FromSeconds(30)));
            Assert.Equal(2, (await Cluster.Docker("service ls -q")).Lines.Length);
            Assert.Equal("stopped", await _shell.RunAsync("skep exec web sh -c 'cat /data/end; rm /data/end'"));
        }
        using var killed = await StartRunAsync();
        await killed.SignalAsync("KILL");
        await Eventually.SeeAsync("the container to end by itself", 60, PsAsync,
            rows => rows.Any(row => (bool)row["oneOff"]! && $"{row["state"]}" == "completed"));
        await _shell.RunAsync("skep down --yes --volumes");
        Assert.Empty((await Cluster.Docker("service ls -q")).Lines);
    }

    [Fact]
    public async Task Down_deletes_only_the_projects_own_volumes_and_fails_if_one_stays()
    {
        await Cluster.Engine("h1", "volume create outside");
        _shell.Write("compose.yaml", $$"""
            services:
              db:
                image: box:1
                command: sleep 1d
                stop_signal: KILL
                volumes: ["own:/own", "busy:/busy", "outside:/outside", "shared:/shared"]
                deploy: {{On("h1")}}
              job: { image: 'box:1', command: 'true', restart: 'no', volumes: ["own:/own"] }
              server: { image: 'box:1', command: sleep 1d, stop_signal: KILL, restart: 'no', volumes: ["own:/own"] }
            volumes: { own: {}, busy: {}, shared: {}, outside: { external: true } }
            """);
        await _shell.RunAsync("skep deploy --yes");
        await Cluster.Docker($"{Create} --name day2_web -l com.docker.stack.namespace=day2 --constraint node.hostname==h1 "
            + "--mount source=day_shared,target=/data box:1 sleep 1d");
        await Cluster.Engine("h1", "create --name holder -v day_busy:/data box:1");
        await Cluster.Engine("h1", "volume create skep-volumes_staging-day_own");
        await Cluster.Docker("secret create -l skep.follow=https://example.test/day.git -l skep.follow.every=86400 skep-follow-day -", input: "{}");
        try
        {
            var plan = await _shell.RefusesAsync("skep down --volumes", "Use --yes");
            Assert.Contains("DELETE  volume day_own  on h1  (no backup)", plan.Lines);
            Assert.Contains("note: kept copies", plan.Out, StringComparison.Ordinal);
            Assert.Contains("keep    volume outside  (it is external)", plan.Lines);
            Assert.Contains("keep    volume day_shared  (the service day2_web uses it)", plan.Lines);
            Assert.Equal(4, (await Cluster.Docker("service ls -q")).Lines.Length);

            await _shell.RefusesAsync("skep down --volumes --yes", "cannot remove day_busy");
            Assert.Equal(["day2_web"], (await Cluster.Docker("service ls --format {{.Name}}")).Lines);
            Assert.Empty((await Cluster.Docker("network ls -q --filter name=day_default")).Lines);
            Assert.Single((await Cluster.Docker("secret ls -q --filter label=skep.follow.paused")).Lines);
            Assert.Equal(["day_busy", "day_shared", "outside"], await VolumesAsync());

            await Cluster.Engine("h1", "rm holder");
            await _shell.RunAsync("skep down --volumes --yes");
            Assert.Equal(["day_shared", "outside"], await VolumesAsync());
            Assert.Empty((await Cluster.Engine("h1", "volume ls -q --filter name=staging")).Lines);
            Assert.Contains("nothing to do", await _shell.RunAsync("skep down --volumes"), StringComparison.Ordinal);
        }
        finally
        {
            await Cluster.TryDocker("secret rm skep-follow-day");
        }
    }

    [Fact]
    public async Task A_team_and_an_admin_each_reach_only_their_own_project()
    {
        OnlySkepd("stock managers have no namespaces");
        _shell.Write("compose.yaml", """
            services:
              web:
                image: box:1
                command: sleep 1d
                stop_signal: KILL
                environment: [WHO=$WHO]
                deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s } }
            """);
        var team = $"export WHO=team DOCKER_HOST={SkepdPeer.SocketOn(Cluster.Hosts, "h1", "team-a")}";
        await _shell.RunAsync($"skep namespace create team-a; WHO=admin skep deploy --yes; {team}; skep deploy --yes");
        try
        {
            Assert.Equal("team", await _shell.RunAsync($"{team}; skep restart >&2; skep run --no-stdin web sh -c 'echo $WHO'"));
            await _shell.RunAsync("skep down --yes --volumes");
            Assert.Equal(["day_web@team-a"], (await Cluster.Docker("service ls --format {{.Name}}")).Lines);
            Assert.Contains("running", await _shell.RunAsync($"{team}; skep ps"), StringComparison.Ordinal);
            await _shell.RunAsync($"{team}; skep down --yes --volumes");
            Assert.Empty((await Cluster.Docker("service ls -q")).Lines);
        }
        finally
        {
            await _shell.TryAsync("skep namespace rm team-a --yes");
        }
    }

    private static string On(string host) =>
        $"{{ endpoint_mode: dnsrr, update_config: {{ monitor: 1s }}, placement: {{ constraints: [node.hostname=={host}] }} }}";

    private async Task<List<JsonNode>> PsAsync() => [.. JsonNode.Parse(await _shell.RunAsync("skep ps -p day --json"))!.AsArray().OfType<JsonNode>()];

    private async Task<BackgroundProgram> StartRunAsync()
    {
        var run = await _shell.StartAsync("skep run web sh -c 'trap \"echo stopped >/data/end; exit\" TERM; echo begun; sleep 1d & wait'");
        await Eventually.SeeAsync("the command to begin", 90, () => Task.FromResult(run.Said), said => said.Contains("begun", StringComparison.Ordinal));
        return run;
    }

    /// <summary>The volumes of this test on h1. Each must have a record, and no other.</summary>
    private async Task<string[]> VolumesAsync()
    {
        string[] names = ["day_busy", "day_own", "day_shared", "outside"];
        var volumes = names.Intersect((await Cluster.Engine("h1", "volume ls -q")).Lines).ToArray();
        var records = (await Cluster.Docker("config ls --filter label=io.skep.record=volume --format {{.Name}}")).Lines;
        Assert.Equal(volumes.Select(volume => $"{volume}.volume"), records.Order(StringComparer.Ordinal));
        return volumes;
    }
}
