namespace Skep.EndToEnd.Lab;

/// <summary>A temporary folder with a Compose project, for skep deploy.</summary>
public sealed class ComposeFolder(Cluster cluster) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-deploy-");

    /// <summary>Another endpoint than the admin's.</summary>
    public string? Socket { get; init; }

    /// <summary>See <see cref="TestPrograms.ComposeAsync"/>.</summary>
    public string? ComposeVersion { get; init; }

    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(3);

    public string FullName => _folder.FullName;

    public void Dispose() => _folder.Delete(recursive: true);

    public void Write(string file, string text)
    {
        var path = Path.Combine(_folder.FullName, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    /// <summary>Saves compose.yaml, and deploys it with --yes.</summary>
    public async Task<CommandResult> DeployAsync(string yaml, params string[] options) =>
        await Command.Run(SkepTool.Program, Save(yaml, options), Timeout, environment: await EnvironmentAsync());

    /// <summary>The same, without waiting for the command.</summary>
    public async Task<BackgroundProgram> StartDeployAsync(string yaml) => new(SkepTool.Program, Save(yaml, []), await EnvironmentAsync());

    private string[] Save(string yaml, string[] options)
    {
        Write("compose.yaml", yaml);
        var file = Path.Combine(_folder.FullName, "compose.yaml");
        return ["-H", Socket ?? cluster.Peer.Socket(cluster.Hosts), "deploy", "--yes", "-f", file, .. options];
    }

    /// <summary>Images are built on the manager's engine.</summary>
    private async Task<Dictionary<string, string>> EnvironmentAsync() =>
        new() { ["PATH"] = await TestPrograms.PathWithComposeAsync(ComposeVersion), ["DOCKER_HOST"] = cluster.Hosts.EngineSocket("h1") };
}
