namespace Skep.EndToEnd.Lab;

/// <summary>Somebody's shell, with a project folder, a version of Compose, and an engine that builds.</summary>
public sealed class Workstation(Cluster cluster) : IDisposable
{
    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("skep-workstation-");

    /// <summary>The lab's host whose engine builds.</summary>
    public string Builder { get; init; } = "h1";

    /// <inheritdoc cref="TestPrograms.ComposeAsync" path="/param"/>
    public string? Compose { get; init; }

    public bool HasBuildx { get; init; }

    public string Folder => _home.CreateSubdirectory("shop").FullName;

    public void Dispose() => _home.Delete(recursive: true);

    public void Write(string file, string text)
    {
        var path = Path.Combine(Folder, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    /// <summary>Runs a script in the project's folder. Its skep deploys to the cluster.</summary>
    public async Task<CommandResult> TryAsync(string script)
    {
        var plugins = _home.CreateSubdirectory(".docker/cli-plugins").FullName;
        if (!File.Exists($"{plugins}/docker-compose"))
            File.CreateSymbolicLink($"{plugins}/docker-compose", await TestPrograms.ComposeAsync(Compose));
        if (HasBuildx && !File.Exists($"{plugins}/docker-buildx"))
            File.CreateSymbolicLink($"{plugins}/docker-buildx", await TestPrograms.BuildxAsync());
        var environment = new Dictionary<string, string>
        {
            ["DOCKER_CONFIG"] = $"{_home.FullName}/.docker",
            ["DOCKER_HOST"] = cluster.Hosts.EngineSocket(Builder),
        };
        var skep = $"skep() {{ {SkepTool.Program} -H {cluster.Peer.Socket(cluster.Hosts)} \"$@\"; }}";
        return await Command.Run("sh", ["-ec", $"{skep}; cd {Folder}; {script}"], TimeSpan.FromMinutes(5), environment: environment);
    }

    /// <summary>The same; fails the test unless it succeeds.</summary>
    /// <returns>Its standard output.</returns>
    public async Task<string> RunAsync(string script) => (await TryAsync(script)).OrFail().Out;
}
