using System.Text.Json.Nodes;
using Google.Protobuf.WellKnownTypes;

// What the engine alone answers. Of these types there is only what Skep reads and writes.
namespace Skep.Docker.Types;

/// <summary>The answer of /info.</summary>
public sealed class SystemInfo
{
    public string ID { get; set; } = "";
    public string Name { get; set; } = "";
    public string ServerVersion { get; set; } = "";

    /// <summary>The storage driver; empty where no engine answers.</summary>
    public string Driver { get; set; } = "";

    public string DockerRootDir { get; set; } = "";

    [OmitEmpty]
    public Timestamp? SystemTime { get; set; }

    public string OSType { get; set; } = "";
    public string OperatingSystem { get; set; } = "";
    public string Architecture { get; set; } = "";
    public int NCPU { get; set; }
    public long MemTotal { get; set; }
    public Info Swarm { get; set; } = new();
}

/// <summary>The answer of /version.</summary>
public sealed class SystemVersion
{
    public string Version { get; set; } = "";
    public string ApiVersion { get; set; } = "";
    public string MinAPIVersion { get; set; } = "";
    public string Os { get; set; } = "";
    public string Arch { get; set; } = "";
    public List<ComponentVersion>? Components { get; set; }
}

public sealed class ComponentVersion
{
    public string Name { get; set; } = "";
    public string Version { get; set; } = "";
    public Dictionary<string, string>? Details { get; set; }
}

/// <summary>The answer of every request that failed.</summary>
public sealed class ErrorResponse
{
    [JsonPropertyName("message")]
    public string Message { get; set; } = "";
}

/// <summary>A registry's credentials: the body of /auth, and in Base64 the header X-Registry-Auth.</summary>
public sealed class AuthConfig
{
    [JsonPropertyName("username")]
    public string Username { get; set; } = "";

    [JsonPropertyName("password")]
    public string Password { get; set; } = "";

    [JsonPropertyName("identitytoken")]
    public string IdentityToken { get; set; } = "";

    [JsonPropertyName("serveraddress")]
    public string ServerAddress { get; set; } = "";
}

/// <summary>The answer of /volumes, and of /skep/nodes/ID/volumes.</summary>
public sealed class VolumeListResponse
{
    public List<VolumeSummary> Volumes { get; set; } = [];
}

public sealed class VolumeSummary : AnnotatedSpec
{
    /// <summary>Null unless it is a CSI volume of stock managers.</summary>
    [OmitEmpty]
    public JsonObject? ClusterVolume { get; set; }
}

/// <summary>A container in the answer of /containers/json.</summary>
public sealed class ContainerSummary
{
    public string Id { get; set; } = "";

    public List<string>? Names { get; set; }

    public string ImageID { get; set; } = "";

    public Dictionary<string, string>? Labels { get; set; }

    public string State { get; set; } = "";

    /// <summary>Seconds since 1970.</summary>
    public long Created { get; set; }

    public List<MountPoint>? Mounts { get; set; }
}

public sealed class MountPoint
{
    /// <summary>Of a volume.</summary>
    public string Name { get; set; } = "";

    public bool RW { get; set; }

    public string Type { get; set; } = "";

    public string Source { get; set; } = "";

    public string Destination { get; set; } = "";
}

/// <summary>The answer of /containers/ID/json.</summary>
public sealed class Container
{
    public string Id { get; set; } = "";
    public string Image { get; set; } = "";
    public HostConfig HostConfig { get; set; } = new();
}

public sealed class HostConfig
{
    public string NetworkMode { get; set; } = "";
}

/// <summary>The body of /containers/ID/exec.</summary>
public sealed class ExecConfig
{
    public bool AttachStdin { get; set; }
    public bool AttachStdout { get; set; }
    public bool AttachStderr { get; set; }
    public bool Tty { get; set; }
    public List<string>? Env { get; set; }
    public List<string>? Cmd { get; set; }
    public string User { get; set; } = "";
    public string WorkingDir { get; set; } = "";
    public string DetachKeys { get; set; } = "";
    public bool Privileged { get; set; }
}
