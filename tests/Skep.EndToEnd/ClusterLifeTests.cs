using System.Globalization;
using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>
/// On whole machines and under a writing client, a stock swarm with PostgreSQL from docker stack deploy is adopted,
/// gains and loses a node, has its engines upgraded, and returns to stock.
/// </summary>
[Long(Part.Operations)]
public sealed class ClusterLifeTests : IAsyncLifetime
{
    /// <summary>No service is pinned. The backup scheduler pins db, and nothing pins notes and shards.</summary>
    private const string Stack = """
        version: "3.8"
        services:
          db:
            image: postgres:debian
            command:
              - sh
              - -ec
              - |
                if [ ! -e /data/PG_VERSION ]; then
                  initdb --no-sync -A trust -D /data
                  echo 'host all all all trust' >>/data/pg_hba.conf
                  echo 'create table orders (id int primary key);' | postgres --single -D /data postgres
                fi
                exec postgres -D /data -k /tmp -h 0.0.0.0
            volumes: ["data:/data"]
            stop_signal: SIGINT
            healthcheck: { test: pg_isready -h 127.0.0.1, interval: 1s, start_period: 2m }
            deploy: { endpoint_mode: dnsrr, labels: { skep.backup: "* * * * *", skep.backup.verify: never } }
          web:
            image: postgres:debian
            command:
              - sh
              - -ec
              - |
                mkdir -p /tmp/cgi-bin
                cat >/tmp/cgi-bin/order <<'END'
                #!/bin/sh
                psql -q -c "insert into orders values ($$QUERY_STRING) on conflict do nothing" &&
                  printf 'Content-Type: text/plain\n\nstored by version 1'
                END
                chmod +x /tmp/cgi-bin/order
                exec httpd -f -p 8080 -h /tmp
            environment: { PGHOST: db, PGCONNECT_TIMEOUT: "2" }
            ports: [{ target: 8080, published: 8080, mode: host }]
            stop_signal: SIGKILL
            deploy: { endpoint_mode: dnsrr, mode: global }
          notes: &box
            image: box:1
            command: sh -c 'date >>/data/starts; sleep 1d'
            stop_signal: SIGKILL
            volumes: ["notes:/data"]
            deploy: { endpoint_mode: dnsrr }
          shards:
            <<: *box
            volumes: ["shard:/data"]
            deploy: { endpoint_mode: dnsrr, replicas: 2 }
        volumes: { data: {}, notes: {}, shard: { name: "shard{{.Task.Slot}}" } }
        """;

    private static readonly string[] Names = ["m1", "m2", "m3", "m4"];

    private Machines _machines = null!;
    private OrderWriter? _writer;
    private string _path = "";
    private string _volumes = "";

    public async ValueTask InitializeAsync()
    {
        Machines.SkipUnlessPossible();
        _path = await TestPrograms.PathWithComposeAsync();
        _machines = await Machines.Up(Names.Length, hasEngines: true);
    }

    public async ValueTask DisposeAsync()
    {
        await (_writer?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_machines?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    [Fact]
    public async Task No_step_from_stock_to_Skep_and_back_loses_a_row_a_backup_or_a_route()
    {
        await MakeStockSwarmAsync();
        await StepAsync("stock", "skep edge up --authority internal; skep volume enable-backups --to node:m1 --key-file key");
        await StepAsync("adopt", $"skep cluster adopt --all {Host("m1")}");
        await StepAsync("gain", $"skep up {Host("m[1:4]")}");

        var file = await File.ReadAllLinesAsync(_machines.File, TestContext.Current.CancellationToken);
        var database = (await ShellAsync("docker service ps orders_db --format {{.Node}} | grep . | head -1")).Trim();
        await File.WriteAllLinesAsync(_machines.File, file.Where(line => !line.Contains(Host(database))), TestContext.Current.CancellationToken);
        Assert.Contains($"{database}: volume orders_data of orders_db (last backup 20", await ShellAsync("! skep apply --yes 2>&1"));
        await File.WriteAllLinesAsync(_machines.File, file.Where(line => !line.Contains(Host("m4"))), TestContext.Current.CancellationToken);
        await StepAsync("lose", "skep apply --yes; test $(docker node ls -q | wc -l) = 3");

        if (Machines.RunPackagedEngines)
        {
            await AddEngineSourceAsync();
            await StepAsync("upgrade", "skep upgrade engines --to 26.1; test $(docker node ls | grep -c 'Ready *Active.* 26.1') = 3");
        }
        await StepAsync("return", $"skep cluster return-to-stock --all {Host("m1")}; ssh {Host("m1")} apt-get -qq remove skepd");
    }

    private async Task MakeStockSwarmAsync()
    {
        (await _machines.Lab(["image", .. Names])).OrFail();
        var engines = Names.Select(name => $"unix://{_machines.Root(name)}/run/docker.sock");
        var loaded = await Command.Run($"{Hosts.Repository}/tests/Skep.EndToEnd/Lab/postgres-image", engines, TimeSpan.FromMinutes(5));
        Assert.SkipWhen(loaded.ExitCode == 3, loaded.Err);
        loaded.OrFail();
        await File.WriteAllTextAsync($"{_machines.Home}/stack.yaml", Stack);
        await ShellAsync($"""
            for host in {string.Join(' ', Names.Select(Host))}; do ssh -o StrictHostKeyChecking=accept-new $host true; done
            # Without IPVS there is no routing mesh, through which workers could pull the system image.
            for host in {Host("m2")} {Host("m3")}; do skep monitor image | ssh $host docker load; done
            docker swarm init --advertise-addr {_machines.Address("m1")}
            for host in {Host("m2")} {Host("m3")}; do
              ssh $host docker swarm join --token $(docker swarm join-token -q worker) {_machines.Address("m1")}:2377
            done
            docker node update --availability pause m1
            docker stack deploy --resolve-image never -c stack.yaml orders
            """);
        _writer = new([.. Names.Select(_machines.Address)]);
        await _writer.WriteMoreAsync(5);
        await ShellAsync("docker node update --availability active m1");
        _volumes = VolumesByHost();
    }

    private async Task AddEngineSourceAsync()
    {
        var source = $"{_machines.Home}/engines";
        (await Command.Run($"{Hosts.Repository}/lab/newer-engine", ["source", source], TimeSpan.FromMinutes(5))).OrFail();
        foreach (var root in Names.Select(_machines.Root))
        {
            (await Command.Run("cp", ["-r", source, $"{root}/opt/engines"], TimeSpan.FromSeconds(60))).OrFail();
            await File.WriteAllTextAsync($"{root}/etc/apt/sources.list.d/engines.list", "deb [trusted=yes] file:/opt/engines ./\n");
        }
    }

    private async Task StepAsync(string name, string script)
    {
        Console.WriteLine($"    {name}:\n{await ShellAsync($"exec 2>&1; {script}")}");
        var ended = DateTimeOffset.UtcNow;

        await File.WriteAllTextAsync($"{_machines.Home}/compose.yaml", $$"""
            name: site
            services:
              app:
                image: box:1
                command: sh -c 'echo hello >/tmp/index.html; exec httpd -f -p 8000 -h /tmp'
                stop_signal: SIGKILL
                x-ports: ["{{name}}.test:8000/http"]
            """);
        await ShellAsync("skep deploy --yes");
        await SeeAsync($"the route after {name}", $"curl -s --noproxy '*' -H 'Host: {name}.test' http://{_machines.Address("m2")}/", page => page == "hello\n");
        await SeeAsync($"a backup after {name}", "docker secret inspect skep-backup_orders_data",
            secret => JsonNode.Parse(secret.Length > 0 ? secret : "[]")!.AsArray().FirstOrDefault()?["Spec"]!["Labels"]!["skep.backup.saved"] is { } saved
                && DateTimeOffset.Parse((string)saved!, CultureInfo.InvariantCulture) > ended);

        await _writer!.WriteMoreAsync(5);
        var acknowledged = _writer.Rows.Select(row => $"{row}").ToList();
        var rows = await SeeAsync("the rows", $"ssh {Host("m2")} 'docker exec $(docker ps -q -f name=orders_web) psql -Atc \"select id from orders\"'", ids => ids.Length > 0);
        Assert.Empty(acknowledged.Except(rows.Split('\n')));
        Assert.Equal(_volumes, VolumesByHost());
        Assert.DoesNotContain("skep.drain", await ShellAsync("docker service inspect $(docker service ls -q -f name=orders)"));
        Console.WriteLine($"    measured: after {name}, {acknowledged.Count} acknowledged rows, none lost");
    }

    /// <summary>A service that starts on another node leaves a second copy of its volume.</summary>
    private string VolumesByHost() => string.Join(", ",
        from host in Names
        from volume in (string[])["orders_data", "orders_notes", "shard1", "shard2"]
        where Directory.Exists($"{_machines.Root(host)}/var/lib/docker/volumes/{volume}")
        select $"{volume} on {host}");

    private string Host(string machine) => $"root@{_machines.Address(machine)}";

    private Task<string> SeeAsync(string what, string command, Func<string, bool> isSo) =>
        Eventually.SeeAsync(what, 240, () => ShellAsync($"sleep 1; {command} || true"), isSo);

    private async Task<string> ShellAsync(string script)
    {
        var file = $"{_machines.Home}/step.sh";
        var path = $"{_machines.Home}/bin:{Path.GetDirectoryName(SkepTool.Program)}:{_path}";
        await File.WriteAllTextAsync(file, $"export PATH={path} DOCKER_HOST=ssh://{Host("m1")}\n{script}\n");
        return (await _machines.Operator("sh", $"-fe {file}", seconds: 900)).OrFail().Out;
    }
}
