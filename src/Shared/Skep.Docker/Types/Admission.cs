namespace Skep.Docker.Types;

/// <summary>The body of POST /skep/admission, which asks whether a deployment's writes would be allowed.</summary>
public sealed class AdmissionRequest
{
    /// <summary>The services to create or update. Networks, configs and secrets that do not exist yet are ignored.</summary>
    public List<ServiceSpec> Services { get; set; } = [];

    /// <summary>The names of the services to remove.</summary>
    public List<string> Removed { get; set; } = [];
}

public sealed class AdmissionResult
{
    /// <summary>Why a service would be refused, by its name.</summary>
    public Dictionary<string, string> Refusals { get; set; } = [];

    /// <summary>Whether the namespace's quota is kept only if services shrink and go before others grow.</summary>
    public bool NeedsRoom { get; set; }

    /// <summary>The names of the services that ask for less than they do now.</summary>
    public List<string> Shrinking { get; set; } = [];
}
