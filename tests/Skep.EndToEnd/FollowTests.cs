using System.Diagnostics;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>The leader deploys what is pushed to a repository.</summary>
[Trait("Category", "slow")]
public sealed class FollowTests(SecondCluster second) : SecondClusterTest(second), IDisposable
{
    private const int HookPort = 9330;
    private const string Crash = "exit 3";
    private const string Page = "curl -s --unix-socket ${DOCKER_HOST#unix://} http://docker/skep/view";
    private const string CommitAndPush =
        "git add -A; git -c user.name=test -c user.email=test@example.test commit -qm next; git push -q ../shop.git main";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-repository-");
    private string _path = "";

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_push_runs_and_a_broken_one_is_taken_back()
    {
        await BeginAsync();
        await ShellAsync("echo '{ name: blog, services: { web: { image: box:1 } } }' >blog.yaml");
        await PushAsync("one", "cat /word; sleep 1d");
        Assert.Contains("create  shop_web", await ShellAsync("skep deploy --follow ../shop.git#main --plan"));
        var hook = (await ShellAsync("skep deploy --follow ../shop.git#main --yes")).Split("POST ")[1].Split('\n')[0];

        var clock = Stopwatch.StartNew();
        await PushAsync("two", "cat /word; sleep 1d");
        await SeeAsync("docker service logs --raw shop_web", "two");
        Cluster.Measure("from a push until it runs", clock.Elapsed.TotalSeconds, "s");
        await SeeAsync("skep status", "deployed (shop_web updated)");

        // Nothing takes the place of a source that works.
        Assert.Contains("no branch typo", await RefusalAsync("--follow ../shop.git#typo"));
        await ShellAsync("""
            git clone -q -b main ../shop.git ../crm; cd ../crm; sed -i '1i name: shop' compose.yaml
            git -c user.name=test -c user.email=test@example.test commit -qam named
            """);
        Assert.Contains("the project shop is already deployed from", await RefusalAsync("--follow ../crm#main"));
        Assert.Contains("shop deploys the project shop, not blog", await RefusalAsync("--follow ../shop.git#main -f blog.yaml"));
        Assert.Contains("the commit has no typo.yaml", await RefusalAsync("--follow ../shop.git#main -f typo.yaml"));
        Assert.Contains("This replaces", await ShellAsync("git push -q ../shop.git main:staging; skep deploy --follow ../shop.git#staging --plan"));
        Assert.Matches(@"\A  shop follows \S+#main: \w+ deployed .*\n?\z", await ShellAsync("skep status | grep follows"));

        await ShellAsync("docker service update -d --no-resolve-image --force --label-add a=b shop_other");
        Assert.DoesNotContain("changed by hand", await ShellAsync("skep status shop"), StringComparison.Ordinal);
        var drift = await ShellAsync("docker service update -d --no-resolve-image --env-add HOTFIX=1 shop_other; skep status shop");
        Assert.Contains("environment of shop_other was changed by hand", drift, StringComparison.Ordinal);
        await ShellAsync("docker service update -d --no-resolve-image --env-rm HOTFIX --label-rm a shop_other");
        Assert.DoesNotContain("changed by hand", await ShellAsync("skep status shop"), StringComparison.Ordinal);

        var poll = $"curl -s --noproxy '*' -X POST http://{Cluster.Hosts.Address("h1")}:{HookPort}{hook}";
        Assert.Contains("skep deploy --pause shop", await ShellAsync("skep rollback shop --yes"));
        Assert.Matches(@"\(paused\): \w+ rolled back \(release \d+ runs", await ShellAsync("skep deploy --pause shop; skep status"));
        Assert.Contains("rolled back", await ShellAsync($"{Page}/stacks"));
        Assert.Matches(@"(?s)removed \(shop has no services\).*skep deploy --unfollow shop", await ShellAsync("docker service rm shop_web shop_other; skep status"));
        await ShellAsync($"echo text >README; {CommitAndPush}; skep deploy --resume shop; {poll}");
        await SeeAsync("skep status", "which was rolled back");
        await ShellAsync($"sed -i '1i name: renamed' compose.yaml; {CommitAndPush}; {poll}");
        await SeeAsync("skep status", "failed (the commit renames the project shop to renamed");
        Assert.DoesNotContain("renamed", await ShellAsync("docker stack ls"));

        await PushAsync("one", "cat /word; sleep 1d");
        await ShellAsync("skep deploy --follow ../shop.git#main --every 1h --yes");
        await PushAsync("three", Crash);
        using var forge = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{Cluster.Hosts.Address("h1")}:{HookPort}") };
        Assert.Equal(404, (int)(await forge.PostAsync("/follow/wrong", null, TestContext.Current.CancellationToken)).StatusCode);
        Assert.Equal(202, (int)(await forge.PostAsync(hook, null, TestContext.Current.CancellationToken)).StatusCode);
        await SeeAsync("skep history --kind repository", "shop_web did not become ready");
        await Cluster.WaitForReplicas("shop_web", "1/1");
        await SeeAsync(Page, "push a commit that fixes it");
        await SeeAsync($"{Page}/stacks", "shop follows");
        await EndAsync();
    }

    [Fact]
    [Long(Part.Automation)]
    public async Task A_commit_resolves_a_tag_again_only_for_a_changed_service_or_with_pull_policy_always()
    {
        const string Image = "127.0.0.1:5000/app:latest";
        await BeginAsync();
        await ShellAsync("echo '{ version: 0.1, storage: { inmemory: {} }, http: { addr: \"127.0.0.1:5000\" } }' >../registry.yml");
        var registry = await Monitoring.ProgramAsync("docker-registry", "docker-registry");
        await Cluster.Hosts.Start("h1", "registry", registry, "serve", $"{_folder.FullName}/registry.yml");
        async Task<string> PublishAsync(int version)
        {
            await ShellAsync($"c=$(docker create box:1 true); docker commit -c 'LABEL version={version}' $c {Image}; docker rm $c");
            await SeeAsync($"docker push {Image} || true", "digest: ");
            await ShellAsync($$"""
                cat >compose.yaml <<'END'
                x-app: &app
                  image: {{Image}}
                  command: sleep 1d
                  stop_signal: KILL
                  deploy: { update_config: { monitor: 1s }, placement: { constraints: [node.hostname==h1] } }
                services:
                  web: { <<: *app, environment: [VERSION={{version}}] }
                  other: { <<: *app }
                  always: { <<: *app, pull_policy: always }
                END
                {{CommitAndPush}}
                """);
            return (await ShellAsync($"docker image inspect {Image} -f '{{{{index .RepoDigests 0}}}}'")).Trim().Split('@')[1];
        }
        try
        {
            var first = await PublishAsync(1);
            await ShellAsync("skep deploy --follow ../shop.git#main --yes");
            var second = await PublishAsync(2);
            await SeeAsync("skep releases shop --json | grep -o succeeded | wc -l", "2");
            var images = await Cluster.Docker("service inspect shop_web shop_other shop_always -f {{.Spec.TaskTemplate.ContainerSpec.Image}}");
            Assert.NotEqual(first, second);
            Assert.Equal([second, first, second], images.Lines.Select(image => image.Split('@')[1]));
            await EndAsync();
        }
        finally
        {
            await Cluster.Hosts.Stop("h1", "registry");
        }
    }

    [Fact]
    [Long(Part.Automation)]
    public async Task Files_of_sops_are_decrypted()
    {
        await BeginAsync(await TestPrograms.FromCondaAsync("go-sops", "sops"), await Monitoring.ProgramAsync("age", "age-keygen"));
        await ShellAsync("age-keygen -o ../key; echo PIN=4711 >.env; sops -e -i --age $(age-keygen -y ../key) .env");
        await PushAsync("hidden", "echo $$(cat /word) ${PIN}; sleep 1d", "sops -e -i --age $(age-keygen -y ../key) word");
        Assert.Contains("cannot be decrypted without --sops-key", await ShellAsync("! skep deploy --follow ../shop.git#main --yes 2>&1"));
        await ShellAsync("skep deploy --follow ../shop.git#main --sops-key ../key --yes");
        await SeeAsync("docker service logs --raw shop_web", "hidden 4711");

        // The name of this file says nothing about its format, and only the commit's variables count.
        await ShellAsync("""
            sops="sops -e -i --age $(age-keygen -y ../key)"
            echo TOKEN=t0815 >.env.production; $sops --input-type dotenv --output-type dotenv .env.production
            age-keygen -o ../other; mkdir staging; echo 'a: b' >staging/users.yaml
            sops -e -i --age $(age-keygen -y ../other) staging/users.yaml
            """);
        await WriteAsync("""
            services:
              web: { image: "box:1", command: [sh, -c, "cat /run/secrets/token; echo; sleep 1d"], stop_signal: KILL, secrets: [token] }
            secrets: { token: { environment: TOKEN } }
            """);
        const string Follow = "--follow ../shop.git#main --sops-key ../key --env-file .env.production";
        await ShellAsync($"{CommitAndPush}; TOKEN=mine skep deploy {Follow} --yes");
        await SeeAsync("docker service logs --raw shop_web", "t0815");

        await ShellAsync($"sed -i 's|secrets: .token.|volumes: [./staging:/conf:ro]|' compose.yaml; {CommitAndPush}");
        Assert.Contains("failed (staging/users.yaml cannot be decrypted", await RefusalAsync(Follow));

        // A decrypted file in a mounted folder must not become a config, which anybody can read.
        await ShellAsync($"""
            echo 'login: hunter2' >staging/users.yaml; sops -e -i --age $(age-keygen -y ../key) staging/users.yaml
            echo public >staging/motd; sed -i 's|/run/secrets/token|/conf/users.yaml|' compose.yaml
            {CommitAndPush}; skep deploy {Follow} --yes
            """);
        await SeeAsync("docker service logs --raw shop_web", "hunter2");
        var configs = await ShellAsync("docker config inspect --pretty $(docker config ls -q --filter name=shop_staging)");
        Assert.Contains("public", configs);
        Assert.DoesNotContain("hunter2", configs);
        await EndAsync();
    }

    [Fact]
    [Long(Part.Automation)]
    public async Task A_commit_fails_for_what_its_checkout_lacks()
    {
        const string Follow = "--follow ../shop.git#main";
        await BeginAsync();
        await ShellAsync("""
            mkdir theme assets app
            printf '[submodule "theme"]\npath = theme\nurl = ../theme.git\n' >.gitmodules
            git update-index --add --cacheinfo 160000,1111111111111111111111111111111111111111,theme
            printf 'version https://git-lfs.github.com/spec/v1\noid sha256:%064d\nsize 5\n' 0 >assets/logo.png
            printf 'FROM box:1\nCOPY . /app\n' >Dockerfile
            """);
        async Task PushWithAsync(string setting)
        {
            await WriteAsync($$"""services: { web: { image: "box:1", command: sleep 1d, stop_signal: KILL, {{setting}} } }""");
            await ShellAsync(CommitAndPush);
        }

        (string Setting, string Reason)[] cases =
        [
            ("volumes: [./theme/css:/css]", "theme is a Git submodule"),
            ("env_file: theme/env", "theme is a Git submodule"),
            ("volumes: [./assets:/assets]", "assets/logo.png is stored in Git LFS"),
            ("build: .", "theme is a Git submodule"),
            ("volumes: [../shared:/shared]", "../shared, which is outside the repository"),
            ("environment: [\"PW=${DB_PASSWORD}\"]", "no value for DB_PASSWORD"),
        ];
        foreach (var (setting, reason) in cases)
        {
            await PushWithAsync(setting);
            Assert.Contains(reason, await ShellAsync($"! DB_PASSWORD=mine skep deploy {Follow} --plan 2>&1"));
        }
        Assert.Contains("failed (no value for DB_PASSWORD", await RefusalAsync(Follow));
        Assert.DoesNotContain("shop", await ShellAsync("docker stack ls"));

        // What the project does not use may be missing.
        await PushWithAsync("environment: [\"PW=${DB_PASSWORD:-}\"]");
        await ShellAsync("mv compose.yaml prod.yaml; echo COMPOSE_FILE=prod.yaml >.env; " + CommitAndPush);
        await ShellAsync($"skep deploy {Follow} --yes");
        await SeeAsync("skep history --kind repository", "note: services.web.image: cannot look up box:1");
        await EndAsync();
    }

    [Fact]
    [Long(Part.Automation)]
    public async Task A_private_repository_is_read_with_a_token_and_its_forge_is_told()
    {
        await BeginAsync(await TestPrograms.FromCondaAsync("gitea", "gitea"));
        var (forge, home) = ($"{Cluster.Hosts.Address("h2")}:3000", _folder.CreateSubdirectory("gitea").FullName);
        await File.WriteAllTextAsync($"{home}/app.ini", $"""
            I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
            [server]
            ROOT_URL = http://{forge}/
            DISABLE_SSH = true
            [database]
            DB_TYPE = sqlite3
            [security]
            INSTALL_LOCK = true
            [repository]
            ENABLE_PUSH_CREATE_USER = true
            [cron.update_checker]
            ENABLED = false
            """);
        var gitea = $"gitea -w {home} -c {home}/app.ini";
        await ShellAsync($"{gitea} migrate; {gitea} admin user create --username team --random-password --must-change-password=false --email team@example.test; {gitea} admin user generate-access-token -u team --scopes write:repository --raw | tail -1 >../token");
        await Cluster.Hosts.Start("h2", "gitea", ["env", _path, .. gitea.Split(' '), "web"]);
        try
        {
            await SeeAsync($"curl -s http://{forge}/api/healthz || true", "pass");
            var (push, status) = ($"git push -q http://team:$(cat ../token)@{forge}/team/shop.git main", $"curl -su team:$(cat ../token) http://{forge}/api/v1/repos/team/shop/commits/main/status");
            await PushAsync("one", "sleep 1d");
            Assert.Contains("--token-file", await ShellAsync($"{push}; ! skep deploy --follow http://{forge}/team/shop.git --yes 2>&1"));
            await ShellAsync($"skep deploy --follow http://{forge}/team/shop.git --token-file ../token --forge gitea --yes");
            Assert.Contains("\"state\":\"success\"", await ShellAsync(status));
            Assert.Matches("\"context\":\"skep/[^/\"]+/shop\"", await ShellAsync(status));
            await PushAsync("two", Crash);
            await SeeAsync($"{push}; {status}", "\"state\":\"failure\"");
            await EndAsync();
        }
        finally
        {
            await Cluster.Hosts.Stop("h2", "gitea");
        }
    }

    /// <summary>Gives the manager docker compose and these programs, and makes the repository.</summary>
    private async Task BeginAsync(params string[] programs)
    {
        OnlySkepd("stock managers follow nothing");
        var hosts = Cluster.Hosts;
        var folders = programs.Prepend(SkepTool.Program).Select(Path.GetDirectoryName);
        _path = $"PATH={string.Join(':', folders)}:{await TestPrograms.PathWithComposeAsync()}";
        await hosts.Stop("h1", "skepd");
        await hosts.Start("h1", "skepd", "env", _path, SkepdPeer.Program, "-H", Cluster.Peer.Socket(hosts), "--engine", hosts.EngineSocket("h1"), "--data-dir", $"{hosts.Folder}/h1/skep", "--hook-addr", $"{hosts.Address("h1")}:{HookPort}");
        await SeeAsync("skep status || true", "2 of 2 nodes ready");
        await ShellAsync("git init -q --bare ../shop.git; git init -q -b main");
    }

    /// <summary>Restarts the manager with its usual options, which the other tests of this cluster need.</summary>
    private async Task EndAsync()
    {
        await ShellAsync("skep deploy --unfollow shop; docker stack rm shop");
        await Cluster.Hosts.Stop("h1", "skepd");
        await Cluster.Peer.Start(Cluster.Hosts);
        await Cluster.EveryEngineHears();
    }

    private Task<string> PushAsync(string word, string command, string before = "") => ShellAsync($$"""
        cat >compose.yaml <<'END'
        x-deploy: &deploy { update_config: { monitor: {{(command == Crash ? "10s" : "1s")}} } }
        services:
          web: { image: "box:1", command: [sh, -c, "{{command}}"], stop_signal: KILL, deploy: *deploy, secrets: [{ source: word, target: /word }] }
          other: { image: "box:1", command: "sleep 1d", stop_signal: KILL, deploy: { update_config: { monitor: 1s } }, volumes: ["./conf:/conf:ro", "./data:/data"] }
        secrets: { word: { file: ./word } }
        END
        echo {{word}} >word; echo same >conf; {{before}}
        {{CommitAndPush}}
        """);

    private Task WriteAsync(string project) => File.WriteAllTextAsync($"{_folder.FullName}/work/compose.yaml", project);

    private Task<string> RefusalAsync(string options) => ShellAsync($"! skep deploy {options} --yes 2>&1");

    private async Task SeeAsync(string script, string words) =>
        TestContext.Current.TestOutputHelper?.WriteLine(await Eventually.SeeAsync(words, 180, () => ShellAsync($"sleep 0.5; {script}"), said => said.Contains(words, StringComparison.Ordinal)));

    private async Task<string> ShellAsync(string script) =>
        (await Command.Run("env", ["-C", _folder.CreateSubdirectory("work").FullName, _path, $"DOCKER_HOST={Cluster.Peer.Socket(Cluster.Hosts)}", "sh", "-ec", script], TimeSpan.FromMinutes(3))).OrFail().Out;
}
