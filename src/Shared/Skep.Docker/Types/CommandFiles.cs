// The files that the docker command keeps for a user. Of these types there is only what skep reads and writes.
namespace Skep.Docker.Types;

/// <summary>config.json.</summary>
public sealed class CommandConfig
{
    public string CurrentContext { get; set; } = "";

    /// <summary>The credential helper for all registries but those in <see cref="CredHelpers"/>.</summary>
    public string CredsStore { get; set; } = "";

    public Dictionary<string, string>? CredHelpers { get; set; }
    public Dictionary<string, StoredAuth>? Auths { get; set; }

    /// <summary>Sent with each request.</summary>
    public Dictionary<string, string>? HttpHeaders { get; set; }
}

public sealed class StoredAuth
{
    /// <summary>The name and the password in Base64, with a colon between.</summary>
    public string Auth { get; set; } = "";

    /// <summary>With <see cref="Password"/>, it counts only if <see cref="Auth"/> is empty.</summary>
    public string Username { get; set; } = "";

    public string Password { get; set; } = "";
    public string IdentityToken { get; set; } = "";
}

/// <summary>The answer of a credential helper.</summary>
public sealed class HelperAnswer
{
    public string Username { get; set; } = "";
    public string Secret { get; set; } = "";
}

/// <summary>meta.json of a context.</summary>
public sealed class ContextFile
{
    public string Name { get; set; } = "";
    public ContextMetadata Metadata { get; set; } = new();
    public Dictionary<string, ContextEndpoint> Endpoints { get; set; } = [];
}

[OmitEmpty]
public sealed class ContextMetadata
{
    public string Description { get; set; } = "";

    /// <summary>Skep's own: where each manager is. The docker command keeps fields that it does not know.</summary>
    public List<string>? Managers { get; set; }

    /// <summary>Skep's own: the path of the cluster's cluster.yaml.</summary>
    public string? ClusterFile { get; set; }

    /// <summary>Skep's own: the folder that --packages named last.</summary>
    public string? Packages { get; set; }

    /// <summary>Skep's own, by host: the key file that --identity named last.</summary>
    public Dictionary<string, string>? Identities { get; set; }
}

public sealed class ContextEndpoint
{
    public string Host { get; set; } = "";
    public bool SkipTLSVerify { get; set; }
}
