namespace Skep.Wire;

/// <summary>What reaches beyond a namespace, and is refused there unless it is allowed.</summary>
public static class Reach
{
    /// <summary>Folders of a host, and volumes with a driver or options, which can be any folder.</summary>
    public const string HostMounts = "host-mounts";

    /// <summary>The networks of a host, and the ports by which hosts are managed.</summary>
    public const string HostNetwork = "host-network";

    /// <summary>More capabilities and less confinement than containers usually have.</summary>
    public const string Privileged = "privileged";

    /// <summary>The containers, images and volumes of the manager's engine.</summary>
    public const string Engine = "engine";

    public static IReadOnlyList<string> All { get; } = [HostMounts, HostNetwork, Privileged, Engine];
}
