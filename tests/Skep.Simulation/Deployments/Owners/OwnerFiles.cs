using System.Text.Json.Nodes;
using Skep.Compose;
using Skep.Compose.Model;
using Skep.Planning;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Owners;

/// <summary>One version of the project that owns the database.</summary>
internal sealed record OwnerFile
{
    public const string Name = "own";
    public const string Data = "own_data";
    public const string Dump = "own_dump";
    public const string Uploads = "own_uploads";

    /// <summary>Whether the database is saved as a dump in a second volume, and its own files are excluded.</summary>
    public bool HasDump { get; init; }

    /// <summary>The version of the migration.</summary>
    public int Schema { get; init; } = 1;

    /// <summary>The web server's image.</summary>
    public string Web { get; init; } = "server:1";

    public int Setting { get; init; }

    public Deployment ToDeployment()
    {
        var project = JsonNode.Parse($$"""
            {
              "name": "{{Name}}",
              "networks": { "default": { "name": "{{Name}}_default" } },
              "volumes": { "data": { "name": "{{Data}}" }, "dump": { "name": "{{Dump}}" }, "uploads": { "name": "{{Uploads}}" } },
              "services": {
                "db": {
                  "image": "server:1", "restart": "always",
                  "volumes": [{ "type": "volume", "source": "data", "target": "/data" }],
                  "deploy": { "update_config": { "monitor": "2s" }, "labels": { "skep.backup": "daily", "skep.backup.keep": "all" } }
                },
                "migrate": { "image": "job:{{Schema}}", "depends_on": { "db": { "condition": "service_started" } } },
                "web": {
                  "image": "{{Web}}", "restart": "always", "environment": { "SETTING": "{{Setting}}" },
                  "depends_on": { "migrate": { "condition": "service_completed_successfully" } },
                  "volumes": [{ "type": "volume", "source": "uploads", "target": "/uploads" }],
                  "deploy": { "update_config": { "monitor": "2s" }, "labels": { "skep.backup": "daily", "skep.backup.keep": "all" } }
                }
              }
            }
            """)!;
        if (HasDump)
        {
            var db = project["services"]!["db"]!;
            db["volumes"]!.AsArray().Add(JsonNode.Parse("""{ "type": "volume", "source": "dump", "target": "/dump" }"""));
            db["deploy"]!["labels"]!["skep.backup.exclude"] = "/data";
        }
        return Translation.Of(Project.Parse(project.ToJsonString()), new ComposeFile([]));
    }
}

/// <summary>Another project, which keeps one backup of its own volume, and mounts the database's too.</summary>
internal sealed record NeighbourFile(bool IsReadOnly, bool IsExternal)
{
    public const string Name = "idx";
    public const string Index = "idx_index";

    public int Setting { get; init; }

    public Deployment ToDeployment() => Translation.Of(Project.Parse($$"""
        {
          "name": "{{Name}}",
          "volumes": { "index": { "name": "{{Index}}" }, "data": { "name": "{{OwnerFile.Data}}", "external": {{Json(IsExternal)}} } },
          "services": { "indexer": {
            "image": "server:1", "restart": "always", "network_mode": "none", "environment": { "SETTING": "{{Setting}}" },
            "volumes": [
              { "type": "volume", "source": "index", "target": "/index" },
              { "type": "volume", "source": "data", "target": "/data", "read_only": {{Json(IsReadOnly)}} }
            ],
            "deploy": { "update_config": { "monitor": "2s" }, "labels": { "skep.backup": "daily", "skep.backup.keep": "1" } }
          } }
        }
        """), new ComposeFile([]));

    private static string Json(bool value) => value ? "true" : "false";
}
