using System.Globalization;

namespace Skep.EndToEnd.Lab;

/// <summary>
/// The hosts of one lab (the repository's lab/netlab): h1, h2, … with stock engines.
/// What a crashed run left under its number is removed first.
/// </summary>
public sealed class Hosts : IAsyncDisposable
{
    private readonly LabNumber _lab;

    private Hosts(LabNumber lab) => _lab = lab;

    /// <summary>The lab's number, which is also the second part of its addresses.</summary>
    public int Number => _lab.Value;

    /// <summary>The lab's folder.</summary>
    public string Folder => $"/tmp/skep-lab{Number}";

    /// <summary>The top folder of the repository, found from where the tests run.</summary>
    public static string Repository => SourceTree.Root;

    /// <summary>The host's address in the lab.</summary>
    public string Address(string host) => $"10.{Number}.0.{host.AsSpan(1)}";

    /// <summary>The socket of the host's engine, as a docker -H value.</summary>
    public string EngineSocket(string host) => $"unix://{Folder}/{host}/docker.sock";

    /// <summary>Takes a free lab number, clears it, and makes the hosts.</summary>
    public static async Task<Hosts> Up(int count)
    {
        var hosts = new Hosts(LabNumber.Take());
        await hosts.Netlab(60, "down");
        await hosts.Netlab(60, "up", count.ToString(CultureInfo.InvariantCulture));
        return hosts;
    }

    /// <summary>The engine that tests get unless they name one. See lab/netlab for the names.</summary>
    public static string DefaultEngine { get; } = Environment.GetEnvironmentVariable("SKEP_ENGINE") ?? "newest";

    /// <summary>The docker command of the distribution: 20.10 on Debian 12.</summary>
    public static string SystemDockerCli => File.Exists("/usr/bin/docker") ? "/usr/bin/docker" : "docker";

    /// <summary>The newest docker command. scripts/fetch-test-programs fetches it.</summary>
    public static string NewerDockerCli => Path.Combine(Repository, ".skep/client/docker");

    /// <summary>Starts a stock engine on a host and loads the image box:1 into it.</summary>
    /// <param name="host">Which host.</param>
    /// <param name="version">"20", "26", "28", "newest" or a folder; null for <see cref="DefaultEngine"/>.</param>
    public async Task StartEngine(string host, string? version = null)
    {
        await Netlab(180, "engine", host, version ?? DefaultEngine);
        await LoadImage(host);
    }

    /// <summary>Loads the image box:1, which all tests use, into the engine of a host.</summary>
    public Task LoadImage(string host) => Netlab(60, "image", host);

    /// <summary>The engine of a host that lies ready for guests: started at first use, and left to the next test.</summary>
    public async Task NeedEngine(string host)
    {
        if ((await Exec(host, "curl", "-s", "-m", "2", "--unix-socket", $"{Folder}/{host}/docker.sock", "http://engine/_ping")).ExitCode != 0)
            await StartEngine(host);
    }

    /// <summary>Starts an engine again that was stopped or killed.</summary>
    public Task RestartEngine(string host) => Netlab(60, "engine", host);

    /// <summary>Ends an engine with kill -9; its containers stay, as after a crash.</summary>
    public Task KillEngine(string host) => Netlab(20, "kill", host);

    /// <summary>Disconnects a host's network.</summary>
    public Task Unplug(string host) => Netlab(20, "unplug", host);

    public Task Plug(string host) => Netlab(20, "plug", host);

    /// <summary>Starts a program on a host in the background under a name.</summary>
    public Task Start(string host, string name, params string[] command) => Netlab(20, ["start", host, name, .. command]);

    /// <summary>Ends a named program with SIGTERM and waits for its end.</summary>
    public Task Stop(string host, string name) => Netlab(40, "stop", host, name);

    /// <summary>Ends a named program with kill -9.</summary>
    public Task Kill(string host, string name) => Netlab(20, "kill", host, name);

    /// <summary>The process id, on this machine, of a named program.</summary>
    public async Task<int> ProcessId(string host, string name) => int.Parse((await Netlab(20, "pid", host, name)).Out, CultureInfo.InvariantCulture);

    /// <summary>Runs a command on a host and returns what it did, whatever its exit code.</summary>
    public Task<CommandResult> Exec(string host, params string[] command) => Run(60, ["exec", host, .. command]);

    /// <summary>Removes the lab.</summary>
    public async ValueTask DisposeAsync()
    {
        await Netlab(300, "down");
        _lab.Dispose();
    }

    private async Task<CommandResult> Netlab(double seconds, params string[] arguments) => (await Run(seconds, arguments)).OrFail();

    private Task<CommandResult> Run(double seconds, string[] arguments)
    {
        var environment = new Dictionary<string, string> { ["LAB"] = Number.ToString(CultureInfo.InvariantCulture), ["LAB_DIR"] = Folder };
        return Command.Run(Path.Combine(Repository, "lab/netlab"), arguments, TimeSpan.FromSeconds(seconds), environment: environment);
    }
}
