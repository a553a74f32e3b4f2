using Skep.Compose;
using Skep.Compose.Model;
using Skep.Planning;
using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Data;

/// <summary>One version of a project whose database may keep its data on any kind of storage.</summary>
/// <param name="Storage">One of <see cref="All"/>.</param>
internal sealed record StorageFile(string Storage)
{
    public const string Name = "app";
    public const string Host = "h2";

    public static IReadOnlyList<string> Volumes { get; } = ["app_one", "app_two"];

    public static IReadOnlyList<string> Shared { get; } = ["/mnt/files/db", "app_files"];

    public static IReadOnlyList<string> All { get; } = [.. Volumes, "/srv/one", "/srv/two", .. Shared];

    public int Setting { get; init; }

    /// <summary>The host that the database's constraint names.</summary>
    public string Node { get; init; } = Host;

    public bool IsGlobal { get; init; }

    /// <summary>Another way to write the path of <see cref="Storage"/>; null for the plain one.</summary>
    public string? Spelling { get; init; }

    /// <summary>The service that crashes as soon as it starts; null for none.</summary>
    public string? Broken { get; init; }

    private string Source => Spelling ?? Storage;

    public Deployment ToDeployment() => Translation.Of(Project.Parse($$"""
        {
          "name": "{{Name}}",
          "x-shared": [{{(Storage == Shared[0] ? "\"/mnt/files\"" : "")}}],
          "networks": { "default": { "name": "{{Name}}_default" } },
          "volumes": {
            "app_one": { "name": "app_one" },
            "app_two": { "name": "app_two" },
            "app_files": { "name": "app_files", "driver_opts": { "type": "nfs", "o": "addr=files", "device": ":/db" } }
          },
          "services": {
            "db": {
              "image": "{{ImageOf("db")}}:1", "restart": "always",
              "healthcheck": { "test": ["CMD", "ready"], "interval": "5s", "retries": 3 },
              "volumes": [{ "type": "{{(Storage[0] == '/' ? "bind" : "volume")}}", "source": "{{Source}}", "target": "/data" }],
              "deploy": {
                "mode": "{{(IsGlobal ? "global" : "replicated")}}",
                "update_config": { "monitor": "2s" }, "placement": { "constraints": ["node.hostname=={{Node}}"] }
              }
            },
            "web": {
              "image": "{{ImageOf("web")}}:1", "restart": "always", "environment": { "SETTING": "{{Setting}}" },
              "depends_on": { "db": { "condition": "service_healthy" } },
              "deploy": { "update_config": { "monitor": "2s" } }
            }
          }
        }
        """), new ComposeFile([]));

    private string ImageOf(string service) => service == Broken ? Registry.CrashesAtOnce : "server";
}
