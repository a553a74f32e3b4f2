using Skep.Leader.Allocation;
using Skep.Wire;

namespace Skep.Leader.Namespaces;

/// <summary>Something by which a service or a network reaches beyond its containers.</summary>
/// <param name="Kind">One of <see cref="Reach"/>.</param>
/// <param name="What">For people: "the folder /etc of the host".</param>
public readonly record struct Reaching(string Kind, string What);

/// <summary>Finds what reaches beyond the containers of a service.</summary>
public static class Reaches
{
    /// <summary>ssh, the Docker API, the cluster port, overlay networks and their gossip, the registry, the exec agent, WireGuard. A published port takes them from the host.</summary>
    private static readonly uint[] s_hostPorts = [22, 2375, 2376, 2377, 4789, 7946, 9326, Docker.ExecAgent.Port, 51377];

    /// <summary>What every container has. Careful people drop all, and add some of these again.</summary>
    private static readonly string[] s_usualCapabilities =
        ["AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"];

    public static IEnumerable<Reaching> Of(ClusterState state, ServiceSpec spec) =>
        Mounts(spec.Task?.Container).Select(what => new Reaching(Reach.HostMounts, what))
            .Concat(Networks(state, spec).Select(what => new Reaching(Reach.HostNetwork, what)))
            .Concat(Privileges(spec.Task?.Container).Select(what => new Reaching(Reach.Privileged, what)));

    public static IEnumerable<Reaching> Of(NetworkSpec spec)
    {
        if (spec.DriverConfig?.Name is { Length: > 0 } driver && driver != NetworkKinds.Overlay)
            yield return new(Reach.HostNetwork, $"a network with the driver {driver}");
        if (spec.HasNetwork)
            yield return new(Reach.HostNetwork, $"the settings of the host's network {spec.Network}");
        if (spec.DriverConfig?.Options.ContainsKey(NetworkAllocator.VxlanIdsOption) == true)
            yield return new(Reach.HostNetwork, "a chosen VXLAN id");
    }

    /// <summary>Whether an update leaves alone what runs and how it is reached: it scales or restarts.</summary>
    public static bool RunsTheSame(ServiceSpec? present, ServiceSpec wanted)
    {
        if (present is null)
            return false;
        var (old, now) = (present.Task?.Container?.Clone(), wanted.Task?.Container?.Clone());
        // The docker command fills these in when it updates a service.
        foreach (var container in new[] { old, now }.OfType<ContainerSpec>())
            (container.PullOptions, container.StopGracePeriod, container.DnsConfig) = (null, null, container.DnsConfig ?? new());
        return Equals(old, now) && present.Annotations.Equals(wanted.Annotations) && NetworkKinds.Of(present).Equals(NetworkKinds.Of(wanted))
            && Equals(present.Task?.LogDriver, wanted.Task?.LogDriver)
            && (present.Task?.Placement?.Constraints ?? []).Equals(wanted.Task?.Placement?.Constraints ?? [])
            && (present.Endpoint?.Ports ?? []).Equals(wanted.Endpoint?.Ports ?? []);
    }

    private static IEnumerable<string> Mounts(ContainerSpec? container)
    {
        foreach (var mount in container?.Mounts ?? [])
        {
            if (mount.Type is not (Mount.Types.Type.Volume or Mount.Types.Type.Tmpfs))
                yield return $"the mount of {mount.Source} from the host";
            else if (mount.VolumeOptions?.DriverConfig is { } driver && (driver.Name is not ("" or "local") || driver.Options.Count > 0))
                yield return $"a driver or options for the volume at {mount.Target}";
        }
    }

    private static IEnumerable<string> Networks(ClusterState state, ServiceSpec spec)
    {
        foreach (var attachment in NetworkKinds.Of(spec))
        {
            if (state.Networks.TryGetValue(attachment.Target, out var network) && NetworkKinds.DriverOf(network) != NetworkKinds.Overlay)
                yield return $"the network {network.Spec.Annotations.Name}";
        }
        foreach (var port in (spec.Endpoint?.Ports ?? []).Where(port => s_hostPorts.Contains(port.PublishedPort) || port.PublishedPort > ushort.MaxValue))
            yield return $"the published port {port.PublishedPort}";
        // The engine itself connects to where such a driver is told to send.
        if (spec.Task?.LogDriver is { Name: not ("" or "none" or "json-file" or "local" or "journald") } log)
            yield return $"the log driver {log.Name}";
    }

    private static IEnumerable<string> Privileges(ContainerSpec? container)
    {
        if (container is null)
            yield break;
        foreach (var added in container.CapabilityAdd.Where(name => !s_usualCapabilities.Contains(name.StartsWith("CAP_", StringComparison.OrdinalIgnoreCase) ? name[4..] : name, StringComparer.OrdinalIgnoreCase)))
            yield return $"the capability {added}";
        if (container.OomScoreAdj < 0)
            yield return "a negative OOM score";
        if (container.Privileges is { } given && (given.CredentialSpec?.CalculateSize() > 0 || given.SelinuxContext?.CalculateSize() > 0 || given.Seccomp?.CalculateSize() > 0 || given.Apparmor?.CalculateSize() > 0))
            yield return "a security option";
    }
}
