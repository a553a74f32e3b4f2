using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep adopt and skep return-to-stock exchange the manager of a running swarm, and no container, engine or client of a service notices.</summary>
[Trait("Category", "slow")]
public sealed class TakeoverTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private Hosts? _hosts;

    private Hosts Hosts => _hosts!;

    private string Stock => Hosts.EngineSocket("h1");

    private string Worker => Hosts.EngineSocket("h2");

    private string Skepd => SkepdPeer.SocketOn(Hosts, "h1");

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        _hosts = await Hosts.Up(2);
    }

    public async ValueTask DisposeAsync()
    {
        if (_hosts is null) return;
        await Cluster.PrintTasksIfFailed(Skepd);
        Cluster.KeepLogs(_hosts);
        await _hosts.DisposeAsync();
    }

    [Fact]
    public Task The_manager_of_a_running_swarm_is_exchanged_and_exchanged_back() => ExchangeAndReturn(engineVersion: null, isLocked: false);

    [Theory]
    [InlineData(null, true)]
    [InlineData("20", false)]
    [InlineData("26", false)]
    [Long(Part.Migration)]
    public Task So_are_the_managers_of_locked_swarms_and_of_older_engines(string? engineVersion, bool isLocked) => ExchangeAndReturn(engineVersion, isLocked);

    [Fact]
    public async Task A_takeover_that_fails_half_way_leaves_the_swarm_with_its_manager()
    {
        await MakeSwarm(engineVersion: null);
        // skepd has room for its first files, and none for the cluster's state.
        var data = Directory.CreateDirectory($"{Hosts.Folder}/h1/skep").FullName;
        (await Hosts.Exec("h1", "mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", data)).OrFail();
        await SkepdPeer.StartBeside(Hosts, "h1");
        var (containers, objects) = (await Containers(), await ClusterObjects.OfAsync(Stock, hasVersions: false));

        var failed = await SkepTool.Try("-H", Skepd, "adopt", "--json");
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("No space left", failed.Err, StringComparison.Ordinal);
        Assert.Contains("Docker's built-in manager continues", failed.Err, StringComparison.Ordinal);
        await Eventually.SeeAsync("the stock manager to be back", 60, async () => (await Command.Run(Cluster.DockerCli, ["-H", Stock, "node", "ls"], Limit)).ExitCode, code => code == 0);
        await NothingHasChanged(Stock, containers, objects, hasVersions: false);

        (await Hosts.Exec("h1", "mount", "-o", "remount,size=200m", data)).OrFail();
        (await SkepTool.Try("-H", Skepd, "adopt", "--json")).OrFail();
        await NothingHasChanged(Skepd, containers, objects, hasVersions: false);
    }

    [Fact]
    [Long(Part.Migration)]
    public async Task A_skepd_that_is_killed_in_the_middle_leads_back_or_forward()
    {
        var seed = int.TryParse(Environment.GetEnvironmentVariable("SKEP_FAULT_SEED"), out var given) ? given : Random.Shared.Next();
        Console.WriteLine($"    SKEP_FAULT_SEED={seed}");
        var random = new Random(seed);
        await MakeSwarm(engineVersion: null);
        var (containers, objects) = (await Containers(), await ClusterObjects.OfAsync(Stock, hasVersions: false));
        await SkepdPeer.StartBeside(Hosts, "h1");
        for (var round = 0; round < 4; round++)
        {
            var adopting = SkepTool.Try("-H", Skepd, "adopt");
            await Task.Delay(random.Next(100, 2_500));
            await Hosts.Kill("h1", "skepd");
            // The command may wait for its manager, and go on.
            await SkepdPeer.StartBeside(Hosts, "h1");
            await adopting;
            // Whoever manages the cluster by now answers here.
            await NothingHasChanged(Skepd, containers, objects, hasVersions: false);
            var isSkepds = (await Command.Run(Cluster.DockerCli, ["-H", Skepd, "version", "--format", "{{range .Server.Components}}{{.Details}}{{end}}"], Limit)).Out.Contains("SwarmManager:engine", StringComparison.Ordinal) is false;
            Console.WriteLine($"    round {round}: {(isSkepds ? "skepd" : "the engine")} manages the cluster");
            if (isSkepds)
                await SkepTool.Run("-H", Skepd, "return-to-stock");
        }
        await NothingHasChanged(Stock, containers, objects, hasVersions: false);
    }

    private async Task ExchangeAndReturn(string? engineVersion, bool isLocked)
    {
        await MakeSwarm(engineVersion);
        var key = isLocked ? await Lock() : null;
        await SkepdPeer.StartBeside(Hosts, "h1");
        var containers = await Containers();
        Assert.Equal(8, containers.Length);
        var objects = await ClusterObjects.OfAsync(Stock);

        var plan = JsonNode.Parse((await SkepTool.TryWith(key, "-H", Skepd, "adopt", "--dry-run", "--json")).OrFail().Out)!;
        Assert.Equal((3, 2, 0, 0), (Count(plan, "Services"), Count(plan, "Nodes"), plan["Losses"]!.AsArray().Count, plan["Obstacles"]!.AsArray().Count));
        Assert.Equal(objects, await ClusterObjects.OfAsync(Stock));

        var adopted = JsonNode.Parse((await SkepTool.TryWith(key, "-H", Skepd, "adopt", "--json")).OrFail().Out)!;
        Console.WriteLine($"    measured: the swarm had no manager for {adopted["AwaySeconds"]} s when skepd took over");
        await NothingHasChanged(Skepd, containers, objects);
        Assert.Equal(["h1 Leader", "h2"], (await Docker(Skepd, "node ls --format '{{.Hostname}} {{.ManagerStatus}}'")).Lines.Order(StringComparer.Ordinal));

        // What changes meanwhile goes back too.
        await Docker(Skepd, "service scale -d web=5");
        await Docker(Skepd, "secret create later -", "hidden too");
        await Docker(Skepd, "service update -d --label-add changed=1 everywhere");
        await Eventually.SeeAsync("web to have 5/5", 60, () => EngineHttp.ReplicasAsync(Skepd, "web"), seen => seen == "5/5");
        (containers, objects) = (await Containers(), await ClusterObjects.OfAsync(Skepd, hasVersions: false));

        var returned = JsonNode.Parse((await SkepTool.Run("-H", Skepd, "return-to-stock", "--json")).Out)!;
        Console.WriteLine($"    measured: the swarm had no manager for {returned["AwaySeconds"]} s when the engine took over");
        await NothingHasChanged(Stock, containers, objects, hasVersions: false);
        Assert.Equal(isLocked ? "true" : "false", (await Docker(Stock, "info --format {{.Swarm.Cluster.Spec.EncryptionConfig.AutoLockManagers}}")).Out.Trim());
        await Docker(Worker, "exec client touch /stop");
        Assert.Equal(["ok"], (await Docker(Worker, "logs client")).Lines.Distinct());
    }

    /// <summary>Waits until the manager has all nodes, has started something new on each, and says the same as the former one.</summary>
    private async Task NothingHasChanged(string manager, string[] containers, Dictionary<string, string> objects, bool hasVersions = true)
    {
        await Eventually.SeeAsync("both nodes to be ready", 60, async () => (await EngineHttp.ListAsync(manager, "/nodes")).Count(node => node!["Status"]!["State"]!.GetValue<string>() == "ready"), ready => ready == 2);
        await Cluster.EveryEngineHears(manager, nodes: 2);
        await Eventually.SeeAsync("the old containers alone", 60, Containers, seen => seen.SequenceEqual(containers));
        var now = await Eventually.SeeAsync("the old objects alone", 30, () => ClusterObjects.OfAsync(manager, hasVersions), seen => seen.Keys.ToHashSet().SetEquals(objects.Keys));
        foreach (var (id, text) in objects)
            Assert.Equal(text, now[id]);
    }

    private async Task MakeSwarm(string? engineVersion)
    {
        // One after the other, since the first one may have to fetch the newer engine.
        await Hosts.StartEngine("h1", engineVersion);
        await Hosts.StartEngine("h2", engineVersion);
        await Docker(Stock, $"swarm init --advertise-addr {Hosts.Address("h1")}");
        await Docker(Worker, $"swarm join --token {(await Docker(Stock, "swarm join-token -q worker")).Out.Trim()} {Hosts.Address("h1")}:2377");
        // A stock cluster forgets after this that the node was accepted.
        await Docker(Stock, "node update --label-add disk=ssd h2");
        await Docker(Stock, "network create -d overlay --attachable front");
        await Docker(Stock, "secret create pw -", "hidden");
        await Docker(Stock, $"{Cluster.Create} --name web --replicas 4 --network front --secret pw -p 8080:80 box:1 sleep 1d");
        await Docker(Stock, $"{Cluster.Create} --name everywhere --mode global --network front box:1 sleep 1d");
        await Docker(Stock, $"{Cluster.Create} --name names --endpoint-mode dnsrr --network front box:1 sleep 1d");
        foreach (var (service, replicas) in new[] { ("web", "4/4"), ("everywhere", "2/2"), ("names", "1/1") })
            await Eventually.SeeAsync($"{service} to have {replicas}", 60, () => EngineHttp.ReplicasAsync(Stock, service), seen => seen == replicas);
        // A client that finds the service by name and reaches it ten times a second.
        await Docker(Worker, ["run", "-d", "--name", "client", "--network", "front", "box:1", "sh", "-c", "until ping -c 1 -W 2 tasks.web; do :; done >/dev/null 2>&1; while [ ! -e /stop ]; do ping -c 1 -W 2 tasks.web >/dev/null 2>&1 && echo ok || echo failed; usleep 100000; done"]);
    }

    private async Task<string> Lock()
    {
        await Docker(Stock, "swarm update --autolock");
        return (await Docker(Stock, "swarm unlock-key -q")).Out.Trim();
    }

    /// <summary>The containers of tasks on both engines, and the client.</summary>
    private async Task<string[]> Containers()
    {
        var ofTasks = await Task.WhenAll(new[] { Stock, Worker }.Select(engine => EngineHttp.ContainersAsync(engine, "com.docker.swarm.service.name")));
        var client = (await Docker(Worker, "ps -q --no-trunc --filter name=client")).Out.Trim();
        return [.. ofTasks.SelectMany(ids => ids).Append(client).Order(StringComparer.Ordinal)];
    }

    private static int Count(JsonNode plan, string what) => plan[what]!.GetValue<int>();

    private static Task<CommandResult> Docker(string socket, string line, string? input = null) => Docker(socket, [.. Command.Words(line)], input);

    private static async Task<CommandResult> Docker(string socket, string[] words, string? input = null) => (await Command.Run(Cluster.DockerCli, ["-H", socket, .. words], Limit, input)).OrFail();
}
