using Skep.Compose;
using Skep.Compose.Model;
using Skep.Planning;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Names;

/// <summary>One version of a project whose service app has host access. The others have none.</summary>
internal sealed record HomeFile(int Version)
{
    public const string Name = "home";

    /// <summary>Whether web mounts a host folder and a file server's share, read-only, through named volumes.</summary>
    public bool HasMedia { get; init; } = true;

    /// <summary>The config of worker, which every role may change.</summary>
    public string Page { get; init; } = "first";

    /// <summary>The tag of app's image in the built-in registry. A deployment reuses an image that has it.</summary>
    public string Tag => $"v{Version}";

    /// <summary>The volume of app's shipped folder, whose name follows from its content.</summary>
    public string Shipped => $"home_app{Docker.VolumeLabels.FilesInfix}{Version}";

    /// <summary>A later project, whose name begins like this one's.</summary>
    public static Deployment Neighbour => Translate("""
        {
          "name": "home_v2",
          "volumes": { "data": { "name": "home_v2_data" } },
          "networks": { "default": { "name": "home_v2_default" } },
          "services": { "db": {
            "image": "server:1", "restart": "always",
            "deploy": { "placement": { "constraints": ["node.hostname==h2"] } },
            "volumes": [{ "type": "volume", "source": "data", "target": "/data" }]
          } }
        }
        """);

    private string MediaMounts => !HasMedia ? "" : """
        { "type": "volume", "source": "media", "target": "/media", "read_only": true },
        { "type": "volume", "source": "share", "target": "/share", "read_only": true }
        """;

    public Deployment ToDeployment() => Translate($$"""
        {
          "name": "{{Name}}",
          "networks": { "default": { "name": "home_default", "internal": true } },
          "configs": {
            "start": { "name": "home_start", "content": "script {{Version}}" },
            "page": { "name": "home_page", "content": "{{Page}}" }
          },
          "secrets": { "key": { "name": "home_key", "content": "key {{Version}}" } },
          "volumes": {
            "data": { "name": "home_data" },
            "shipped": { "name": "{{Shipped}}" },
            "plugins": { "name": "home_plugins" },
            "media": { "name": "home_media", "driver_opts": { "type": "none", "o": "bind", "device": "/srv/media" } },
            "share": { "name": "home_share", "driver_opts": { "type": "nfs", "o": "addr=files", "device": ":/share" } }
          },
          "services": {
            "app": {
              "image": "{{Docker.BuiltInRegistry.Address}}/home/server:{{Tag}}", "restart": "always", "cap_add": ["NET_ADMIN"],
              "configs": [{ "source": "start" }], "secrets": [{ "source": "key" }],
              "volumes": [
                { "type": "volume", "source": "data", "target": "/data" },
                { "type": "volume", "source": "shipped", "target": "/www", "read_only": true }
              ], {{Placement}}
            },
            "installer": {
              "image": "server:1", "restart": "always",
              "volumes": [
                { "type": "volume", "source": "data", "target": "/data" }, { "type": "volume", "source": "plugins", "target": "/plugins" }
              ], {{Placement}}
            },
            "web": { "image": "server:1", "restart": "always", "volumes": [{{MediaMounts}}], {{Placement}} },
            "worker": { "image": "server:1", "restart": "always", "configs": [{ "source": "page" }], {{Placement}} }
          }
        }
        """);

    private static string Placement =>
        """ "deploy": { "update_config": { "monitor": "1s" }, "placement": { "constraints": ["node.hostname==h2"] } } """;

    private static Deployment Translate(string json) => Translation.Of(Project.Parse(json), new ComposeFile([]));
}
