using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Wire;

namespace Skep.Simulation.Deployments.Tenants;

/// <summary>The holder of a credential, and the Compose file of its project.</summary>
/// <param name="port">The host port of its web service.</param>
internal sealed class Team(string project, string permit, int port)
{
    /// <summary>The service of shop that an admin has given blog's volume, read-only.</summary>
    public const string Borrower = "shop_report";

    private const string FirstFile = """
        {
          "name": "ME",
          "services": {
            "web": {
              "image": "MY_IMAGES/server:1",
              "environment": { "TOKEN": "MARKER" },
              "secrets": [{ "source": "key" }],
              "configs": [{ "source": "file" }],
              "networks": { "default": {} },
              "ports": [{ "mode": "host", "protocol": "tcp", "target": 80, "published": "MY_PORT" }],
              "deploy": { "placement": { "constraints": ["node.hostname == h2"] }, "labels": { "note": "MARKER" } }
            },
            "db": {
              "image": "server:1",
              "command": ["--password", "MARKER"],
              "volumes": [{ "type": "volume", "source": "data", "target": "/data" }],
              "deploy": { "labels": { "skep.backup": "yearly", "skep.backup.verify": "never" } }
            },
            "extra": {
              "image": "server:1",
              "networks": { "default": {} },
              "deploy": { "resources": { "reservations": { "cpus": "0.1" } } }
            }
          },
          "networks": { "default": { "name": "ME_default", "labels": { "note": "MARKER" } } },
          "volumes": { "data": { "name": "ME_data" } },
          "secrets": { "key": { "name": "ME_key", "content": "MARKER", "labels": { "note": "MARKER" } } },
          "configs": { "file": { "name": "ME_file", "content": "MARKER" } }
        }
        """;

    public string Project => project;

    public Permit Permit { get; } = Permit.Parse(permit);

    public Permit Admin => Permit.Namespace.Length > 0 ? Permit.Of("admin", Permit.Namespace) : Permit.All;

    /// <summary>It is in all that no other team may read.</summary>
    public string Marker => $"marker{port}";

    public string Images => $"{BuiltInRegistry.Address}/{BuiltInRegistry.PrefixOf(Permit.Namespace)}{project}";

    /// <summary>What it has deployed last, as docker compose config prints it.</summary>
    public JsonObject File
    {
        get => field ??= JsonNode.Parse(Fill(FirstFile, this))!.AsObject();
        set;
    }

    private int Port => port;

    public string NameOf(string key) => FullName.Of($"{project}_{key}", Permit.Namespace);

    /// <param name="name">That of any object or volume in the cluster.</param>
    public bool Owns(string name) =>
        (FullName.OwnerOfVolume(name)?.Namespace ?? FullName.NamespaceOf(name)) == Permit.Namespace
        && (Permit.Namespace.Length > 0 || name.Split('_', '.')[0] == project);

    /// <summary>Its file after a JSON merge patch.</summary>
    public JsonObject Edited(string patch, Team other) =>
        Merge(File.DeepClone().AsObject(), JsonNode.Parse(Fill(patch, other))!.AsObject());

    public string Fill(string text, Team other) => text
        .Replace("MY_IMAGES", Images).Replace("OTHER_IMAGES", other.Images)
        .Replace("MY_PORT", $"{port}").Replace("OTHER_PORT", $"{other.Port}")
        .Replace("MARKER", Marker).Replace("ME", project).Replace("OTHER", other.Project);

    public override string ToString() => permit;

    private static JsonObject Merge(JsonObject target, JsonObject patch)
    {
        foreach (var (key, value) in patch)
        {
            if (value is null)
                target.Remove(key);
            else if (value is JsonObject inner)
                Merge((target[key] ??= new JsonObject()).AsObject(), inner);
            else
                target[key] = value.DeepClone();
        }
        return target;
    }
}
