namespace Skep.Docker.Types;

/// <summary>The body of POST /skep/admission, which asks whether a deployment's writes would be allowed.</summary>
public sealed class AdmissionRequest
{
    /// <summary>The services to write, in order. Networks, configs and secrets that do not exist yet are ignored.</summary>
    public List<ServiceSpec> Services { get; set; } = [];

    /// <summary>The names of the services to remove.</summary>
    public List<string> Removed { get; set; } = [];

    /// <summary>By the name of a service: those that are removed before it is written. It may be one of them.</summary>
    public Dictionary<string, List<string>?> RemovedFirst { get; set; } = [];

    /// <summary>For a rollback: the name of the release's config.</summary>
    public string Release { get; set; } = "";

    /// <summary>If a limited user has written that release: the services that an admin's release has in the same version.</summary>
    [OmitEmpty]
    public List<string> Proven { get; set; } = [];

    /// <summary>The networks to create.</summary>
    public List<NetworkCreateRequest> Networks { get; set; } = [];

    /// <summary>The configs and records to write, without their data.</summary>
    public List<ConfigSpec> Configs { get; set; } = [];

    /// <summary>The secrets to create, without their data.</summary>
    public List<SecretSpec> Secrets { get; set; } = [];
}

public sealed class AdmissionResult
{
    /// <summary>Why a service would be refused, by its name.</summary>
    public Dictionary<string, string> Refusals { get; set; } = [];

    /// <summary>Why other objects would be refused, by their kind: networks, configs or secrets.</summary>
    [OmitEmpty]
    public Dictionary<string, string> ObjectRefusals { get; set; } = [];

    /// <summary>By service or kind: what the managers would change, or what the release's writer could not deploy.</summary>
    [OmitEmpty]
    public Dictionary<string, string> Warnings { get; set; } = [];

    /// <summary>In the audit: which limits on shared resources are exceeded, by subject, such as "project shop".</summary>
    [OmitEmpty]
    public Dictionary<string, string> OverLimit { get; set; } = [];

    /// <summary>Whether the caller's role is the only reason for the refusals.</summary>
    [OmitEmpty]
    public bool NeedsAdmin { get; set; }

    /// <summary>Whether the namespace's quota is kept only if services shrink and go before others grow.</summary>
    public bool NeedsRoom { get; set; }

    /// <summary>The names of the services that ask for less than they do now.</summary>
    public List<string> Shrinking { get; set; } = [];
}
