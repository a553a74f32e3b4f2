using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Compose;

/// <summary>What happens to mounted folders, volumes of images and one-shot services over several deployments.</summary>
[Trait("Category", "slow")]
public sealed class ProjectFolderTests : IAsyncLifetime
{
    private const string Quick = "stop_signal: SIGKILL, deploy: { update_config: { monitor: 2s } }";

    private readonly Cluster _cluster = new();
    private readonly ComposeFolder _folder;

    public ProjectFolderTests() => _folder = new(_cluster) { Timeout = TimeSpan.FromMinutes(8) };

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(_cluster.Unavailable is not null, _cluster.Unavailable ?? "");
        await _cluster.NeedAsync();
        Assert.Null(_cluster.Failure);
    }

    public async ValueTask DisposeAsync()
    {
        _folder.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Writes_survive_updates_and_rollbacks_on_their_node_and_a_one_shot_service_runs_once()
    {
        await ShellAsync($"for h in h1 h2; do docker -H unix://{_cluster.Hosts.Folder}/$h/docker.sock import -c 'VOLUME /data' {_cluster.Hosts.Folder}/box.tar store:1; done");
        _folder.Write("uploads/.gitkeep", "");
        static string Project(string command, string cache = "") => $$"""
            name: shop
            services:
              cache: { image: "store:1", command: "{{command}}", {{Quick}}{{cache}} }
              web: { image: "box:1", command: "{{command}}", volumes: ["./uploads:/up"], {{Quick}} }
              seed: { image: "box:1", command: "sh -c 'echo run >>/up/runs'", volumes: ["./uploads:/up"] }
            volumes: { kept: {} }
            """;
        Assert.Contains("shop_seed has exited with code 0", (await _folder.DeployAsync(Project("sleep 1d"))).OrFail().Out, StringComparison.Ordinal);
        await ExecAsync("cache", "echo key >/data/dump");
        await ExecAsync("web", "echo photo >/up/photo");

        _folder.Write("uploads/local.txt", "of the developer");
        foreach (var days in (int[])[2, 3])
            (await _folder.DeployAsync(Project($"sleep {days}d"))).OrFail();
        Assert.Equal(1, (await _folder.DeployAsync(Project("false"))).ExitCode);
        (await Command.Run(SkepTool.Program, ["-H", _cluster.Peer.Socket(_cluster.Hosts), "rollback", "shop", "--to=2", "--yes"], _folder.Timeout)).OrFail();
        (await Command.Run(SkepTool.Program, ["-H", _cluster.Peer.Socket(_cluster.Hosts), "restart", "-p", "shop", "cache"], _folder.Timeout)).OrFail();

        Assert.Equal(["key"], await ExecAsync("cache", "cat /data/dump"));
        Assert.Equal(["photo", "runs", "photo", "run"], await ExecAsync("web", "ls /up; cat /up/photo /up/runs"));
        Assert.Equal(["[] []"], (await _cluster.Docker(
            "service inspect shop_cache -f '{{.Spec.TaskTemplate.Placement.Constraints}} {{.PreviousSpec.TaskTemplate.Placement.Constraints}}'")).Lines);
        Assert.Contains("nothing to do", (await _folder.DeployAsync(Project("sleep 2d"))).OrFail().Out, StringComparison.Ordinal);

        var named = Project("sleep 2d", ", volumes: ['kept:/data']");
        var advice = (await _folder.DeployAsync(named)).Err.Split("use a volume with '")[1].Split('\'')[0];
        (await _folder.DeployAsync(named.Replace("kept: {}", $"kept: {{ {advice} }}", StringComparison.Ordinal))).OrFail();
        Assert.Equal(["key"], await ExecAsync("cache", "cat /data/dump"));
    }

    [Fact]
    [Long(Part.Folders)]
    public async Task A_large_folder_is_complete_before_a_task_starts_also_on_a_new_node_and_after_a_rollback()
    {
        await Monitoring.LoadImageAsync(_cluster.Hosts, "volume image");
        await ShellAsync("mkdir -p site/many; for i in $(seq 300); do echo $i >site/many/$i; done; head -c 99000000 /dev/urandom >site/video");
        await ShellAsync("echo hunter2 >site/key; chmod 600 site/key");
        const string Sum = "find . -type f | sort | xargs cat | sha256sum";
        const string Project = $$"""
            name: shop
            services:
              web:
                image: box:1
                command: sh -c 'cd /www; {{Sum}} >/tmp/first; sleep 1d'
                healthcheck: { test: "test -s /tmp/first", interval: 1s, start_period: 2m }
                volumes: ["./site:/www", "/www/cache"]
                stop_signal: SIGKILL
                deploy: { mode: global, update_config: { monitor: 1s } }
            """;
        async Task<string> DeployAsync()
        {
            (await _folder.DeployAsync(Project)).OrFail();
            return (await ShellAsync($"cd site; export LC_ALL=C; {Sum}")).Lines[0];
        }
        var first = await DeployAsync();
        Assert.Equal([first, first], await ExecAsync("web", "cat /tmp/first"));
        Assert.DoesNotContain("key", (await _cluster.Docker("config ls --format {{.Name}} -f label=com.docker.stack.namespace=shop")).Out, StringComparison.Ordinal);
        Assert.Contains("nothing to do", (await _folder.DeployAsync(Project)).OrFail().Out, StringComparison.Ordinal);

        _folder.Write("site/many/7", "edited");
        var second = await DeployAsync();
        foreach (var host in (string[])["h1", "h2"])
            await Eventually.SeeAsync("the replaced task to end", 60, () => _cluster.Containers(host, "shop_web"), ids => ids is [_]);
        Assert.Equal([second, second], await ExecAsync("web", "cat /tmp/first"));

        (await Command.Run(SkepTool.Program, ["-H", _cluster.Peer.Socket(_cluster.Hosts), "rollback", "shop", "--yes"], TimeSpan.FromMinutes(5))).OrFail();
        await _cluster.Hosts.StartEngine("h3");
        await Monitoring.LoadImageAsync(_cluster.Hosts, "volume image", "h3");
        await _cluster.Join("h3");
        await _cluster.WaitForReplicas("shop_web-skep-files", "3/3", seconds: 300);
        await Eventually.SeeAsync("three tasks", 120, () => _cluster.Docker("service ls --format {{.Name}}={{.Replicas}}"), list => list.Lines.Contains("shop_web=3/3"));
        Assert.Equal([first, first, first], await ExecAsync("web", "cat /tmp/first", "h1", "h2", "h3"));

        await ShellAsync("head -c 9000000 /dev/urandom >site/more");
        Assert.Contains("more than 100 MB", (await _folder.DeployAsync(Project)).Err, StringComparison.Ordinal);
    }

    [Fact]
    [Long(Part.Folders)]
    public async Task Old_copies_are_removed_a_team_still_deploys_and_a_registry_tells_the_volumes_of_an_image()
    {
        var hosts = _cluster.Hosts;
        _folder.Write("registry.yml", "{ version: 0.1, storage: { inmemory: {} }, http: { addr: ':5000' } }");
        await hosts.Start("h1", "registry", await Monitoring.ProgramAsync("docker-registry", "docker-registry"), "serve", $"{_folder.FullName}/registry.yml");
        await _cluster.Engine("h1", $"import -c 'VOLUME /data' {hosts.Folder}/box.tar 127.0.0.1:5000/store:1");
        await Eventually.SeeAsync("the push", 30, () => _cluster.TryEngine("h1", "push 127.0.0.1:5000/store:1"), push => push.ExitCode == 0);
        var plan = await _folder.DeployAsync($"{{ name: shop, services: {{ cache: {{ image: '{hosts.Address("h1")}:5000/store:1' }} }} }}", "--dry-run");
        Assert.Contains("/data has no named volume", plan.OrFail().Out, StringComparison.Ordinal);

        await Monitoring.LoadImageAsync(hosts, "volume image");
        foreach (var host in (string[])["h1", "h2"])
            (await hosts.Exec(host, "ln", "-s", $"{hosts.Folder}/{host}/docker.sock", "/run/docker.sock")).OrFail();
        const string Project = $$"""{ name: shop, services: { web: { image: "box:1", command: sleep 1d, volumes: ["./site:/www:ro"], {{Quick}} } } }""";
        _folder.Write("site/__init__.py", "");
        foreach (var version in (string[])["1", "2", "3"])
        {
            await _cluster.Engine("h2", "container prune -f");
            _folder.Write("site/index.html", version);
            (await _folder.DeployAsync(Project)).OrFail();
        }
        Assert.Equal(2, (await _cluster.Engine("h2", "volume ls -q -f label=skep.files=shop")).Lines.Length);

        if (_cluster.Peer is not SkepdPeer)
            return;
        (await SkepTool.Run("-H", _cluster.Peer.Socket(hosts), "namespace", "create", "team-a", "--nodes", "h2", "--yes")).OrFail();
        using var team = new ComposeFolder(_cluster) { Socket = SkepdPeer.SocketOn(hosts, "h1", "team-a") };
        team.Write("site/__init__.py", "");
        Assert.Contains("site is copied to the cluster without symlinks",
            (await team.DeployAsync(Project)).OrFail().Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_may_crash_until_a_name_resolves_and_an_unhealthy_server_comes_back()
    {
        const string Project = """
            name: shop
            services:
              api:
                image: box:1
                command: sh -c 'trap "exit 0" TERM; sleep 25; httpd; while :; do sleep 0.2; done'
                healthcheck: { test: "nc -w1 api 80 && test ! -e /broken", interval: 1s, retries: 1, start_period: 1m }
                restart: on-failure
                deploy: { update_config: { monitor: 1s } }
              proxy:
                image: box:1
                command: sh -c 'timeout 1 nslookup -type=a api. | grep -q ^Name && touch /resolved && sleep 1d'
                healthcheck: { test: "test -e /resolved", interval: 1s, start_period: 1m }
                stop_signal: SIGKILL
                deploy: { restart_policy: { delay: 100ms }, update_config: { monitor: 1s } }
            """;
        (await _folder.DeployAsync(Project)).OrFail();
        await ExecAsync("api", "touch /broken");
        await Eventually.SeeAsync("a second task of api to run", 90, () => _cluster.Docker("service ps shop_api --format {{.CurrentState}}"),
            states => states.Lines is [var last, _, ..] && last.StartsWith("Running", StringComparison.Ordinal));

        var broken = await _folder.DeployAsync("""
            name: site
            services:
              web:
                image: box:1
                command: sh -c 'trap "exit 0" TERM; while :; do sleep 0.2; done'
                healthcheck: { test: [CMD, curl, localhost], interval: 1s, retries: 1 }
                deploy: { restart_policy: { delay: 100ms } }
            """, "--timeout", "20s");
        Assert.Contains("site_web did not become ready", broken.Err, StringComparison.Ordinal);
        Assert.True(broken.Err.Contains("health check", StringComparison.Ordinal), broken.Err);

        // Tasks exit as if their check had failed, and the third for another reason.
        var mixed = await _folder.DeployAsync($$"""
            name: mixed
            services:
              web:
                image: box:1
                command: sh -c 'sleep 1; echo >>/data/starts; [ `wc -l </data/starts` != 3 ] || exit 7'
                volumes: ["{{_cluster.Hosts.Folder}}/mixed:/data"]
                healthcheck: { test: [CMD, curl, localhost], interval: 1s, retries: 1 }
                deploy: { restart_policy: { delay: 100ms } }
            """);
        Assert.True(mixed.Err.Contains("health check", StringComparison.Ordinal), mixed.Err);

        // A check that needs longer than its retries allow.
        (await _folder.DeployAsync("""
            name: slow
            services:
              web:
                image: box:1
                command: sh -c 'sleep 8; touch /ready; sleep 1d'
                healthcheck: { test: "test -e /ready", interval: 1s, retries: 1, start_period: 1s }
                stop_signal: SIGKILL
                deploy: { update_config: { monitor: 1s } }
            """)).OrFail();
    }

    /// <summary>Stock managers leave the containers of a removed job.</summary>
    [Fact]
    public async Task A_running_job_ends_when_it_is_removed_or_becomes_a_server_and_with_its_project()
    {
        static string Service(string name, string mode) =>
            $$"""{{name}}: { image: "box:1", command: sleep 1d, stop_signal: SIGKILL, deploy: { mode: {{mode}} } }""";
        async Task DeployAsync(params string[] services) =>
            (await _folder.DeployAsync($"name: shop\nservices:\n  {string.Join("\n  ", services)}")).OrFail();
        async Task<string> RunningAsync() => (await ShellAsync($$$"""
            for h in h1 h2; do docker -H unix://{{{_cluster.Hosts.Folder}}}/$h/docker.sock ps --format '{{.Names}}'; done |
                cut -d. -f1 | sort | xargs
            """)).Out.Trim();
        Task SeeAsync(string expected) => Eventually.SeeAsync(expected, 60, RunningAsync, running => running == expected);

        await DeployAsync(
            Service("all", "global-job"), Service("kept", "global-job"),
            Service("one", "replicated-job"), Service("worker", "replicated-job"));
        await SeeAsync("shop_all shop_all shop_kept shop_kept shop_one shop_worker");

        await DeployAsync(Service("kept", "global-job"), Service("worker", "replicated"));
        await SeeAsync("shop_kept shop_kept shop_worker");

        string[] down = ["-H", _cluster.Peer.Socket(_cluster.Hosts), "down", "-p", "shop", "--yes", "--timeout", "60"];
        (await Command.Run(SkepTool.Program, down, _folder.Timeout)).OrFail();
        Assert.Equal("", await RunningAsync());
    }

    private async Task<CommandResult> ShellAsync(string script) =>
        (await Command.Run("bash", ["-ec", $"cd {_folder.FullName}; {script}"], TimeSpan.FromMinutes(2))).OrFail();

    /// <summary>Runs a command in each container of a service.</summary>
    private async Task<List<string>> ExecAsync(string service, string script, params string[] hosts)
    {
        List<string> lines = [];
        foreach (var host in hosts.Length > 0 ? hosts : ["h1", "h2"])
        {
            foreach (var id in await _cluster.Containers(host, $"shop_{service}"))
                lines.AddRange((await _cluster.Engine(host, $"exec {id} sh -c '{script}'")).Lines);
        }
        return lines;
    }
}
