namespace Skep.Docker;

/// <summary>The names and limits of replicated volumes.</summary>
public static class ReplicaLabels
{
    public const string FileKey = "replicated-volumes";
    public const string ComposeKey = "x-replicated";

    /// <summary>Of a node whose host is prepared: "true".</summary>
    public const string Host = "skep.replicated-volumes";

    /// <summary>Of such a node: its address in the mesh.</summary>
    public const string Address = $"{Host}.address";

    /// <summary>Each has a port, and one rule of ufw takes this many.</summary>
    public const int MaxVolumes = 15;
    public const int FirstPort = 9340;

    public const long MinSize = 64L << 20;

    /// <summary>DRBD's metadata file has a fixed size, which is enough for this.</summary>
    public const long MaxSize = 1L << 40;

    public const int MinManagers = 3;

    /// <summary>Begins the name of the engine's volume that mounts the device.</summary>
    public const string EnginePrefix = "skep-replica.";

    public static string EngineVolumeOf(string id) => EnginePrefix + id;

    /// <summary>A link that exists only while the host may serve the volume.</summary>
    public static string DeviceOf(string id) => $"/run/skep-replicas/{id}.device";

    public static bool IsHost(IReadOnlyDictionary<string, string>? node) =>
        node?.GetValueOrDefault(Host) == "true" && node.ContainsKey(Address) && NodeTrust.IsTrusted(node);
}
