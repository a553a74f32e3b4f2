using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep adopt --all and skep return-to-stock --all exchange the managers of a whole swarm.</summary>
[Trait("Category", "slow")]
[Long(Part.Migration)]
public sealed class SwarmTakeoverTests
{
    private const int Networks = 6;

    private static readonly string[] Managers = ["h1", "h2", "h3"];

    private static readonly string[] All = [.. Managers, "h4", "h5", "h6"];

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Three_managers_of_a_busy_swarm_are_exchanged_and_exchanged_back()
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        Assert.SkipUnless(File.Exists(SkepTool.Program), $"{SkepTool.Program} is not there; run ./build first");
        var services = int.TryParse(Environment.GetEnvironmentVariable("SKEP_SERVICES"), out var count) ? count : 60;
        await using var hosts = await Hosts.Up(All.Length);
        try
        {
            await MakeSwarm(hosts, services);
            foreach (var host in Managers)
                await SkepdPeer.StartBeside(hosts, host);
            var path = await SshInLab(hosts);
            var (containers, objects) = (await Containers(hosts), await ClusterObjects.OfAsync(hosts.EngineSocket("h1")));

            await Exchange(path, "adopt");
            await SameAsBefore(hosts, SkepdPeer.SocketOn(hosts, "h1"), containers, objects);
            // Stock managers stop the old task of such an update whenever their leader changes, so it does not go back with them.
            await Docker(SkepdPeer.SocketOn(hosts, "h1"), "service update -d --rollback updated");
            await Eventually.SeeAsync("the rollback to end", 60, async () => (await Docker(SkepdPeer.SocketOn(hosts, "h1"), "service inspect updated --format {{.UpdateStatus.State}}")).Out.Trim(), seen => seen == "rollback_completed");
            for (var i = 1; i < 9; i++)
                await Docker(SkepdPeer.SocketOn(hosts, Managers[i % 3]), $"service update -d --label-add changed={i} service{i}");
            await Docker(SkepdPeer.SocketOn(hosts, "h2"), "service scale -d service0=3");
            await Eventually.SeeAsync("the service to have 3/3", 60, () => EngineHttp.ReplicasAsync(SkepdPeer.SocketOn(hosts, "h3"), "service0"), seen => seen == "3/3");
            (containers, objects) = (await Containers(hosts), await ClusterObjects.OfAsync(SkepdPeer.SocketOn(hosts, "h1"), hasVersions: false));

            await Exchange(path, "return-to-stock");
            await SameAsBefore(hosts, hosts.EngineSocket("h1"), containers, objects, hasVersions: false);
            await Docker(hosts.EngineSocket("h5"), "exec client touch /stop");
            Assert.Equal(["ok"], (await Docker(hosts.EngineSocket("h5"), "logs client")).Lines.Distinct());
        }
        finally
        {
            Cluster.KeepLogs(hosts);
        }
    }

    /// <summary>As on real hosts: systemd runs the engines, and skepd is on none of them yet.</summary>
    [Fact]
    public async Task Managers_that_have_no_skepd_get_it_by_ssh()
    {
        Machines.SkipUnlessPossible();
        await using var machines = await Machines.Up(4, hasEngines: true);
        await On("m1", $"swarm init --advertise-addr {machines.Address("m1")}");
        foreach (var machine in new[] { "m2", "m3", "m4" })
            await On(machine, $"swarm join --token {(await On("m1", $"swarm join-token -q {(machine == "m4" ? "worker" : "manager")}")).Out.Trim()} {machines.Address("m1")}:2377");
        (await machines.Lab("image", "m1", "m2", "m3", "m4")).OrFail();
        await On("m1", $"{Cluster.Create} --name web --replicas 8 box:1 sleep 1d");
        await Eventually.SeeAsync("web to have 8/8", 60, async () => (await On("m1", "service ls --format {{.Replicas}}")).Out.Trim(), seen => seen == "8/8");
        await On("m2", "run -d --name watcher -v /var/run/docker.sock:/var/run/docker.sock box:1 sleep 1d");
        var before = await RunningOnAll();

        var adopted = (await machines.Skep($"adopt --accept-new-hosts --all root@{machines.Address("m[1:3]")}", 400)).OrFail().Out;
        Assert.Contains($"socket: watcher on root@{machines.Address("m2")} holds the engine's Docker socket", adopted, StringComparison.Ordinal);
        await SameAsBefore("unix:///run/skep.sock");
        Console.WriteLine((await machines.Skep($"return-to-stock --all root@{machines.Address("m[1:3]")}", 400)).OrFail().Out);
        await SameAsBefore("unix:///run/docker.sock");

        async Task SameAsBefore(string socket)
        {
            await Eventually.SeeAsync("three managers and a worker", 60, async () => (await machines.Lab(["exec", "m2", "docker", "-H", socket, "node", "ls", "--format", "{{.Status}} {{.ManagerStatus}}"])).Lines.Order(StringComparer.Ordinal),
                seen => seen.SequenceEqual(["Ready", "Ready Leader", "Ready Reachable", "Ready Reachable"]));
            Assert.Equal(before, await RunningOnAll());
        }

        async Task<string[]> RunningOnAll() =>
            [.. (await Task.WhenAll(new[] { "m1", "m2", "m3", "m4" }.Select(machine => On(machine, "ps -q --no-trunc")))).SelectMany(found => found.Lines).Order(StringComparer.Ordinal)];

        async Task<CommandResult> On(string machine, string line) => (await machines.Lab(["exec", machine, "docker", .. Command.Words(line)])).OrFail();
    }

    private static async Task Exchange(string path, string command)
    {
        var done = (await Command.Run(SkepTool.Program, [command, "--all", "h[1:3]"], TimeSpan.FromMinutes(5), environment: new Dictionary<string, string> { ["PATH"] = path })).OrFail();
        Console.WriteLine("    " + done.Lines.Single(line => line.Contains("without a manager", StringComparison.Ordinal)));
    }

    private static async Task SameAsBefore(Hosts hosts, string manager, string[] containers, Dictionary<string, string> objects, bool hasVersions = true)
    {
        var nodes = await Eventually.SeeAsync("all nodes to be ready", 60, async () => (await Docker(manager, "node ls --format '{{.Hostname}} {{.Status}} {{.ManagerStatus}}'")).Lines, seen => seen.All(line => line.Contains("Ready", StringComparison.Ordinal)));
        Assert.Equal(Managers, nodes.Where(line => line.EndsWith("Leader", StringComparison.Ordinal) || line.EndsWith("Reachable", StringComparison.Ordinal)).Select(line => line.Split(' ')[0]).Order(StringComparer.Ordinal));
        await Cluster.EveryEngineHears(manager, nodes: All.Length);
        await Eventually.SeeAsync("the old containers alone", 60, () => Containers(hosts), seen => seen.SequenceEqual(containers));
        var now = await Eventually.SeeAsync("the old objects alone", 30, () => ClusterObjects.OfAsync(manager, hasVersions), seen => seen.Keys.ToHashSet().SetEquals(objects.Keys));
        foreach (var (id, text) in objects)
            Assert.Equal(text, now[id]);
    }

    private static async Task MakeSwarm(Hosts hosts, int services)
    {
        foreach (var host in All)
            await hosts.StartEngine(host);
        var manager = hosts.EngineSocket("h1");
        await Docker(manager, $"swarm init --advertise-addr {hosts.Address("h1")}");
        foreach (var host in All[1..])
            await Docker(hosts.EngineSocket(host), $"swarm join --token {(await Docker(manager, $"swarm join-token -q {(Managers.Contains(host) ? "manager" : "worker")}")).Out.Trim()} {hosts.Address("h1")}:2377");
        for (var i = 0; i < Networks; i++)
            await Docker(manager, $"network create -d overlay --attachable net{i}");
        await Docker(manager, "node update --label-add disk=ssd h4");
        await Docker(manager, "secret create password -", "hidden");
        await Docker(manager, "config create settings -", "a=b");
        for (var i = 0; i < services; i++)
            await Docker(manager, $"{Cluster.Create} --name service{i} --secret password --config settings --network net{i % Networks} {(i % 20 == 19 ? "--mode global" : "")} -p {30_000 + i}:80 box:1 sleep 1d");
        await Eventually.SeeAsync("all services to run", 240, async () => (await EngineHttp.ListAsync(manager, "/services?status=true")).Count(service => service!["ServiceStatus"]!["RunningTasks"]!.ToString() == service["ServiceStatus"]!["DesiredTasks"]!.ToString()), running => running == services);
        // This update is under way for as long as the test lasts, since its new task finds no node. The old one runs on meanwhile.
        await Docker(manager, $"{Cluster.Create} --name updated --update-order start-first --network net0 box:1 sleep 1d");
        await Eventually.SeeAsync("the service to have 1/1", 60, () => EngineHttp.ReplicasAsync(manager, "updated"), seen => seen == "1/1");
        await Docker(manager, "service update -d --reserve-memory 900G updated");
        await Eventually.SeeAsync("its new task to wait", 60, async () => (await Docker(manager, "service ps updated --format '{{.CurrentState}}'")).Out, seen => seen.Contains("Pending", StringComparison.Ordinal));
        // A plain container that reaches a service by its name ten times a second.
        await Docker(hosts.EngineSocket("h5"), "run -d --name client --network net1 box:1 sh -c 'until ping -c 1 -W 2 tasks.service1; do :; done >/dev/null 2>&1; while [ ! -e /stop ]; do ping -c 1 -W 2 tasks.service1 >/dev/null 2>&1 && echo ok || echo failed; usleep 100000; done'");
    }

    private static async Task<string[]> Containers(Hosts hosts) =>
        [.. (await Task.WhenAll(All.Select(host => EngineHttp.ContainersAsync(hosts.EngineSocket(host), "com.docker.swarm.service.name")))).SelectMany(ids => ids).Order(StringComparer.Ordinal)];

    /// <summary>Makes an ssh command that leads into the lab's hosts, where the sockets are in their usual places.</summary>
    /// <returns>The PATH with which it is found.</returns>
    internal static async Task<string> SshInLab(Hosts hosts)
    {
        foreach (var host in Managers)
            (await hosts.Exec(host, "ln", "-s", $"{hosts.Folder}/{host}/docker.sock", $"{hosts.Folder}/{host}/skep.sock", "/run/")).OrFail();
        var folder = Directory.CreateDirectory($"{hosts.Folder}/ssh").FullName;
        var path = $"{folder}:{Path.GetDirectoryName(SkepTool.Program)}:{Environment.GetEnvironmentVariable("PATH")}";
        await File.WriteAllTextAsync($"{folder}/ssh", $"""
            #!/bin/bash
            while [ "$1" != -- ]; do shift; done
            LAB={hosts.Number} LAB_DIR={hosts.Folder} exec {Hosts.Repository}/lab/netlab exec "$2" sh -c "$3"
            """);
        File.SetUnixFileMode($"{folder}/ssh", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return path;
    }

    private static async Task<CommandResult> Docker(string socket, string line, string? input = null) => (await Command.Run(Cluster.DockerCli, ["-H", socket, .. Command.Words(line)], Limit, input)).OrFail();
}
