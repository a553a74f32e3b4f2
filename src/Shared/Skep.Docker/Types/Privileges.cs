namespace Skep.Docker.Types;

public sealed class Privileges
{
    public CredentialSpec? CredentialSpec { get; set; }
    public SELinuxContext? SELinuxContext { get; set; }

    [OmitEmpty]
    public SeccompOpts? Seccomp { get; set; }

    [OmitEmpty]
    public AppArmorOpts? AppArmor { get; set; }

    public bool NoNewPrivileges { get; set; }
}

public sealed class CredentialSpec
{
    public string Config { get; set; } = "";
    public string File { get; set; } = "";
    public string Registry { get; set; } = "";
}

public sealed class SELinuxContext
{
    public bool Disable { get; set; }
    public string User { get; set; } = "";
    public string Role { get; set; } = "";
    public string Type { get; set; } = "";
    public string Level { get; set; } = "";
}

[OmitEmpty]
public sealed class SeccompOpts
{
    public string Mode { get; set; } = "";
    public byte[]? Profile { get; set; }
}

public sealed class AppArmorOpts
{
    [OmitEmpty]
    public string Mode { get; set; } = "";
}
