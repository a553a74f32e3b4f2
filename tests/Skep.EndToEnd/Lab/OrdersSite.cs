using System.Globalization;
using Xunit;

namespace Skep.EndToEnd.Lab;

/// <summary>A cluster of three real engines, on which skep deploys <see cref="OrdersProject"/>.</summary>
public sealed class OrdersSite(Hosts hosts, Peer peer)
{
    private const int Unavailable = 3;

    private static readonly string[] s_names = ["h1", "h2", "h3"];
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(6);

    private string _path = "";

    public IReadOnlyList<string> Addresses => [.. s_names.Select(hosts.Address)];

    public async Task StartAsync()
    {
        _path = await TestPrograms.PathWithComposeAsync();
        await Task.WhenAll(s_names.Select(host => hosts.StartEngine(host)));
        var image = await Command.Run($"{Hosts.Repository}/tests/Skep.EndToEnd/Lab/postgres-image",
            s_names.Select(hosts.EngineSocket), s_limit);
        Assert.SkipWhen(image.ExitCode == Unavailable, image.Err.Trim());
        image.OrFail();
        await peer.Start(hosts);
        await DockerAsync($"swarm init --advertise-addr {hosts.Address("h1")}");
        var token = (await DockerAsync("swarm join-token -q worker")).Out.Trim();
        foreach (var host in s_names.Skip(1))
            await DockerAsync(hosts.EngineSocket(host), ["swarm", "join", "--token", token, $"{hosts.Address("h1")}:2377"]);
        await Eventually.SeeAsync("three ready nodes", 60, () => DockerAsync("node ls --format {{.Status}}"),
            nodes => nodes.Lines.Count(status => status == "Ready") == s_names.Length);
    }

    public Task<CommandResult> DockerAsync(string line) => DockerAsync(peer.Socket(hosts), Command.Words(line));

    public async Task<CommandResult> DeployAsync(OrdersProject project)
    {
        var file = Path.Combine(Directory.CreateDirectory($"{hosts.Folder}/project").FullName, "compose.yaml");
        await File.WriteAllTextAsync(file, project.ToYaml());
        return await SkepAsync("deploy", "--yes", "-f", file);
    }

    public Task<CommandResult> SkepAsync(params string[] arguments) => Command.Run(
        SkepTool.Program, ["-H", peer.Socket(hosts), .. arguments], s_limit,
        environment: new Dictionary<string, string> { ["PATH"] = _path });

    /// <summary>The hosts whose disk has a volume of the project.</summary>
    public IEnumerable<string> HostsWithData() =>
        s_names.Where(host =>
            Directory.EnumerateDirectories($"{hosts.Folder}/{host}/data/volumes", $"{OrdersProject.Name}_*").Any());

    /// <summary>Asks the one running database server for a column of numbers.</summary>
    public async Task<IReadOnlyList<int>> QueryAsync(OrdersProject project, string statement)
    {
        var servers = new List<(string Engine, string Container)>();
        foreach (var engine in s_names.Select(hosts.EngineSocket))
        {
            var containers = await EngineHttp.ContainersAsync(engine,
                $"com.docker.swarm.service.name={OrdersProject.Name}_{project.Database}");
            servers.AddRange(containers.Select(container => (engine, container)));
        }
        var server = Assert.Single(servers);
        var rows = await DockerAsync(server.Engine,
            ["exec", server.Container, "psql", "-h", "/tmp", "-qAt", "-c", statement]);
        return [.. rows.Lines.Select(row => int.Parse(row, CultureInfo.InvariantCulture))];
    }

    private static async Task<CommandResult> DockerAsync(string socket, IEnumerable<string> arguments) =>
        (await Command.Run(Cluster.DockerCli, ["-H", socket, .. arguments], s_limit)).OrFail();
}
