using System.Text.RegularExpressions;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Compose;

/// <summary>Files and folders that configs cannot hold, and that the system image brings to the nodes.</summary>
[Trait("Category", "slow")]
public sealed class SystemImageMountTests : IAsyncLifetime
{
    /// <summary>Prints the name, type, mode and owner of everything in the current folder, and the files' hashes.</summary>
    private const string Listing = "export LC_ALL=C; find . | sort | xargs stat -c \"%n %F %a %u:%g\"; "
        + "find . -type f | sort | xargs sha256sum; find . -type l | sort | xargs -r -n1 readlink";

    private Cluster _cluster = null!;
    private ComposeFolder _folder = null!;

    private string Manager => _cluster.Peer.Socket(_cluster.Hosts);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _folder?.Dispose();
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    [Fact]
    [Long(Part.Folders)]
    public async Task A_large_file_is_mounted_alone_edited_and_rolled_back_on_Docker_26()
    {
        await StartAsync("26");
        const string Project = """
            name: shop
            services:
              web:
                image: box:1
                command: sleep 1d
                volumes: ["./geo.db:/etc/geo.db:ro", "./keys.db:/etc/keys.db:ro"]
                stop_signal: SIGKILL
                deploy: { mode: global, update_config: { monitor: 1s } }
            """;
        const string Probe = "stat -c \"%n %F %a %u:%g\" geo.db keys.db; sha256sum geo.db keys.db";
        async Task<string> DeployAsync()
        {
            await ShellAsync("head -c 3000000 /dev/urandom >geo.db; head -c 1100000 /dev/urandom >keys.db");
            await ShellAsync("chown 1000:1001 geo.db keys.db; chmod 755 geo.db; chmod 600 keys.db");
            (await _folder.DeployAsync(Project)).OrFail();
            var expected = (await ShellAsync(Probe)).Out;
            Assert.Equal([expected, expected], await ExecAsync($"cd /etc; {Probe}"));
            return expected;
        }

        var first = await DeployAsync();
        Assert.Equal(["read-only\n", "read-only\n"], await ExecAsync("tee -a /etc/geo.db </etc/hostname >/dev/null || echo read-only"));
        Assert.Contains("nothing to do", (await _folder.DeployAsync(Project)).OrFail().Out, StringComparison.Ordinal);
        Assert.NotEqual(first, await DeployAsync());
        (await Command.Run(SkepTool.Program, ["-H", Manager, "rollback", "shop", "--yes"], _folder.Timeout)).OrFail();
        Assert.Equal([first, first], await ExecAsync($"cd /etc; {Probe}"));
    }

    [Fact]
    public async Task A_large_file_is_refused_on_Docker_20_before_anything_changes()
    {
        await StartAsync("20");
        const string Project = """
            name: shop
            services:
              web:
                image: box:1
                command: sleep 1d
                volumes: ["./geo.db:/etc/geo.db:ro"]
                stop_signal: SIGKILL
                deploy: { update_config: { monitor: 1s } }
            """;
        var engine = (await _cluster.Engine("h1", "version -f {{.Server.Version}}")).Out.Trim();
        Assert.SkipWhen(int.Parse(engine.Split('.')[0], null) >= 26, $"the system's engine is {engine}");
        async Task<string> StateAsync() => (await ShellAsync($$$"""
            export DOCKER_HOST={{{Manager}}}
            for kind in service config secret network volume image; do docker $kind ls -q | sort; done
            docker service inspect shop_web -f '{{.Version.Index}}'
            """)).Out;

        // The largest config.
        await ShellAsync("head -c 1023999 /dev/urandom >geo.db");
        (await _folder.DeployAsync(Project)).OrFail();
        var (before, sum) = (await StateAsync(), (await ShellAsync("sha256sum <geo.db")).Out);

        await ShellAsync("echo >>geo.db");
        var refusal = await _folder.DeployAsync(Project);
        Assert.Equal(1, refusal.ExitCode);
        Assert.Matches(
            @"compose\.yaml:6: services\.web\.volumes: /etc/geo\.db is too large .* needs Docker 26\. "
                + "Upgrade the engine, or mount the file's folder",
            refusal.Err);
        Assert.Equal(before, await StateAsync());
        Assert.Equal([sum], await ExecAsync("sha256sum </etc/geo.db"));
    }

    [Fact]
    [Long(Part.Folders)]
    public async Task GitOps_ships_a_folder_exactly_as_a_local_deployment_would()
    {
        Assert.SkipUnless(Peer.FromEnvironment() is SkepdPeer, "stock managers follow nothing");
        await StartAsync(engineVersion: null);
        var hosts = _cluster.Hosts;
        await hosts.Stop("h1", "skepd");
        // The files of a checkout must not depend on how skepd was started.
        await hosts.Start("h1", "skepd", "env", $"PATH={await TestPrograms.PathWithComposeAsync()}",
            "sh", "-c", "umask 077; exec \"$@\"", "-",
            SkepdPeer.Program, "-H", Manager, "--engine", hosts.EngineSocket("h1"), "--data-dir", $"{hosts.Folder}/h1/skep");
        await SeeAsync("status", "2 of 2 nodes ready");

        _folder.Write("shop/compose.yaml", """
            services:
              web:
                image: box:1
                command: sleep 1d
                user: "1000"
                volumes: ["./site:/www:ro"]
                stop_signal: SIGKILL
                deploy: { mode: global, update_config: { monitor: 1s } }
            """);
        async Task<string> PushAsync(string edit) => (await ShellAsync($"""
            cd shop/site; {edit}
            git add -A ..; git -c user.name=test -c user.email=test@example.test commit -qm next
            git push -q {_folder.FullName}/shop.git main
            {Listing}
            """)).Out;
        await ShellAsync("git init -q --bare shop.git; git init -q -b main shop; mkdir -p shop/site/lib");

        // These travel as a secret.
        var small = await PushAsync("touch lib/__init__.py; echo 1 >index.html; echo true >run; chmod +x run; ln -s index.html home");
        await SkepAsync($"deploy --follow {_folder.FullName}/shop.git#main --yes");
        Assert.Equal([small, small], await ExecAsync($"cd /www; {Listing}"));

        // These need a layer in the built-in registry.
        var large = await PushAsync("head -c 5000000 /dev/urandom >video; echo 2 >index.html; rm run");
        var commit = (await ShellAsync("git -C shop rev-parse --short=7 HEAD")).Out.Trim();
        Assert.Matches($@"{commit}\w* deployed", await SeeAsync("status", $@"{commit}\w* (deployed|failed)"));
        Assert.Equal([large, large], await ExecAsync($"cd /www; {Listing}"));
        Assert.Contains("nothing to do", await SkepAsync("deploy -f shop/compose.yaml --dry-run"), StringComparison.Ordinal);
    }

    private async Task StartAsync(string? engineVersion)
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        _cluster = new() { EngineVersion = engineVersion };
        _folder = new(_cluster) { Timeout = TimeSpan.FromMinutes(8) };
        await _cluster.NeedAsync();
        Assert.Null(_cluster.Failure);
        await Monitoring.LoadImageAsync(_cluster.Hosts, "volume image");
    }

    private async Task<CommandResult> ShellAsync(string script) =>
        (await Command.Run("bash", ["-ec", $"umask 022; cd {_folder.FullName}; {script}"], _folder.Timeout)).OrFail();

    private async Task<string> SkepAsync(string line) =>
        (await ShellAsync($"PATH='{await TestPrograms.PathWithComposeAsync()}' {SkepTool.Program} -H {Manager} {line}")).Out;

    private Task<string> SeeAsync(string line, string pattern) =>
        Eventually.SeeAsync(pattern, 300, () => SkepAsync($"{line} || true; sleep 1"), said => Regex.IsMatch(said, pattern));

    /// <summary>The output of a command in each container of shop_web.</summary>
    private async Task<List<string>> ExecAsync(string script)
    {
        List<string> outputs = [];
        foreach (var host in (string[])["h1", "h2"])
        {
            // A former task keeps running for 2 s after it has left DNS, which may be after the deployment.
            var ids = await Eventually.SeeAsync(
                "the former task to stop", 10, () => _cluster.Containers(host, "shop_web"), ids => ids.Length <= 1);
            foreach (var id in ids)
                outputs.Add((await _cluster.Engine(host, $"exec {id} sh -c '{script}'")).Out);
        }
        return outputs;
    }
}
