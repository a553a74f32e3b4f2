using System.Diagnostics;
using Xunit;

namespace Skep.EndToEnd.Lab;

/// <summary>A shell in a project's folder, with skep, docker and docker-compose in its PATH and the cluster as its Docker host.</summary>
public sealed class ProjectShell(Cluster cluster, string project) : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("skep-project-");

    public string Folder => _root.CreateSubdirectory(project).FullName;

    /// <summary>.NET cannot delete a file whose name is not UTF-8.</summary>
    public void Dispose()
    {
        using var removal = Process.Start("rm", ["-rf", _root.FullName]);
        removal.WaitForExit();
    }

    public void Write(string file, string text) => File.WriteAllText(Path.Combine(Folder, file), text);

    public async Task<CommandResult> TryAsync(string script) =>
        await Command.Run("bash", Arguments(script), Limit, environment: await EnvironmentAsync());

    /// <returns>Its standard output, trimmed.</returns>
    public async Task<string> RunAsync(string script) => (await TryAsync(script)).OrFail().Out.Trim();

    /// <summary>Asserts that it exits with 1, and says this on standard error.</summary>
    public async Task<CommandResult> RefusesAsync(string script, string message)
    {
        var result = await TryAsync(script);
        Assert.True(result.ExitCode == 1, $"exit code {result.ExitCode}: {script}\n{result.Err}{result.Out}");
        Assert.True(result.Err.Contains(message, StringComparison.Ordinal), $"no '{message}' in: {result.Err}{result.Out}");
        return result;
    }

    /// <summary>Starts one command, which then gets the signals.</summary>
    public async Task<BackgroundProgram> StartAsync(string command) =>
        new("bash", Arguments($"exec {command} </dev/null"), await EnvironmentAsync());

    private string[] Arguments(string script) => ["-ec", $"set -o pipefail; cd {Folder}; {script}"];

    private async Task<Dictionary<string, string>> EnvironmentAsync() => new()
    {
        ["PATH"] = $"{Path.GetDirectoryName(SkepTool.Program)}:{await TestPrograms.PathWithComposeAsync()}",
        ["DOCKER_HOST"] = cluster.Peer.Socket(cluster.Hosts),
    };
}
