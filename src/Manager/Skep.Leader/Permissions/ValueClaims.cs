using Skep.Docker.Grants;
using Skep.Leader.Allocation;
using Skep.Leader.Schedules;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>The fields of <see cref="PermissionTable"/> whose impact depends on their value. Null means harmless.</summary>
internal static class ValueClaims
{
    /// <summary>ssh, the Docker API, the cluster port, VXLAN, gossip, the registry, the exec agent, WireGuard and DRBD.</summary>
    private static readonly uint[] s_hostPorts =
    [
        22, 2375, 2376, 2377, 4789, 7946, 9326, Docker.ExecAgent.Port, 51377,
        .. Enumerable.Range(Docker.ReplicaLabels.FirstPort, Docker.ReplicaLabels.MaxVolumes).Select(port => (uint)port),
    ];

    /// <summary>What every container has. Careful people drop all, and add some of these again.</summary>
    private static readonly string[] s_defaultCapabilities =
    [
        "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "NET_RAW",
        "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
    ];

    /// <summary>The prefixes of the sysctls in a container's own network, IPC and UTS namespaces.</summary>
    private static readonly string[] s_ownSysctls =
        ["net.", "fs.mqueue.", "kernel.msg", "kernel.sem", "kernel.shm", "kernel.domainname"];

    public static Claim? OfPort(uint port) =>
        s_hostPorts.Contains(port) || port > ushort.MaxValue ? new(Impact.HostNetwork, $"the published port {port}") : null;

    /// <summary>The engine itself connects to the address that a remote driver names.</summary>
    public static Claim? OfLogDriver(Driver driver) => driver.Name is "" or "none" or "json-file" or "local" or "journald"
        ? null
        : new(Impact.RemoteLogs, $"the log driver {driver.Name}", TextOf(driver));

    public static Claim? OfNetwork(ClusterState state, string id) =>
        state.Networks.TryGetValue(id, out var network) && NetworkKinds.DriverOf(network) != NetworkKinds.Overlay
            ? new(Impact.HostNetwork, $"the network {network.Spec.Annotations.Name}")
            : null;

    public static Claim? OfNetworkDriver(Driver driver) =>
        driver.Name is not ("" or NetworkKinds.Overlay) ? new(Impact.HostNetwork, $"a network with the driver {driver.Name}")
        : driver.Options.ContainsKey(NetworkAllocator.VxlanIdsOption) ? new(Impact.HostNetwork, "a chosen VXLAN id")
        : null;

    public static Claim? OfImage(string image) => ScheduleRule.IsSwarmCronjob(image)
        ? new(Impact.AllProjects, "a swarm-cronjob image (which takes over the schedules of all projects)")
        : null;

    public static Claim? OfMount(Mount mount) => mount switch
    {
        { Type: Mount.Types.Type.Bind, Source: "/etc/localtime" or "/etc/timezone", Readonly: true } =>
            new(Impact.PlainHostMount, $"the mount of {mount.Source} from the host"),
        { Type: Mount.Types.Type.Volume, VolumeOptions.DriverConfig: { Name: "" or "local" } driver }
            when driver.Options.GetValueOrDefault("type") is "nfs" or "nfs4" or "cifs" =>
            new(Impact.PlainHostMount, $"a driver or options for the volume at {mount.Target}",
                $"{TextOf(driver)} {mount.Readonly} {mount.VolumeOptions.Nocopy} {mount.Source}/{mount.VolumeOptions.Subpath}"),
        { Type: not (Mount.Types.Type.Volume or Mount.Types.Type.Tmpfs) } =>
            new(Impact.HostMounts, $"the mount of {mount.Source} from the host"),
        { VolumeOptions.DriverConfig: { Name: not ("" or "local") } or { Options.Count: > 0 } } =>
            new(Impact.HostMounts, $"a driver or options for the volume at {mount.Target}"),
        _ => null,
    };

    public static Claim? OfMountSource(string source) => VolumeName.IsSteerable(source)
        ? new(Impact.VolumeTemplate, $"the volume {source} (whose template is no ID, name, slot or hostname)")
        : null;

    public static Claim? OfSysctl(MapEntry sysctl) =>
        HostGrant.IsReserved(sysctl.Key) ? new(Impact.HostGrant, $"host access ({GrantOf(sysctl)})", sysctl.Value)
        : Array.Exists(s_ownSysctls, own => sysctl.Key.Replace('/', '.').StartsWith(own, StringComparison.Ordinal)) ? null
        : new(Impact.Kernel, $"the sysctl {sysctl.Key}", sysctl.Value);

    public static Claim? OfCapability(string name) => s_defaultCapabilities.Contains(
        name.StartsWith("CAP_", StringComparison.OrdinalIgnoreCase) ? name[4..] : name, StringComparer.OrdinalIgnoreCase)
        ? null
        : new(Impact.Privileged, $"the capability {name}");

    public static Claim? OfOomScore(long score) => score < 0 ? new(Impact.Privileged, "a negative OOM score") : null;

    /// <summary>As the user has written it in the Compose file.</summary>
    private static string GrantOf(MapEntry sysctl) =>
        sysctl.Key == HostGrant.Sysctl && HostGrant.Parse(sysctl.Value)?.Settings().ToList() is [_, ..] settings
            ? string.Join("; ", settings.Select(setting => $"{setting.Key}: {setting.Value}"))
            : $"the sysctl {sysctl.Key}";

    private static string TextOf(Driver driver) => string.Concat(driver.Options
        .Select(option => $"{option.Key.Length}:{option.Key}={option.Value.Length}:{option.Value}").Order(StringComparer.Ordinal));
}
