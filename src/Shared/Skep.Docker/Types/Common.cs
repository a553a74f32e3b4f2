using Google.Protobuf.WellKnownTypes;

// These are the Engine API's types for swarms (api/swagger.yaml explains the properties). They have no logic: Conversion turns them into SwarmKit's messages and back.
// A property that is null is written as null, unless [OmitEmpty] or [GoPointer] leaves it out, as in Go.
namespace Skep.Docker.Types;

/// <summary>An object's version, which an update must name.</summary>
public sealed class ObjectVersion
{
    [OmitEmpty]
    public ulong Index { get; set; }
}

/// <summary>The properties of every stored object.</summary>
public abstract class StoredObject
{
    [JsonPropertyOrder(-5)]
    public string ID { get; set; } = "";

    [JsonPropertyOrder(-4)]
    public ObjectVersion Version { get; set; } = new();

    [JsonPropertyOrder(-3)]
    public Timestamp? CreatedAt { get; set; }

    [JsonPropertyOrder(-2)]
    public Timestamp? UpdatedAt { get; set; }
}

/// <summary>The name and labels of every spec.</summary>
public abstract class AnnotatedSpec
{
    [OmitEmpty]
    [JsonPropertyOrder(-2)]
    public string Name { get; set; } = "";

    [JsonPropertyOrder(-1)]
    public Dictionary<string, string>? Labels { get; set; }
}

[OmitEmpty]
public sealed class Driver
{
    public string Name { get; set; } = "";
    public Dictionary<string, string>? Options { get; set; }
}

[OmitEmpty]
public sealed class TLSInfo
{
    public string TrustRoot { get; set; } = "";
    public byte[]? CertIssuerSubject { get; set; }
    public byte[]? CertIssuerPublicKey { get; set; }
}

[OmitEmpty]
public sealed class Platform
{
    public string Architecture { get; set; } = "";
    public string OS { get; set; } = "";
}

[OmitEmpty]
public sealed class PortConfig
{
    public string Name { get; set; } = "";
    public string Protocol { get; set; } = "";
    public uint TargetPort { get; set; }
    public uint PublishedPort { get; set; }
    public string PublishMode { get; set; } = "";
}

[OmitEmpty]
public sealed class GenericResource
{
    public NamedGenericResource? NamedResourceSpec { get; set; }
    public DiscreteGenericResource? DiscreteResourceSpec { get; set; }
}

[OmitEmpty]
public sealed class NamedGenericResource
{
    public string Kind { get; set; } = "";
    public string Value { get; set; } = "";
}

[OmitEmpty]
public sealed class DiscreteGenericResource
{
    public string Kind { get; set; } = "";
    public long Value { get; set; }
}

[OmitEmpty]
public sealed class Resources
{
    public long NanoCPUs { get; set; }
    public long MemoryBytes { get; set; }
    public List<GenericResource>? GenericResources { get; set; }
}

/// <summary>The answer to a create request.</summary>
public sealed class IdResponse
{
    public string ID { get; set; } = "";
}
