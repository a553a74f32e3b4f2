using System.Diagnostics;
using System.Text.Json.Nodes;
using Skep.Operations.Sources;

namespace Skep.Operations.Builds;

/// <summary>A temporary override file that makes docker compose build give images one more name.</summary>
internal sealed class BuildTagsFile : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    /// <param name="names">By service.</param>
    public BuildTagsFile(IReadOnlyDictionary<string, string> names)
    {
        var services = new JsonObject();
        foreach (var (key, name) in names)
            services[key] = new JsonObject { ["build"] = new JsonObject { ["tags"] = new JsonArray(name) } };
        File.WriteAllText(_path, new JsonObject { ["services"] = services }.ToJsonString());
    }

    public ProcessStartInfo StartInfo(ProjectSources sources, List<string> options, string[] command)
    {
        // After -f -, Compose would take this file's folder for the project's.
        string[] folder = sources.Files.Count == 0 ? ["--project-directory", sources.Folder] : [];
        if (options.Contains("-f"))
            return ComposeProgram.StartInfo([.. folder, .. options, "-f", _path, .. command]);
        // A first -f would change which .env is read.
        var start = ComposeProgram.StartInfo([.. options, .. command]);
        start.Environment[ProjectSources.SeparatorVariable] = "\n";
        start.Environment[ProjectSources.FileVariable] = string.Join('\n', [.. sources.Names, _path]);
        return start;
    }

    public void Dispose() => File.Delete(_path);
}
