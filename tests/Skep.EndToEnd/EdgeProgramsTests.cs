using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Real programs behind the reverse proxy, and real Traefik in its place.</summary>
[Trait("Category", "slow")]
[Long(Part.Proxy)]
public sealed class EdgeProgramsTests : IAsyncDisposable
{
    /// <summary>Engines accept any certificate of a registry with this name.</summary>
    private const string Host = "localhost";

    private const string Password = "password1";

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(5);

    private Cluster _cluster = new();

    private string Socket => _cluster.Peer.Socket(_cluster.Hosts);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Gitea_works_with_git_docker_and_a_browser()
    {
        Assert.SkipWhen(_cluster.Unavailable is not null || Chromium.Path is null, _cluster.Unavailable ?? "there is no Chromium");
        // With the containerd image store, the engine verifies the certificate of the registry's token service.
        _cluster = new() { EngineVersion = Hosts.DefaultEngine == "newest" ? "28" : null };
        await _cluster.NeedAsync();
        var (image, address) = (await Monitoring.LoadAgentAsync(_cluster.Hosts, "h1", "h2"), _cluster.Hosts.Address("h2"));
        (await Command.Run(SkepTool.Program,
            ["-H", Socket, "edge", "up", "--image", image, "--authority", "internal", "--docker-socket", Socket["unix://".Length..]], s_timeout)).OrFail();
        using var folder = new ComposeFolder(_cluster);
        await StartGiteaAsync();
        folder.Write("root.crt", (await Eventually.SeeAsync("the CA", 30,
            () => SkepTool.Try("-H", Socket, "edge", "certificate", "root"), answer => answer.ExitCode == 0)).Out);

        (await Command.Run("bash", ["-ec", $$"""
            cd {{folder.FullName}}
            api() { curl -fsS --cacert root.crt --resolve {{Host}}:443:{{address}} -u team:{{Password}} "$@"; }
            for _ in $(seq 60); do api https://{{Host}}/api/healthz && break; sleep 2; done
            api -d name=shop https://{{Host}}/api/v1/user/repos
            export GIT_SSL_CAINFO=$PWD/root.crt
            git() { command git -c http.curloptResolve={{Host}}:443:{{address}} -c user.name=a -c user.email=a@example.test "$@"; }
            git init -q -b größe code; echo Frühling >code/März.txt; head -c 8000000 /dev/urandom >code/large
            git -C code add .; git -C code commit -qm first
            # Debian 12's libcurl 7.88 corrupts large HTTP/2 uploads, to Traefik too. The browser makes one below.
            git -C code -c http.version=HTTP/1.1 push -q https://team:{{Password}}@{{Host}}/team/shop größe
            git clone -q -b größe https://{{Host}}/team/shop copy; cmp code/large copy/large
            export DOCKER_HOST={{_cluster.Hosts.EngineSocket("h1")}} DOCKER_CONFIG=$PWD/docker
            echo {{Password}} | docker login -u team --password-stdin {{Host}}
            docker tag box:1 {{Host}}/team/box:1; docker push -q {{Host}}/team/box:1
            docker rmi {{Host}}/team/box:1; docker pull -q {{Host}}/team/box:1
            """], s_timeout)).OrFail();

        await using var browser = await Chromium.StartAsync("--ignore-certificate-errors", $"--host-resolver-rules=MAP {Host} {address}");
        var page = await browser.OpenAsync(new($"https://{Host}/team/shop/src/branch/größe"));
        await Eventually.SeeAsync("the repository's page", 30, page.TextAsync, text => text.Contains("März.txt", StringComparison.Ordinal));
        await page.EvaluateAsync("""
            document.cookie = 'city=Köln; path=/';
            for (let i = 0; i < 120; i++) document.cookie = `c${i}=v; path=/`;
            // Chromium aborts requests when another test adds a network device.
            const get = (path, tries = 5) => fetch(`/team/shop/${path}`)
                .catch(error => tries > 1 ? get(path, tries - 1) : Promise.reject(`${path.slice(0, 30)}: ${error}`));
            Promise.all(['raw/branch/größe/März.txt', 'archive/größe.zip', `?q=${'a'.repeat(20000)}`].map(path => get(path)))
                .then(async all => window.result = `${all.map(one => one.status)} ${await all[0].text()}`, error => window.result = `${error}`);
            ''
            """);
        var result = await Eventually.SeeAsync("the downloads", 30, () => page.EvaluateAsync("window.result ?? ''"), text => text.Length > 0);
        Assert.Equal("200,200,200 Frühling\n", result);

        await page.EvaluateAsync($$"""
            const sent = new Uint8Array(8e6).map(() => Math.random() * 256), blob = '/api/packages/team/generic/shop/1/blob';
            const headers = { Authorization: `Basic ${btoa('team:{{Password}}')}` };
            const call = (options, tries = 5) => fetch(blob, { headers, ...options })
                .catch(error => tries > 1 ? call(options, tries - 1) : Promise.reject(error));
            call({ method: 'PUT', body: sent }).then(() => call({})).then(response => response.bytes())
                .then(got => window.upload = `${sent.every((byte, at) => byte === got[at])}`, error => window.upload = `${error}`);
            ''
            """);
        Assert.Equal("true", await Eventually.SeeAsync("the upload", 60, () => page.EvaluateAsync("window.upload ?? ''"), text => text.Length > 0));
    }

    [Fact]
    public async Task The_example_runs_real_Traefik_on_these_managers()
    {
        Assert.SkipWhen(_cluster.Unavailable is not null, _cluster.Unavailable ?? "");
        await _cluster.NeedAsync();
        using var folder = new ComposeFolder(_cluster);
        (await Command.Run("bash", ["-ec", $$"""
            cd {{folder.FullName}}; mkdir root; cp -L {{await TestPrograms.FromCondaAsync("traefik=3.7", "traefik")}} root/
            for library in $(ldd root/traefik /bin/true | grep -oE '\s/[^ ]*'); do cp -L --parents "$library" root; done
            tar -C root -c . | docker -H {{_cluster.Hosts.EngineSocket("h1")}} import -c 'ENTRYPOINT ["/traefik"]' - traefik:v3.7
            rm -r root
            """], s_timeout)).OrFail();
        await _cluster.Docker("network create --driver overlay traefik");
        await _cluster.Docker($"{Cluster.Create} --name app --network traefik --label traefik.enable=true "
            + "--label 'traefik.http.routers.app.rule=Host(`app.test`)' --label traefik.http.services.app.loadbalancer.server.port=8000 "
            + "box:1 sh -c 'mkdir /www; echo hello >/www/index.html; httpd -f -p 8000 -h /www'");

        folder.Write(".env", $"MANAGER_SOCKET={Socket["unix://".Length..]}\n");
        (await folder.DeployAsync(await File.ReadAllTextAsync($"{Hosts.Repository}/examples/traefik/compose.yaml"))).OrFail();

        await Eventually.SeeAsync("the application", 30,
            () => Command.Run("curl", ["-sH", "Host: app.test", $"http://{_cluster.Hosts.Address("h1")}/"], s_timeout), answer => answer.Out == "hello\n");
    }

    /// <summary>It uses this machine's git and libraries.</summary>
    private async Task StartGiteaAsync()
    {
        var settings = $"I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true\n[server]\nROOT_URL = https://{Host}/\nOFFLINE_MODE = true\nDISABLE_SSH = true\n[security]\nINSTALL_LOCK = true\n"
            + "[database]\nDB_TYPE = sqlite3\n[cron.update_checker]\nENABLED = false\n";
        var script = $"""
            mkdir -p /tmp; cd /data; echo '{settings}' >app.ini
            /gitea -c /data/app.ini migrate
            /gitea -c /data/app.ini admin user create --username team --password {Password} --email a@example.test --must-change-password=false
            exec /gitea -c /data/app.ini web
            """;
        (string Source, string Target)[] binds =
            [(await TestPrograms.FromCondaAsync("gitea", "gitea"), "/gitea"), ("/usr", "/usr"), ("/usr/lib", "/lib"), ("/usr/lib64", "/lib64")];
        var mounts = string.Join(' ', binds.Select(bind => $"--mount type=bind,src={bind.Source},dst={bind.Target},ro"));
        await _cluster.Docker($"{Cluster.Create} --name gitea --network skep-edge_services --label skep.ports={Host}:3000/https {mounts} "
            + "--mount type=volume,dst=/data -e USER=git -e HOME=/data -e GITEA_WORK_DIR=/data "
            + $"box:1 sh -c 'echo {Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(script))} | base64 -d | sh'");
    }
}
