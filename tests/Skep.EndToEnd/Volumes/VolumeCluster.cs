using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>Three managers of the kind that SKEP_PEER names, h1 to h3, and the worker h4. All have the system image.</summary>
public sealed class VolumeCluster : IAsyncDisposable
{
    private static readonly string[] s_managers = ["h1", "h2", "h3"];
    private static readonly string[] s_hosts = [.. s_managers, "h4"];
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(8);

    private VolumeCluster(Hosts hosts) => Hosts = hosts;

    public static bool IsStock => Peer.FromEnvironment() is DockerdPeer;

    public Hosts Hosts { get; }

    public string Image { get; private set; } = "";

    /// <summary>That of each call of skep.</summary>
    public Dictionary<string, string> Environment { get; } = [];

    public string KeyFile => $"{Hosts.Folder}/backups.key";

    /// <summary>The host to which commands go.</summary>
    public string Manager { get; set; } = "h1";

    public string Socket => SocketOn(Manager);

    public static async Task<VolumeCluster> StartAsync()
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        var path = await TestPrograms.PathWithComposeAsync();
        var cluster = new VolumeCluster(await Hosts.Up(s_hosts.Length)) { Environment = { ["PATH"] = path } };
        try
        {
            await Task.WhenAll(s_hosts.Select(cluster.StartHostAsync));
            cluster.Image = await cluster.LoadImageAsync(SkepTool.Program);
            await cluster.CreateSwarmAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        Cluster.KeepLogs(Hosts);
        await Hosts.DisposeAsync();
    }

    public Task<string> LoadImageAsync(string skep) =>
        Monitoring.LoadImageOfAsync($"PATH={Environment["PATH"]} {skep}", Hosts, "volume image", s_hosts);

    /// <summary>Leaves nothing of the cluster, not even volumes.</summary>
    public async Task RebuildAsync()
    {
        foreach (var host in Enumerable.Reverse(s_hosts))
            await DockerOnAsync(SocketOn(host), "swarm leave --force");
        foreach (var host in s_hosts)
        {
            await Eventually.SeeAsync($"{host} to have no volumes", 120, async () =>
            {
                var engine = Hosts.EngineSocket(host);
                await DockerOnAsync(engine, "system prune --force");
                var left = await DockerOnAsync(engine, "volume ls -q");
                // Newer engines prune no named volumes. This fails for one whose container is still stopping.
                await Command.Run(Cluster.DockerCli, ["-H", engine, "volume", "rm", .. left.Split('\n')], CommandTimeout);
                return left;
            }, volumes => volumes.Length == 0);
        }
        await CreateSwarmAsync();
    }

    /// <summary>All managers are lost, and h1 goes on alone from a backup.</summary>
    public async Task RestoreStateAsync(string file)
    {
        foreach (var host in s_managers)
            await SkepdPeer.StopAndForget(Hosts, host);
        (await Hosts.Exec("h1", SkepTool.Program, "cluster", "restore", file, "--data-dir", $"{Hosts.Folder}/h1/skep")).OrFail();
        foreach (var host in s_managers)
            await SkepdPeer.StartBeside(Hosts, host);
    }

    /// <summary>The worker leaves the cluster, and joins it again as a new node.</summary>
    public async Task RejoinWorkerAsync()
    {
        await DockerOnAsync(SocketOn("h4"), "swarm leave");
        await JoinAsync("h4");
        await WaitForDownAsync("h4");
    }

    public Task WaitForDownAsync(string host) => Eventually.SeeAsync($"{host} to be down", 90,
        () => DockerAsync("node ls --format {{.Hostname}}={{.Status}}"), nodes => nodes.Split('\n').Contains($"{host}=Down"));

    public Task<string> DockerAsync(string line) => DockerOnAsync(Socket, line);

    public Task<CommandResult> TrySkepAsync(string line, string? program = null, string? socket = null) => Command.Run(
        program ?? SkepTool.Program, ["-H", socket ?? Socket, .. Command.Words(line)], CommandTimeout, environment: Environment);

    public async Task<string> SkepAsync(string line) => (await TrySkepAsync(line)).OrFail().Out;

    /// <summary>Runs a subcommand of skep volume, which must succeed.</summary>
    public Task<string> VolumeAsync(string line) => SkepAsync($"volume {line} --image {Image}");

    /// <summary>Runs a subcommand of skep volume, which must fail with this in its error.</summary>
    public async Task<CommandResult> RefusesAsync(string error, string line)
    {
        var result = await TrySkepAsync($"volume {line} --image {Image}");
        Assert.True(result.ExitCode == 1 && result.Err.Contains(error, StringComparison.Ordinal),
            $"expected '{error}' from {result.CommandLine}, which exited with {result.ExitCode}:\n{result.Out}{result.Err}");
        return result;
    }

    /// <summary>Runs the command of skep that some output names after these words.</summary>
    public Task<string> FollowAdviceAsync(string output, string words)
    {
        var command = output.Split('\n').Last(line => line.Contains(words, StringComparison.Ordinal)).Split(words)[1].Trim();
        Assert.StartsWith("skep ", command, StringComparison.Ordinal);
        return SkepAsync($"{command["skep ".Length..]} --yes --image {Image}");
    }

    public Task<string> EnableBackupsAsync(string storage) => VolumeAsync($"enable-backups --yes --key-file {KeyFile} --to {storage}");

    /// <returns>The IDs, the oldest first.</returns>
    public async Task<string[]> SnapshotsAsync(string volume) =>
        [.. JsonNode.Parse(await VolumeAsync($"snapshots {volume} --json"))!.AsArray()
            .Where(row => row!["time"] is not null).Select(row => (string)row!["id"]!)];

    public async Task DeployAsync(string project, string compose, string? socket = null) =>
        (await TryDeployAsync(project, compose, socket)).OrFail();

    public async Task<CommandResult> TryDeployAsync(string project, string compose, string? socket = null)
    {
        var file = $"{Directory.CreateDirectory($"{Hosts.Folder}/{project}").FullName}/compose.yaml";
        await File.WriteAllTextAsync(file, compose);
        return await TrySkepAsync($"deploy --yes -f {file}", socket: socket);
    }

    /// <summary>A condition for <see cref="InterruptAsync"/>.</summary>
    public static string Printed(string words) => $"grep -q '{words}' $log";

    /// <summary>Runs skep, and sends it a signal once the shell command <paramref name="when"/> succeeds.</summary>
    public Task<CommandResult> InterruptAsync(string line, string when, string signal, double delay = 0) => Command.Run("bash", ["-ec",
        FormattableString.Invariant($"""
            log=$(mktemp -p {Hosts.Folder})
            env --default-signal {SkepTool.Program} -H {Socket} {line} >$log &
            until {when}; do kill -0 $!; sleep 0.02; done
            sleep {delay}; kill -{signal} $!; cat $log; wait $!
            """)], CommandTimeout, environment: Environment);

    /// <summary>Runs a script in the container of a service, once that runs.</summary>
    public async Task<string> ExecAsync(string service, string script)
    {
        var (host, container) = await ContainerAsync(service);
        string[] arguments = ["-H", Hosts.EngineSocket(host), "exec", container, "sh", "-c", script];
        return (await Command.Run(Cluster.DockerCli, arguments, CommandTimeout)).OrFail().Out.Trim();
    }

    public async Task<(string Host, string Id)> ContainerAsync(string service) =>
        (await Eventually.SeeAsync($"one container of {service}", 90, async () =>
        {
            var host = await DockerAsync($"service ps {service} --filter desired-state=running --format {{{{.Node}}}}");
            var label = $"com.docker.swarm.service.name={service}";
            string[] ids = s_hosts.Contains(host) ? await EngineHttp.ContainersAsync(Hosts.EngineSocket(host), label) : [];
            return ids.Select(id => (host, id)).ToArray();
        }, containers => containers.Length == 1))[0];

    public string DataOf(string volume, string host) => $"{Hosts.Folder}/{host}/data/volumes/{volume}/_data";

    public string SocketOn(string host) =>
        IsStock || !s_managers.Contains(host) ? Hosts.EngineSocket(host) : SkepdPeer.SocketOn(Hosts, host);

    public static async Task<string> DockerOnAsync(string socket, string line) =>
        (await Command.Run(Cluster.DockerCli, ["-H", socket, .. Command.Words(line)], CommandTimeout)).OrFail().Out.Trim();

    private async Task StartHostAsync(string host)
    {
        await Hosts.StartEngine(host);
        if (SocketOn(host) != Hosts.EngineSocket(host))
            await SkepdPeer.StartBeside(Hosts, host);
        (await Hosts.Exec(host, "ln", "-s", SocketOn(host)["unix://".Length..], "/run/docker.sock")).OrFail();
    }

    private async Task CreateSwarmAsync()
    {
        await DockerAsync($"swarm init --advertise-addr {Hosts.Address("h1")}");
        foreach (var host in s_hosts[1..])
            await JoinAsync(host);
        await Cluster.EveryEngineHears(Socket, s_hosts.Length);
    }

    private async Task JoinAsync(string host)
    {
        var token = await DockerAsync($"swarm join-token -q {(s_managers.Contains(host) ? "manager" : "worker")}");
        await DockerOnAsync(SocketOn(host), $"swarm join --advertise-addr {Hosts.Address(host)} --token {token} {Hosts.Address("h1")}:2377");
    }
}
