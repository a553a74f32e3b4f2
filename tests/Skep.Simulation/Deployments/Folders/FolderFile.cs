using System.Text.Json.Nodes;
using Skep.Compose;
using Skep.Compose.Model;
using Skep.Docker;
using Skep.Planning;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Folders;

/// <summary>One version of a project whose database keeps its files in a host folder, beside a media library that is not saved.</summary>
/// <param name="HasVolume">Whether the database also has a named volume.</param>
/// <param name="HasWorker">Whether a second service, without x-backup, writes to the folder.</param>
internal sealed record FolderFile(bool HasVolume, bool HasWorker)
{
    public const string Name = "app";
    public const string Path = "/srv/pg";
    public const string Media = "/srv/media";

    public static string Volume { get; } = new SavedFolder(Name, Path).Volume;

    public int Version { get; init; } = 1;

    /// <summary>The project's name, which is <see cref="Name"/> until it is renamed.</summary>
    public string ProjectName { get; init; } = Name;

    /// <summary>Whether x-backup lists the database's folder.</summary>
    public bool IsListed { get; init; } = true;

    /// <summary>The host that the database's constraint names.</summary>
    public string Host { get; init; } = "h2";

    public string SavedAs => new SavedFolder(ProjectName, Path).Volume;

    public Deployment ToDeployment()
    {
        var services = new JsonObject { ["db"] = Service(Path, Host), ["player"] = Service(Media, "h1") };
        services["db"]!["deploy"]!["labels"] = new JsonObject
        {
            ["skep.backup"] = "*/2 * * * *",
            ["skep.backup.keep"] = "all",
        };
        if (IsListed)
            services["db"]!["deploy"]!["labels"]![SavedFolder.Label] = Path;
        services["player"]!["deploy"]!["labels"] = new JsonObject { ["skep.backup"] = "never" };
        if (HasVolume)
            services["db"]!["volumes"]!.AsArray().Add(JsonNode.Parse("""{ "type": "volume", "source": "logs", "target": "/logs" }"""));
        if (HasWorker)
            services["worker"] = Service(Path, Host);
        var volumes = new JsonObject { ["logs"] = new JsonObject { ["name"] = $"{ProjectName}_logs" } };
        var project = new JsonObject { ["name"] = ProjectName, ["services"] = services, ["volumes"] = volumes };
        return Translation.Of(Project.Parse(project.ToJsonString()), new ComposeFile([]));
    }

    private JsonNode Service(string folder, string host) => JsonNode.Parse($$"""
        {
          "image": "server:1", "restart": "always", "network_mode": "none", "environment": { "VERSION": "{{Version}}" },
          "volumes": [{ "type": "bind", "source": "{{folder}}", "target": "/data", "bind": { "create_host_path": false } }],
          "deploy": { "update_config": { "monitor": "2s" }, "placement": { "constraints": ["node.hostname=={{host}}"] } }
        }
        """)!;
}
