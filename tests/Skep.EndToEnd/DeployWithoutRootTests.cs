using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>
/// A pipeline and a team do their everyday work with only a certificate. m1 manages, m2 is the team's, and m3 builds.
/// </summary>
[Long(Part.Deployments)]
public sealed class DeployWithoutRootTests
{
    private const string Compose = """
        name: shop
        services:
          web:
            build: .
            init: true
            environment: { GREETING: hello }
            secrets: [key]
            volumes: ["data:/data"]
            depends_on: { migrate: { condition: service_completed_successfully } }
            x-backup: { schedule: yearly, verify: never }
            healthcheck: { test: [CMD, busybox, "true"], interval: 1s }
          migrate:
            build: .
            command: [busybox, echo, migrated]
        secrets: { key: { file: Dockerfile } }
        volumes: { data: {} }
        """;

    private Machines _machines = null!;
    private string _path = "";

    [Fact]
    public async Task A_deployer_builds_its_project_and_a_team_also_enters_it()
    {
        Machines.SkipUnlessPossible();
        _path = await TestPrograms.PathWithComposeAsync();
        await using var machines = _machines = await Machines.Up(3, hasEngines: true);
        await AdminAsync($"""
            skep up --accept-new-hosts --firewall --managers 1 root@{machines.Address("m[1:2]")}
            docker node update --availability active m1
            skep namespace create team-a --nodes m2 --yes
            skep access grant ci --project shop --pem ci
            skep access grant bob --namespace team-a --pem bob
            skep access grant eve --namespace team-a --role viewer --pem eve
            skep access grant sam --role viewer --pem sam
            mkdir shop; cp /bin/busybox shop; ln -s busybox shop/sh
            """);
        await File.WriteAllTextAsync($"{machines.Home}/shop/compose.yaml", Compose);
        await WriteVersionAsync("first");
        Assert.Contains("An admin can start it: skep image up", (await AsAsync("ci", "skep deploy --yes")).Err);
        await AdminAsync("skep image up; skep volume enable-backups --yes --to node:m1 --key-file key");

        await DeployTwiceAsync("ci");
        Assert.Equal("second", (await AsAsync("ci", "skep run web busybox cat /version </dev/null")).OrFail().Out.Trim());
        Assert.Contains("cannot read stdin", (await AsAsync("ci", "echo row | skep run web busybox cat")).Err);
        Assert.Contains(" ci@", (await AsAsync("ci", "skep releases")).OrFail().Out);
        Assert.Contains("for the project shop", (await AsAsync("ci", "skep releases bank")).Err);
        Assert.Contains("shop_web", (await AsAsync("ci", "skep why shop_web")).OrFail().Out);
        (await AsAsync("ci", "skep why shop")).OrFail();
        Assert.Contains("cannot check the cluster", (await AsAsync("ci", "skep doctor")).Err);
        Assert.Contains("docker tag tool:1 shop/tool:1", (await AsAsync("ci", "skep image push tool:1")).Err);
        Assert.Contains("your role is deployer:shop", (await AsAsync("ci", "skep volume snapshots shop_data")).Err);
        foreach (var refused in (string[])["skep deploy --yes -p bank", "docker ps", "docker service rm skep-images_store", "skep access ls", "skep exec web sh"])
            Assert.NotEqual(0, (await AsAsync("ci", refused)).ExitCode);

        await DeployTwiceAsync("bob");
        Assert.Equal("m2", (await AsAsync("bob", "docker service ps --filter desired-state=running --format {{.Node}} shop_web")).OrFail().Out.Trim());
        Assert.Equal("second", (await AsAsync("bob", "skep exec web busybox cat /version")).OrFail().Out.Trim());
        var piped = await AsAsync("bob", "echo row | skep exec web sh -c \"busybox cat >/data/rows; busybox sleep 1; echo done; exit 3\"");
        Assert.Equal((3, "done"), (piped.ExitCode, piped.Out.Trim()));
        Assert.Equal(["row", "more"], (await AsAsync("bob", "echo more | skep run web busybox cat /data/rows -")).OrFail().Lines);
        Assert.Contains("shop_web", (await AsAsync("bob", "docker inspect shop_web")).OrFail().Out);

        const string Container = "$(docker service ps -q --filter desired-state=running shop_web | xargs docker inspect --format {{.Status.ContainerStatus.ContainerID}})";
        Assert.Contains("only admins", (await AsAsync("bob", $"docker exec --privileged {Container} sh")).Err);
        var foreign = (await machines.Lab("exec", "m1", "docker", "ps", "-q", "--no-trunc", "--filter", "name=shop_web")).OrFail().Out.Trim();
        Assert.NotEqual(0, (await AsAsync("bob", $"docker exec {foreign} busybox true")).ExitCode);
        Assert.All((await AsAsync("bob", "skep image ls")).OrFail().Lines.Skip(1),
            line => Assert.StartsWith("ns.team-a/shop/", line));
        Assert.Contains("exec in service shop_web@team-a", await AdminAsync("skep history --by bob"));
        Assert.Contains("needs the role developer", (await AsAsync("eve", "skep exec web sh")).Err);
        Assert.Contains("only admins can read its key", (await AsAsync("sam", "skep doctor")).Out);

        await BackUpAndRemoveAsync("ci", "m1", "shop_data");
        (await AsAsync("ci", "skep deploy --yes && skep run web busybox touch /data/new </dev/null")).OrFail();
        // A volume that was deleted on purpose starts a new series.
        (await AsAsync("ci", "skep volume backup --yes")).OrFail();
        (await AsAsync("ci", "skep volume backup --yes --force shop_data")).OrFail();
        await BackUpAndRemoveAsync("bob", "m2", "ns.team-a.shop_data");
        await FailWithOldAliasAsync();
    }

    [Fact]
    public async Task A_service_with_host_access_gets_only_what_an_admin_has_written_or_accepted()
    {
        const string Plain = """
            name: shop
            services:
              web: { build: ., init: true, volumes: ["data:/data"] }
            volumes: { data: {} }
            """;
        Machines.SkipUnlessPossible();
        _path = await TestPrograms.PathWithComposeAsync();
        await using var machines = _machines = await Machines.Up(3, hasEngines: true);
        await AdminAsync($"""
            skep up --accept-new-hosts --managers 1 root@{machines.Address("m1")}
            skep image up
            skep access grant ci --project shop --pem ci
            skep access grant ops --role operator --pem ops
            skep access grant boss --pem boss
            mkdir shop; cp /bin/busybox shop; ln -s busybox shop/sh
            """);
        await File.WriteAllTextAsync($"{machines.Home}/shop/compose.yaml", Plain);
        await WriteVersionAsync("deployer");
        (await AsAsync("ci", "skep deploy --yes && skep run web busybox touch /data/planted </dev/null")).OrFail();

        await File.WriteAllTextAsync($"{machines.Home}/shop/compose.yaml",
            Plain.Replace("init: true", "init: true, cap_add: [NET_ADMIN]"));
        await WriteVersionAsync("admin");
        var refusal = (await AsAsync("boss", "skep deploy --yes")).Err;
        Assert.Contains("the volume shop_data was written by a deployer", refusal);
        Assert.Contains("an image of shop/web was written by a deployer", refusal);
        Assert.NotEqual(0, (await AsAsync("ops", "docker config rm shop_data.volume-writer")).ExitCode);

        // Deleting the volume removes its record.
        await AdminAsync("skep down -p shop --volumes --yes");
        refusal = (await AsAsync("boss", "skep deploy --yes")).Err;
        Assert.DoesNotContain("the volume shop_data was written", refusal);
        var accept = System.Text.RegularExpressions.Regex.Match(refusal, @"docker config rm \S+\.image-writer").Value;
        (await AsAsync("boss", $"{accept} && skep deploy --yes")).OrFail();

        foreach (var user in (string[])["ci", "ops"])
        {
            var guest = await AsAsync(user, "docker service create -d --no-resolve-image --name shop_guest "
                + "--label com.docker.stack.namespace=shop --mount src=shop_data,dst=/d guest");
            Assert.Contains("whose files reach shop_web", guest.Err);
        }
        await WriteVersionAsync("deployer again");
        Assert.Contains("only admins", (await AsAsync("ci", "skep deploy --yes")).Err);
        Assert.Equal("admin", (await AdminAsync("skep exec -p shop web busybox cat /version")).Trim());
        Assert.DoesNotContain("planted", await AdminAsync("skep exec -p shop web busybox ls /data"));
    }

    /// <summary>Release 0.3.0 put aliases on the proxy's network, where a deployer cannot restore them.</summary>
    private async Task FailWithOldAliasAsync()
    {
        await AdminAsync("""
            docker network create -d overlay skep-edge_services
            docker service update -q --network-add name=skep-edge_services,alias=front shop_web
            """);
        await File.AppendAllTextAsync($"{_machines.Home}/shop/Dockerfile", "CMD [\"busybox\", \"false\"]\n");
        Assert.Contains("Rolled back", (await AsAsync("ci", "skep deploy --yes")).Err);
        await AdminAsync("skep exec -p shop web busybox nslookup -type=a front.shop_skep-names");
    }

    private async Task BackUpAndRemoveAsync(string user, string node, string volume)
    {
        Assert.Contains("migrated", (await AsAsync(user, "skep logs migrate")).OrFail().Out);
        (await AsAsync(user, "skep rollback --yes && skep run web busybox cp /version /data </dev/null")).OrFail();
        Assert.Equal("first", (await AsAsync(user, "skep run web busybox cat /data/version </dev/null")).OrFail().Out.Trim());
        var snapshot = (await AsAsync(user, "skep volume backup --yes")).OrFail().Out.Trim()[^8..];
        Assert.Contains(snapshot, await AdminAsync($"skep volume snapshots {volume}"));

        Assert.Contains($"removed the volume shop_data on {node}",
            (await AsAsync(user, "skep down --volumes --yes")).OrFail().Out);
        Assert.DoesNotContain("shop_data", (await _machines.Lab("exec", node, "docker", "volume", "ls")).OrFail().Out);
        Assert.Contains("nothing to do", (await AsAsync(user, "skep down --volumes --yes")).OrFail().Out);
    }

    private async Task DeployTwiceAsync(string user)
    {
        foreach (var version in (string[])["first", "second"])
        {
            await WriteVersionAsync(version);
            Assert.Contains("on m3", (await AsAsync(user, "skep deploy --yes")).OrFail().Out);
        }
        Assert.Contains("up to date", (await AsAsync(user, "skep deploy --yes")).OrFail().Out);
    }

    private async Task WriteVersionAsync(string version)
    {
        await File.WriteAllTextAsync($"{_machines.Home}/shop/version", $"{version}\n");
        await File.WriteAllTextAsync($"{_machines.Home}/shop/Dockerfile", "FROM scratch\nCOPY busybox sh /bin/\nCOPY version /\nCMD [\"busybox\", \"sleep\", \"1d\"]\n");
    }

    private async Task<string> AdminAsync(string script) =>
        (await _machines.Operator("sh", $"-fec 'PATH={_machines.Home}/bin:{Path.GetDirectoryName(SkepTool.Program)}:{_path}\n{script}'", 600)).OrFail().Out;

    /// <summary>Without the operator's ssh key.</summary>
    private Task<CommandResult> AsAsync(string user, string script) => _machines.Operator("env",
        $"-C shop HOME={_machines.Home}/{user} PATH={Path.GetDirectoryName(SkepTool.Program)}:{_path} SKEP_BUILD_HOST=unix://{_machines.Root("m3")}/run/docker.sock "
        + $"DOCKER_HOST=tcp://{_machines.Address("m1")}:2376 DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH={_machines.Home}/{user} sh -c '{script}'", 300);
}
