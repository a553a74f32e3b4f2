using Skep.Docker.Grants;

namespace Skep.Planning.Specs;

/// <summary>Removes the settings that an old Docker API drops. They would otherwise differ again at every deployment.</summary>
internal static class OldApiFields
{
    public static List<Finding> Remove(WantedService service, ClusterFacts cluster)
    {
        var findings = new List<Finding>();
        if (service.Spec.TaskTemplate.ContainerSpec is not { } container)
            return findings;
        void Drop(string key, int minor, string docker, bool isSet, Action clear, bool isRefusal = false)
        {
            if (!isSet || cluster.ApiVersion >= new ApiVersion(1, minor))
                return;
            clear();
            findings.Add(new($"services.{service.Key}.{key}",
                $"the manager ignores this setting: it needs Docker {docker} or newer", isRefusal));
        }

        Drop("healthcheck.start_interval", 44, "25", container.Healthcheck?.StartInterval > 0,
            () => container.Healthcheck!.StartInterval = 0);
        Drop("oom_score_adj", 46, "27", container.OomScoreAdj != 0, () => container.OomScoreAdj = 0);
        if (container.Privileges is { } given)
        {
            // The wrapper lifts the profile then, and GrantChecks names what it cannot do.
            if (cluster.ApiVersion < new ApiVersion(1, 44) && HostGrant.Of(container) is { Privileged: true })
                given.AppArmor = null;
            Drop("security_opt", 44, "25", given.NoNewPrivileges || given.Seccomp is not null || given.AppArmor is not null,
                () => (given.NoNewPrivileges, given.Seccomp, given.AppArmor) = (false, null, null));
        }
        foreach (var mount in container.Mounts ?? [])
        {
            Drop("tmpfs", 46, "27", mount.TmpfsOptions?.Options is not null, () => mount.TmpfsOptions!.Options = null);
            // The service would get the whole volume instead of one folder.
            Drop("volumes.subpath", 45, "26", !cluster.HasSkepManagers && mount.VolumeOptions?.Subpath is { Length: > 0 },
                () => mount.VolumeOptions!.Subpath = "",
                isRefusal: cluster.FindService(service.Name) is null || mount.VolumeOptions?.Subpath == VolumeLabels.SingleFile);
        }
        return findings;
    }
}
