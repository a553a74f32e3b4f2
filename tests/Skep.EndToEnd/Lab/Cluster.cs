using System.Globalization;
using System.Net;
using System.Text.Json;
using Xunit;

namespace Skep.EndToEnd.Lab;

/// <summary>
/// The cluster that all tests of a run share: two hosts with stock engines, the manager under test on h1, h2 joined as a worker.
/// The hosts h3 and h4 lie ready, without engines, for tests that need a guest. Made once; removed at the end.
/// </summary>
public sealed class Cluster : IAsyncLifetime
{
    /// <summary>Creates a detached service that is not looked up in a registry and whose containers end at once when told to.</summary>
    public const string Create = "service create -d -q --no-resolve-image --stop-signal KILL";

    private static readonly TimeSpan CommandLimit = TimeSpan.FromSeconds(120);

    private Hosts? hosts;

    /// <summary>Why no cluster can be had on this machine (tests skip), or null.</summary>
    public string? Unavailable { get; } = WhyUnavailable();

    /// <summary>Why the cluster did not come up though it should have (tests fail), or null.</summary>
    public string? Failure { get; private set; }

    /// <summary>Who manages.</summary>
    public Peer Peer { get; } = Peer.FromEnvironment();

    /// <summary>The hosts below.</summary>
    public Hosts Hosts => hosts ?? throw new InvalidOperationException("there is no lab");

    /// <summary>The docker command of the tests: DOCKER_CLI, or the one that fits the engines.</summary>
    public static string DockerCli { get; } = Environment.GetEnvironmentVariable("DOCKER_CLI")
        ?? (Hosts.DefaultEngine is "newest" or "28" or ['/', ..] ? Hosts.NewerDockerCli : Hosts.SystemDockerCli);

    /// <summary>See <see cref="Hosts.StartEngine"/>.</summary>
    public string? EngineVersion { get; init; }

    /// <summary>Further options of docker swarm init.</summary>
    public string InitOptions { get; set; } = "";

    private static bool HasTestFailed => TestContext.Current.TestState?.Result == TestResult.Failed;

    /// <summary>The first test that needs it waits for it, so a run of a few others does not.</summary>
    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    /// <summary>Makes the cluster, if it is not there.</summary>
    public async Task NeedAsync()
    {
        if (Unavailable is not null || Failure is not null || hosts is not null) return;
        try
        {
            hosts = await Hosts.Up(4);
            await Task.WhenAll(Hosts.StartEngine("h1", EngineVersion), Hosts.StartEngine("h2", EngineVersion));
            await Peer.Start(Hosts);
            await Docker($"swarm init --advertise-addr {Hosts.Address("h1")} {InitOptions}");
            await Join("h2");
        }
        catch (Exception e)
        {
            Failure = $"the cluster did not come up with peer {Peer.Name}: {e.Message}";
            await DisposeAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (hosts is null) return;
        await PrintTasksIfFailed(Peer.Socket(hosts));
        KeepLogs(hosts);
        await hosts.DisposeAsync();
        hosts = null;
    }

    /// <summary>Removes the cluster and makes another. What a failed test left half done must not fail the next.</summary>
    public async Task MakeAnew()
    {
        await DisposeAsync();
        await NeedAsync();
    }

    /// <summary>Runs the docker command on the manager; fails the test on an exit code other than 0.</summary>
    public async Task<CommandResult> Docker(string line, string? input = null, TimeSpan? limit = null) => (await TryDocker(line, input, limit)).OrFail();

    /// <summary>Runs the docker command on the manager and returns what it did.</summary>
    public Task<CommandResult> TryDocker(string line, string? input = null, TimeSpan? limit = null, string? cli = null) =>
        DockerOn(Peer.Socket(Hosts), line, input, limit, cli);

    /// <summary>Runs the docker command on a host's own engine; fails the test on an exit code other than 0.</summary>
    public async Task<CommandResult> Engine(string host, string line) => (await TryEngine(host, line)).OrFail();

    /// <summary>Runs the docker command on a host's own engine and returns what it did.</summary>
    public Task<CommandResult> TryEngine(string host, string line) => DockerOn(Hosts.EngineSocket(host), line);

    /// <summary>The full ids of the containers of a service that run on an engine.</summary>
    public Task<string[]> Containers(string host, string service) => EngineHttp.ContainersAsync(Hosts.EngineSocket(host), $"com.docker.swarm.service.name={service}");

    /// <summary>Creates the record that a volume's data is on a host.</summary>
    public async Task RecordVolume(string volume, string host, bool isHeld = false)
    {
        var node = (await Docker($"node inspect {host} --format {{{{.ID}}}}")).Out.Trim();
        await Docker($"config create -l io.skep.record=volume -l io.skep.volume={volume} -l io.skep.volume.node={node} "
            + $"-l io.skep.volume.hostname={host} {(isHeld ? "-l io.skep.volume.held=true " : "")}{volume}.volume -", input: "record");
    }

    /// <summary>The join token of a role ("worker" or "manager").</summary>
    public async Task<string> Token(string role) => (await Docker($"swarm join-token -q {role}")).Out.Trim();

    /// <summary>Joins a host's engine as a worker and waits until it is Ready.</summary>
    public async Task Join(string host)
    {
        await Engine(host, $"swarm join --token {await Token("worker")} {Hosts.Address("h1")}:2377");
        await WaitForNode(host, "Ready");
    }

    /// <summary>Waits until a node of that host name has a status, as docker node ls shows it.</summary>
    public Task WaitForNode(string host, string status, double seconds = 30) =>
        Eventually.SeeAsync($"node {host} to be {status}", seconds,
            async () => (await EngineHttp.ListAsync(Peer.Socket(Hosts), "/nodes")).Select(node => $"{node!["Description"]!["Hostname"]} {node["Status"]!["State"]}").ToArray(),
            nodes => nodes.Contains($"{host} {status}", StringComparer.OrdinalIgnoreCase));

    /// <summary>Waits until docker service ls would show these replicas, e.g. "6/6".</summary>
    public Task WaitForReplicas(string service, string replicas, double seconds = 60) =>
        Eventually.SeeAsync($"{service} to have {replicas}", seconds, () => EngineHttp.ReplicasAsync(Peer.Socket(Hosts), service), seen => seen == replicas);

    /// <summary>See <see cref="EveryEngineHears(string, int)"/>.</summary>
    public Task EveryEngineHears() => EveryEngineHears(Peer.Socket(Hosts), nodes: 2);

    /// <summary>Waits until every engine has done what it is told now. What it was told before, rightly or by mistake, shows by then.</summary>
    public static async Task EveryEngineHears(string manager, int nodes)
    {
        (await DockerOn(manager, $"{Create} --name heard --mode global box:1 sleep 1d")).OrFail();
        await Eventually.SeeAsync("every engine to hear", 60, () => EngineHttp.ReplicasAsync(manager, "heard"), seen => seen?.Split('/')[0] == $"{nodes}");
        (await DockerOn(manager, "service rm heard")).OrFail();
    }

    /// <summary>Waits until an engine has noticed so often that its manager is gone, or will not have it, since the wait began.</summary>
    public async Task EngineMissesItsManager(string host, int times = 1)
    {
        var before = Misses();
        await Eventually.SeeAsync($"the engine of {host} to miss its manager {times} times", 40, () => Task.FromResult(Misses()), misses => misses >= before + times);

        int Misses() => File.ReadLines($"{Hosts.Folder}/{host}/dockerd.log").Count(line => line.Contains("agent: session failed", StringComparison.Ordinal));
    }

    /// <summary>Removes all services, their containers, and the networks that tests made.</summary>
    public async Task Clear()
    {
        var manager = Peer.Socket(Hosts);
        using var client = EngineHttp.Client(manager);
        foreach (var service in await EngineHttp.ListAsync(manager, "/services"))
            (await client.DeleteAsync($"/services/{service!["ID"]}")).EnsureSuccessStatusCode().Dispose();
        // Releases, volume records and the reverse proxy's certificates outlive their stacks.
        foreach (var config in await EngineHttp.ListAsync(manager, "/configs"))
        {
            if (config!["Spec"]!["Labels"]?["io.skep.record"] is not null || ((string)config["Spec"]!["Name"]!).StartsWith("skep-edge_", StringComparison.Ordinal))
                (await client.DeleteAsync($"/configs/{config["ID"]}")).Dispose();
        }
        // Stock managers keep the completed tasks of a removed job.
        foreach (var host in Peer is SkepdPeer ? [] : (string[])["h1", "h2"])
            await Engine(host, "container prune -f");
        foreach (var host in new[] { "h1", "h2" })
            await Eventually.SeeAsync($"no service's container on {host}", 40, () => EngineHttp.ContainersAsync(Hosts.EngineSocket(host), "com.docker.swarm.service.name", all: true), ids => ids.Length == 0);
        foreach (var network in (await EngineHttp.ListAsync(manager, "/networks")).Where(n => n!["Scope"]!.GetValue<string>() == "swarm" && n["Name"]!.GetValue<string>() != "ingress"))
        {
            await Eventually.SeeAsync($"network {network!["Name"]} to go", 20, async () =>
            {
                using var answer = await client.DeleteAsync($"/networks/{network["Id"]}");
                return answer.IsSuccessStatusCode || answer.StatusCode == HttpStatusCode.NotFound ? null : await answer.Content.ReadAsStringAsync();
            }, refusal => refusal is null);
        }
    }

    /// <summary>Prints what the cluster is like after a failed test. The services are gone when somebody reads of the failure.</summary>
    public static async Task PrintTasksIfFailed(string manager)
    {
        if (!HasTestFailed)
            return;
        const string Script = """
            timeout 20 "$@" node ls &&
                timeout 20 "$@" service ls -q | timeout 20 xargs -r "$@" service ps --no-trunc
            """;
        Console.WriteLine((await Command.Run("sh", ["-c", Script, "sh", DockerCli, "-H", manager], CommandLimit)).Out);
    }

    /// <summary>Writes a figure to artifacts/tests/measurements.jsonl and to the test's output.</summary>
    public void Measure(string what, double value, string unit)
    {
        var line = JsonSerializer.Serialize(new { at = DateTime.UtcNow, peer = Peer.Name, what, value = Math.Round(value, 3), unit });
        var folder = Directory.CreateDirectory(Path.Combine(Hosts.Repository, "artifacts/tests"));
        File.AppendAllText(Path.Combine(folder.FullName, "measurements.jsonl"), line + "\n");
        Console.WriteLine($"    measured with {Peer.Name}: {what}: {value.ToString("0.###", CultureInfo.InvariantCulture)} {unit}");
    }

    private static Task<CommandResult> DockerOn(string socket, string line, string? input = null, TimeSpan? limit = null, string? cli = null) =>
        Command.Run(cli ?? DockerCli, ["-H", socket, .. Command.Words(line)], limit ?? CommandLimit, input);

    private static string Show<T>(T seen) => seen is IEnumerable<string> lines ? string.Join(" | ", lines) : $"{seen}";

    public static string? WhyUnavailable()
    {
        if (Environment.GetEnvironmentVariable("SKEP_NO_ENGINES") is { Length: > 0 } told) return told;
        if (Environment.UserName != "root") return "not root: network namespaces and engines need it";
        string[] path = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        foreach (var program in new[] { "dockerd", "containerd", "runc", "docker", "ip", "iptables", "busybox", "nsenter", "unshare", "curl" })
            if (!path.Any(p => File.Exists(Path.Combine(p, program)))) return $"{program} is not installed (./test installs it)";
        return null;
    }

    /// <summary>
    /// Keeps the daemons' logs for whoever looks into a failure. Lab numbers are reused, so each lab gets a folder
    /// named by the time of its end, its number, and its test class if only one used it. After a failure, the
    /// last warnings are also printed, since CI may keep nothing but its output.
    /// </summary>
    public static void KeepLogs(Hosts hosts)
    {
        var time = DateTime.UtcNow.ToString("HHmmss.fff", CultureInfo.InvariantCulture);
        var name = $"{time}-lab{hosts.Number}-{TestContext.Current.TestClass?.TestClassSimpleName ?? "shared"}";
        var folder = Directory.CreateDirectory(Path.Combine(Hosts.Repository, "artifacts/tests/logs", name));
        foreach (var log in Directory.EnumerateFiles(hosts.Folder, "*d.log", SearchOption.AllDirectories).Where(f => Path.GetFileName(f) is "dockerd.log" or "skepd.log"))
        {
            var copy = $"{Path.GetFileName(Path.GetDirectoryName(log))}-{Path.GetFileName(log)}";
            File.Copy(log, Path.Combine(folder.FullName, copy), overwrite: true);
            if (HasTestFailed)
                Console.Write(string.Concat(File.ReadLines(log).Where(IsWarning).TakeLast(6).Select(line => $"    {copy}: {line}\n")));
        }

        static bool IsWarning(string line) =>
            line.Contains(" WRN ") || line.Contains(" ERR ") || line.Contains("fatal task error") || line.Contains("session failed");
    }
}
