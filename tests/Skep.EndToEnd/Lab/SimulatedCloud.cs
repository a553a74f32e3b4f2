using System.Text.Json.Nodes;
using Xunit;

namespace Skep.EndToEnd.Lab;

/// <summary>A running <c>skep lab cloud</c>, and an operator with a home of his own who reaches its hosts by ssh. It needs no root's rights, and no engine.</summary>
public sealed class SimulatedCloud : IAsyncDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("skep-cloud").FullName;

    private static int _clouds;

    private readonly string _network = NewNetwork();
    private string[] _account = [];

    private SimulatedCloud()
    {
    }

    /// <summary>The first two numbers of addresses that no other cloud on this machine has, as far as one can tell.</summary>
    public static string NewNetwork() => $"127.{100 + ((Environment.ProcessId + (Interlocked.Increment(ref _clouds) * 37)) % 100)}";

    /// <summary>The operator's cluster.yaml.</summary>
    public string File => Path.Combine(_home, "cluster.yaml");

    /// <summary>For skep up; also a pattern such as [1:9].</summary>
    public string Host(string number) => $"root@{_network}.0.{number}";

    public string Host(int number) => Host($"{number}");

    /// <param name="options">Further options of skep lab cloud.</param>
    public static async Task<SimulatedCloud> UpAsync(int hosts, string options = "")
    {
        var cloud = new SimulatedCloud();
        var up = (await cloud.Skep($"lab cloud --network {cloud._network} --hosts {hosts} --background {options}")).OrFail();
        // The operator's account with the provider.
        cloud._account = [.. up.Lines.Select(line => line.Replace("export ", "", StringComparison.Ordinal)).Where(line => line.StartsWith("DIGITALOCEAN_", StringComparison.Ordinal))];
        return cloud;
    }

    /// <summary>Runs skep in the operator's home. After so many seconds it is killed, and the call throws <see cref="TimeoutException"/>.</summary>
    public Task<CommandResult> Skep(string line, double seconds = 120)
    {
        Assert.SkipUnless(System.IO.File.Exists(SkepTool.Program), $"{SkepTool.Program} is not there; run ./build first");
        return Command.Run("env", AtHome(SkepTool.Program, line), TimeSpan.FromSeconds(seconds));
    }

    /// <summary>Runs the docker command in the operator's home, where it must succeed.</summary>
    public async Task<CommandResult> Docker(string line) =>
        (await Command.Run("env", AtHome(Cluster.DockerCli, line), TimeSpan.FromMinutes(1))).OrFail();

    /// <summary>Starts a program in the operator's home.</summary>
    public BackgroundProgram Start(string program, string line) => new("env", AtHome(program, line));

    /// <summary>Cuts the power of hosts, or gives it back.</summary>
    public async Task Power(bool on, params IEnumerable<int> hosts) =>
        (await Skep($"lab cloud --network {_network} {(on ? "--on" : "--off")} {string.Join(' ', hosts.Select(Host))}")).OrFail();

    /// <summary>The cluster's nodes, as one of its managers lists them.</summary>
    public Task<JsonArray> Nodes(int manager) => Nodes(Host(manager).Split('@')[1]);

    public Task<JsonArray> Nodes(string address) => EngineHttp.ListAsync($"unix://{_home}/.cache/skep/cloud-{_network}/hosts/{address}/skep.sock", "/nodes");

    public async ValueTask DisposeAsync()
    {
        (await Skep($"lab cloud --network {_network} --stop")).OrFail();
        Directory.Delete(_home, recursive: true);
    }

    private string[] AtHome(string program, string line) =>
        ["-C", _home, $"HOME={_home}", $"DOCKER_CONFIG={_home}/.docker", $"PATH={_home}/.cache/skep/cloud-{_network}/bin:{Environment.GetEnvironmentVariable("PATH")}", .. _account, program, .. Command.Words(line)];
}
