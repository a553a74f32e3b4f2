using System.Text.Json;
using System.Text.Json.Serialization;

// The Compose Specification as `docker compose config --format json` prints it: files are merged, variables are filled in, and every short form is written out.
namespace Skep.Compose.Model;

/// <summary>A part of a project.</summary>
public abstract record ComposeObject
{
    /// <summary>What has no property here, so that nothing is passed over in silence.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Others { get; set; }
}

/// <summary>A whole project.</summary>
public sealed record Project : ComposeObject
{
    public string Name { get; set; } = "";

    public IReadOnlyDictionary<string, Service> Services { get; set; } = new Dictionary<string, Service>();

    public IReadOnlyDictionary<string, Network?>? Networks { get; set; }

    public IReadOnlyDictionary<string, Volume?>? Volumes { get; set; }

    public IReadOnlyDictionary<string, FileObject>? Configs { get; set; }

    public IReadOnlyDictionary<string, FileObject>? Secrets { get; set; }

    /// <exception cref="FormatException">This is not what docker compose prints.</exception>
    public static Project Parse(string json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, ProjectJson.Default.Project) ?? throw new FormatException("docker compose printed nothing");
        }
        catch (JsonException e)
        {
            throw new FormatException($"cannot parse the output of docker compose: {e.Message}", e);
        }
    }
}

public sealed record Network : ComposeObject
{
    public string Name { get; set; } = "";

    public string? Driver { get; set; }

    public IReadOnlyDictionary<string, string>? DriverOpts { get; set; }

    public Ipam? Ipam { get; set; }

    public bool External { get; set; }

    public bool Internal { get; set; }

    public bool Attachable { get; set; }

    [JsonPropertyName("enable_ipv6")]
    public bool EnableIPv6 { get; set; }

    public IReadOnlyDictionary<string, string>? Labels { get; set; }
}

public sealed record Ipam : ComposeObject
{
    public string? Driver { get; set; }

    public IReadOnlyList<Subnet>? Config { get; set; }
}

public sealed record Subnet : ComposeObject
{
    [JsonPropertyName("subnet")]
    public string? Range { get; set; }

    public string? Gateway { get; set; }
}

public sealed record Volume : ComposeObject
{
    public string Name { get; set; } = "";

    public string? Driver { get; set; }

    public IReadOnlyDictionary<string, string>? DriverOpts { get; set; }

    public bool External { get; set; }

    public IReadOnlyDictionary<string, string>? Labels { get; set; }

    /// <summary>The size in its x-replicated, which docker compose prints only as YAML; null without that key.</summary>
    [JsonIgnore]
    public string? ReplicatedSize { get; set; }
}

/// <summary>A config or a secret.</summary>
public sealed record FileObject : ComposeObject
{
    public string Name { get; set; } = "";

    public string? File { get; set; }

    public string? Content { get; set; }

    /// <summary>The name of a variable of whoever deploys.</summary>
    public string? Environment { get; set; }

    public bool External { get; set; }

    public IReadOnlyDictionary<string, string>? Labels { get; set; }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, NumberHandling = JsonNumberHandling.AllowReadingFromString)]
[JsonSerializable(typeof(Project))]
internal sealed partial class ProjectJson : JsonSerializerContext;
