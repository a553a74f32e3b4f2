using System.Text.Json.Nodes;
using Skep.Compose;
using Skep.Compose.Model;
using Skep.Planning;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Data;

/// <summary>One version of a project with a database, a migration, and a web server that waits for the migration.</summary>
/// <param name="Host">The node that the database's constraint names; null for none.</param>
/// <param name="MediaUser">The service that writes to a volume on a file server; null for none.</param>
internal sealed record ShopFile(string? Host, string? MediaUser)
{
    public const string Name = "app";
    public const string Data = "app_data";
    public const string Media = "app_media";

    /// <summary>The database's major version. It upgrades older data, and cannot read newer data.</summary>
    public int Major { get; init; } = 15;

    public int Schema { get; init; } = 1;

    public bool IsAutoscaled { get; init; }

    public int Setting { get; init; }

    /// <summary>The value of x-backup's keep; null for no backups.</summary>
    public string? Keep { get; init; } = "2";

    /// <summary>Another project, which reads the database's volume.</summary>
    public static Deployment Reports => Translate($$"""
        {
          "name": "reports",
          "volumes": { "data": { "name": "{{Data}}", "external": true } },
          "services": { "reader": {
            "image": "server:1", "restart": "always", "network_mode": "none",
            "volumes": [{ "type": "volume", "source": "data", "target": "/data", "read_only": true }]
          } }
        }
        """);

    public Deployment ToDeployment()
    {
        var project = JsonNode.Parse($$"""
            {
              "name": "{{Name}}",
              "networks": { "default": { "name": "{{Name}}_default" } },
              "volumes": {
                "data": { "name": "{{Data}}" },
                "media": { "name": "{{Media}}", "driver_opts": { "type": "nfs", "o": "addr=files", "device": ":/media" } }
              },
              "services": {
                "db": {
                  "image": "server:{{Major}}", "restart": "always",
                  "healthcheck": { "test": ["CMD", "ready"], "interval": "5s", "retries": 3 },
                  "volumes": [{ "type": "volume", "source": "data", "target": "/data" }],
                  "deploy": { "update_config": { "monitor": "2s" } }
                },
                "migrate": { "image": "job:{{Schema}}", "depends_on": { "db": { "condition": "service_healthy" } } },
                "web": {
                  "image": "server:{{Schema}}", "restart": "always", "environment": { "SETTING": "{{Setting}}" },
                  "depends_on": { "migrate": { "condition": "service_completed_successfully" } },
                  "volumes": [],
                  "deploy": { "update_config": { "monitor": "2s" } }
                }
              }
            }
            """)!;
        var deploy = project["services"]!["db"]!["deploy"]!;
        if (Host is not null)
            deploy["placement"] = new JsonObject { ["constraints"] = new JsonArray($"node.hostname=={Host}") };
        if (IsAutoscaled)
            project["services"]!["web"]!["deploy"]!["labels"] = new JsonObject { ["skep.scale.max"] = "3", ["skep.scale.cpu"] = "0.5" };
        if (Keep is not null)
            deploy["labels"] = new JsonObject { ["skep.backup"] = "daily", ["skep.backup.keep"] = Keep };
        project["services"]![MediaUser ?? ""]?["volumes"]!.AsArray()
            .Add(JsonNode.Parse("""{ "type": "volume", "source": "media", "target": "/media" }"""));
        return Translate(project.ToJsonString());
    }

    private static Deployment Translate(string json) => Translation.Of(Project.Parse(json), new ComposeFile([]));
}
