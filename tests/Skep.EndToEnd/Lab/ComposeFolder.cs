namespace Skep.EndToEnd.Lab;

/// <summary>A temporary folder with a Compose project, for skep deploy.</summary>
public sealed class ComposeFolder(Cluster cluster) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-deploy-");

    public void Dispose() => _folder.Delete(recursive: true);

    public void Write(string file, string text)
    {
        var path = Path.Combine(_folder.FullName, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    /// <summary>Saves compose.yaml, and deploys it with --yes.</summary>
    public async Task<CommandResult> DeployAsync(string yaml, params string[] options)
    {
        Write("compose.yaml", yaml);
        var file = Path.Combine(_folder.FullName, "compose.yaml");
        return await Command.Run(
            SkepTool.Program,
            ["-H", cluster.Peer.Socket(cluster.Hosts), "deploy", "--yes", "-f", file, .. options],
            TimeSpan.FromMinutes(3),
            environment: new Dictionary<string, string> { ["PATH"] = await TestPrograms.PathWithComposeAsync() });
    }
}
