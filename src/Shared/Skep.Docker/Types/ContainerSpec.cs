namespace Skep.Docker.Types;

[OmitEmpty]
public sealed class ContainerSpec
{
    public string Image { get; set; } = "";
    public Dictionary<string, string>? Labels { get; set; }
    public List<string>? Command { get; set; }
    public List<string>? Args { get; set; }
    public string Hostname { get; set; } = "";
    public List<string>? Env { get; set; }
    public string Dir { get; set; } = "";
    public string User { get; set; } = "";
    public List<string>? Groups { get; set; }
    public Privileges? Privileges { get; set; }

    [GoPointer]
    public bool? Init { get; set; }

    public string StopSignal { get; set; } = "";
    public bool TTY { get; set; }
    public bool OpenStdin { get; set; }
    public bool ReadOnly { get; set; }
    public List<Mount>? Mounts { get; set; }

    /// <summary>Nanoseconds.</summary>
    [GoPointer]
    public long? StopGracePeriod { get; set; }

    public HealthConfig? Healthcheck { get; set; }
    public List<string>? Hosts { get; set; }
    public DNSConfig? DNSConfig { get; set; }
    public List<SecretReference>? Secrets { get; set; }
    public List<ConfigReference>? Configs { get; set; }
    public string Isolation { get; set; } = "";
    public Dictionary<string, string>? Sysctls { get; set; }
    public List<string>? CapabilityAdd { get; set; }
    public List<string>? CapabilityDrop { get; set; }
    public List<Ulimit>? Ulimits { get; set; }
    public long OomScoreAdj { get; set; }
}

[OmitEmpty]
public sealed class DNSConfig
{
    public List<string>? Nameservers { get; set; }
    public List<string>? Search { get; set; }
    public List<string>? Options { get; set; }
}

public sealed class Ulimit
{
    public string Name { get; set; } = "";
    public long Hard { get; set; }
    public long Soft { get; set; }
}

[OmitEmpty]
public sealed class HealthConfig
{
    public List<string>? Test { get; set; }

    /// <summary>Nanoseconds, as all durations here.</summary>
    public long Interval { get; set; }

    public long Timeout { get; set; }
    public long StartPeriod { get; set; }
    public long StartInterval { get; set; }
    public int Retries { get; set; }
}

public sealed class FileTarget
{
    public string Name { get; set; } = "";
    public string UID { get; set; } = "";
    public string GID { get; set; } = "";
    public uint Mode { get; set; }
}

public sealed class SecretReference
{
    public FileTarget? File { get; set; }
    public string SecretID { get; set; } = "";
    public string SecretName { get; set; } = "";
}

public sealed class ConfigReference
{
    [OmitEmpty]
    public FileTarget? File { get; set; }

    [OmitEmpty]
    public RuntimeTarget? Runtime { get; set; }

    public string ConfigID { get; set; } = "";
    public string ConfigName { get; set; } = "";
}

public sealed class RuntimeTarget;
