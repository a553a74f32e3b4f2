using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Builds with buildx through the manager's socket. The engine fetches files and secrets over the client's session.</summary>
public sealed class BuildKitTests(SecondCluster second) : SecondClusterTest(second), IDisposable
{
    internal const string Dockerfile = """
        FROM box:1
        COPY greeting /greeting
        RUN --mount=type=secret,id=word cat /run/secrets/word >>/greeting
        """;

    internal const string Project = """
        services:
          app:
            image: built-by-compose:1
            build: { context: ., secrets: [word] }
        secrets:
          word: { file: ./word }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-buildkit-");

    private string Context => Path.Combine(_folder.FullName, "app");

    private string DockerConfig => Path.Combine(_folder.FullName, "docker");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Buildx_builds_with_local_files_and_a_secret()
    {
        await PrepareAsync("buildx");
        await DockerAsync($"buildx build --secret id=word,src={Context}/word -t built-by-buildx:1 {Context}");
        await AssertBuiltAsync("built-by-buildx:1");
    }

    [Fact]
    public async Task Compose_builds_with_buildx()
    {
        await PrepareAsync("buildx", "compose");
        await DockerAsync($"compose -f {Context}/compose.yaml build");
        await AssertBuiltAsync("built-by-compose:1");
    }

    private async Task PrepareAsync(params string[] plugins)
    {
        var pluginFolder = Directory.CreateDirectory(Path.Combine(DockerConfig, "cli-plugins")).FullName;
        foreach (var plugin in plugins)
        {
            var fetched = await Command.Run($"{Hosts.Repository}/lab/newer-engine", [plugin], TimeSpan.FromMinutes(5));
            Assert.SkipWhen(fetched.ExitCode == 3, fetched.Err.Trim());
            File.CreateSymbolicLink($"{pluginFolder}/docker-{plugin}", $"{fetched.OrFail().Out.Trim()}/docker-{plugin}");
        }
        Directory.CreateDirectory(Context);
        await File.WriteAllTextAsync($"{Context}/Dockerfile", Dockerfile);
        await File.WriteAllTextAsync($"{Context}/compose.yaml", Project);
        await File.WriteAllTextAsync($"{Context}/greeting", "hello ");
        await File.WriteAllTextAsync($"{Context}/word", "world");
    }

    private async Task AssertBuiltAsync(string image)
    {
        Assert.Equal("hello world", (await Cluster.Engine("h1", $"run --rm --network none {image} cat /greeting")).Out);
        await Cluster.Engine("h1", $"image rm {image}");
    }

    private async Task DockerAsync(string line)
    {
        var environment = new Dictionary<string, string>
        {
            ["DOCKER_HOST"] = Cluster.Peer.Socket(Cluster.Hosts),
            ["DOCKER_CONFIG"] = DockerConfig,
        };
        (await Command.Run(Cluster.DockerCli, Command.Words(line), TimeSpan.FromMinutes(3), environment: environment)).OrFail();
    }
}
