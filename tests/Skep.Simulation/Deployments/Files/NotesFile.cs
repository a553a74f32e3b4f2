using Skep.Compose;
using Skep.Compose.Model;
using Skep.Planning;
using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Files;

/// <summary>One version of a project whose application keeps SQLite in a single file, or in a folder.</summary>
internal sealed record NotesFile : IProjectFiles
{
    public const string Name = "notes";
    public const string FileVolume = "notes_app.db";
    public const string FolderVolume = "notes_data";

    /// <summary>Null while it mounts the single file.</summary>
    public string? DataFolder { get; init; }

    public string Key { get; init; } = "app";

    public string Image { get; init; } = Registry.Server;

    public int Setting { get; init; }

    public string Folder => "/project";

    /// <param name="isKnown">Whether the cluster has the file's volume, as after a deployment by 0.4.0.</param>
    public Deployment ToDeployment(bool isKnown)
    {
        var mount = DataFolder is null
            ? """{ "type": "bind", "source": "/project/app.db", "target": "/d/app.db" }"""
            : $$"""{ "type": "volume", "source": "data", "target": "{{DataFolder}}" }""";
        var project = Project.Parse($$"""
            {
              "name": "{{Name}}",
              "volumes": { "data": { "name": "{{FolderVolume}}" } },
              "services": { "{{Key}}": {
                "image": "{{Image}}:1", "restart": "always", "network_mode": "none",
                "environment": { "DB": "{{DataFolder ?? "/d"}}/app.db", "SETTING": "{{Setting}}" },
                "healthcheck": { "test": ["CMD", "ready"], "interval": "5s", "retries": 3 },
                "volumes": [{{mount}}],
                "deploy": { "update_config": { "monitor": "2s" }, "labels": { "skep.backup": "daily" } }
              } }
            }
            """);
        return Translation.Of(project, this, new()
        {
            SystemImage = $"{Registry.Job}:1",
            Volumes = isKnown ? new HashSet<string> { FileVolume } : [],
        });
    }

    public ProjectPath? Look(string path, IReadOnlyCollection<string> skipped) => new([new("", EntryKind.File, 0b110_100_100, 0, 0, [])]);

    public bool IsBeside(string path) => false;

    public string? Variable(string name) => null;
}
