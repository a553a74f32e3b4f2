
namespace Skep.Api.Swarm.Requests;

/// <summary>
/// Ignores the fields that the client's API version does not have, as stock does. An update keeps what the service has there, so a client deletes no setting that it cannot
/// know.
/// </summary>
internal static class ApiVersionRules
{
    private static readonly ApiVersion HasSwap = new(1, 52);
    private static readonly ApiVersion HasOomScore = new(1, 46);
    private static readonly ApiVersion HasSecurityProfiles = new(1, 44);
    private static readonly ApiVersion HasJobs = new(1, 41);
    private static readonly ApiVersion HasSysctls = new(1, 40);

    /// <summary>Whether specs of this version have all fields.</summary>
    public static bool IsComplete(ApiVersion version) => version >= HasSwap;

    /// <param name="version">The client's.</param>
    /// <param name="spec">What the client sent.</param>
    /// <param name="present">What the service has; null for a new one.</param>
    public static void Apply(ApiVersion version, Types.ServiceSpec spec, Types.ServiceSpec? present)
    {
        var (task, presentTask) = (spec.TaskTemplate, present?.TaskTemplate);
        var (container, presentContainer) = (task.ContainerSpec, presentTask?.ContainerSpec);
        if (version < HasSwap && (task.Resources ??= presentTask?.Resources is { } swapped && (swapped.SwapBytes ?? swapped.MemorySwappiness) is not null ? new() : null) is { } resources)
        {
            // Without a limit for the memory, there can be none for swap.
            resources.SwapBytes = resources.Limits?.MemoryBytes > 0 ? presentTask?.Resources?.SwapBytes : null;
            resources.MemorySwappiness = presentTask?.Resources?.MemorySwappiness;
        }
        // This is their deprecated place. Engines from 29.0 ignore it for newer clients, and engines before them do not.
        if (task.Networks is not { Count: > 0 })
            task.Networks = spec.Networks;
        if (version < HasJobs)
        {
            spec.Mode.ReplicatedJob = present?.Mode.ReplicatedJob;
            spec.Mode.GlobalJob = present?.Mode.GlobalJob;
            if ((task.Resources?.Limits ?? (presentTask?.Resources?.Limits?.Pids > 0 ? (task.Resources ??= new()).Limits = new() : null)) is { } limits)
                limits.Pids = presentTask?.Resources?.Limits?.Pids ?? 0;
        }
        if (version < HasSysctls && (task.Placement ??= presentTask?.Placement?.MaxReplicas > 0 ? new() : null) is { } placement)
            placement.MaxReplicas = presentTask?.Placement?.MaxReplicas ?? 0;
        if (container is not null)
            Apply(version, container, presentContainer ?? new Types.ContainerSpec());
    }

    private static void Apply(ApiVersion version, Types.ContainerSpec container, Types.ContainerSpec present)
    {
        if (version < HasOomScore)
        {
            container.OomScoreAdj = present.OomScoreAdj;
            foreach (var mount in container.Mounts ?? [])
            {
                if (mount.TmpfsOptions is { } tmpfs)
                    tmpfs.Options = present.Mounts?.Find(other => other.Target == mount.Target)?.TmpfsOptions?.Options;
            }
        }
        if (version < HasSecurityProfiles)
        {
            if ((container.Privileges ??= present.Privileges is null ? null : new()) is { } privileges)
            {
                privileges.Seccomp = present.Privileges?.Seccomp;
                privileges.AppArmor = present.Privileges?.AppArmor;
                privileges.NoNewPrivileges = present.Privileges?.NoNewPrivileges ?? false;
            }
            if (container.Healthcheck is { } health)
                health.StartInterval = present.Healthcheck?.StartInterval ?? 0;
        }
        if (version < HasJobs)
        {
            container.CapabilityAdd = present.CapabilityAdd;
            container.CapabilityDrop = present.CapabilityDrop;
            container.Ulimits = present.Ulimits;
        }
        if (version < HasSysctls)
        {
            container.Sysctls = present.Sysctls;
            if (container.Privileges?.CredentialSpec is { } credentials)
                credentials.Config = present.Privileges?.CredentialSpec?.Config ?? "";
            foreach (var config in container.Configs ?? [])
                config.Runtime = present.Configs?.Find(other => other.ConfigID == config.ConfigID)?.Runtime;
        }
    }
}
