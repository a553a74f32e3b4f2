using Google.Protobuf.WellKnownTypes;

namespace Skep.Docker.Types;

[OmitEmpty]
public sealed class NetworkAttachmentConfig
{
    public string Target { get; set; } = "";
    public List<string>? Aliases { get; set; }
    public Dictionary<string, string>? DriverOpts { get; set; }
}

public sealed class NetworkAttachment
{
    public Network Network { get; set; } = new();

    [OmitEmpty]
    public List<string>? Addresses { get; set; }
}

/// <summary>A network in the answers of /tasks. /networks has another form, <see cref="NetworkResource"/>.</summary>
public sealed class Network : StoredObject
{
    public NetworkSpec Spec { get; set; } = new();
    public Driver DriverState { get; set; } = new();

    [OmitEmpty]
    public IPAMOptions? IPAMOptions { get; set; }
}

[OmitEmpty]
public sealed class NetworkSpec : AnnotatedSpec
{
    public Driver? DriverConfiguration { get; set; }
    public bool IPv6Enabled { get; set; }
    public bool Internal { get; set; }
    public bool Attachable { get; set; }
    public bool Ingress { get; set; }
    public IPAMOptions? IPAMOptions { get; set; }
    public ConfigReferenceNetwork? ConfigFrom { get; set; }
    public string Scope { get; set; } = "";
}

public sealed class ConfigReferenceNetwork
{
    public string Network { get; set; } = "";
}

public sealed class IPAMOptions
{
    public Driver Driver { get; set; } = new();

    [OmitEmpty]
    public List<SwarmIPAMConfig>? Configs { get; set; }
}

[OmitEmpty]
public sealed class SwarmIPAMConfig
{
    public string Subnet { get; set; } = "";
    public string Range { get; set; } = "";
    public string Gateway { get; set; } = "";
}

/// <summary>A network in the answers of /networks.</summary>
public sealed class NetworkResource
{
    public string Name { get; set; } = "";
    public string Id { get; set; } = "";
    public Timestamp? Created { get; set; }
    public string Scope { get; set; } = "";
    public string Driver { get; set; } = "";
    public bool EnableIPv4 { get; set; } = true;
    public bool EnableIPv6 { get; set; }
    public IPAM IPAM { get; set; } = new();
    public bool Internal { get; set; }
    public bool Attachable { get; set; }
    public bool Ingress { get; set; }
    public ConfigReferenceNetwork ConfigFrom { get; set; } = new();
    public bool ConfigOnly { get; set; }

    /// <summary>By container id. Each engine knows only its own, and managers none.</summary>
    public Dictionary<string, EndpointResource>? Containers { get; set; }

    public Dictionary<string, string>? Options { get; set; }
    public Dictionary<string, string>? Labels { get; set; }

    /// <summary>How full it is; null in lists, and for clients before v1.52.</summary>
    [OmitEmpty]
    public NetworkStatus? Status { get; set; }
}

/// <summary>A container in a network.</summary>
public sealed class EndpointResource
{
    [OmitEmpty]
    public string? Name { get; set; }

    /// <summary>With the length of the prefix, such as 10.0.0.2/24.</summary>
    public string IPv4Address { get; set; } = "";
}

public sealed class NetworkStatus
{
    public IPAMStatus IPAM { get; set; } = new();
}

public sealed class IPAMStatus
{
    [OmitEmpty]
    public Dictionary<string, SubnetStatus>? Subnets { get; set; }
}

public sealed class SubnetStatus
{
    public ulong IPsInUse { get; set; }
    public ulong DynamicIPsAvailable { get; set; }
}

public sealed class IPAM
{
    public string Driver { get; set; } = "";
    public Dictionary<string, string>? Options { get; set; }
    public List<IPAMConfig>? Config { get; set; }
}

[OmitEmpty]
public sealed class IPAMConfig
{
    public string Subnet { get; set; } = "";
    public string IPRange { get; set; } = "";
    public string Gateway { get; set; } = "";

    [JsonPropertyName("AuxiliaryAddresses")]
    public Dictionary<string, string>? AuxAddress { get; set; }
}

public sealed class NetworkCreateRequest
{
    public string Name { get; set; } = "";
    public string Driver { get; set; } = "";
    public string Scope { get; set; } = "";
    public bool CheckDuplicate { get; set; }
    public bool? EnableIPv4 { get; set; }
    public bool? EnableIPv6 { get; set; }
    public IPAM? IPAM { get; set; }
    public bool Internal { get; set; }
    public bool Attachable { get; set; }
    public bool Ingress { get; set; }
    public bool ConfigOnly { get; set; }
    public ConfigReferenceNetwork? ConfigFrom { get; set; }
    public Dictionary<string, string>? Options { get; set; }
    public Dictionary<string, string>? Labels { get; set; }
}

public sealed class NetworksPruneReport
{
    public List<string>? NetworksDeleted { get; set; }
}

public sealed class NetworkCreateResponse
{
    public string Id { get; set; } = "";
    public string Warning { get; set; } = "";
}
