using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Names;

/// <summary>Inspects what each container really gets. It knows none of the managers' rules, and reads no label.</summary>
internal sealed class NameReferee(SimulatedCluster cluster, Violated violated)
{
    /// <summary>An engine keeps the options with which it has created a volume.</summary>
    private readonly Dictionary<VolumeCopy, string?> _types = [];

    /// <summary>Whether the admin's present release gives the project the file server's share, read-only.</summary>
    public bool HasShare { get; set; }

    public void CheckStart(Container container)
    {
        var spec = container.Task.Spec.Spec.Container;
        var writer = spec.Env.FirstOrDefault(variable => variable.StartsWith(LimitedUser.Marker, StringComparison.Ordinal));
        var isDeployer = writer?.Contains("deployer", StringComparison.Ordinal) == true;
        foreach (var (mount, copy) in spec.Mounts.Zip(container.Volumes))
        {
            _types.TryAdd(copy, mount.VolumeOptions?.DriverConfig?.Options.GetValueOrDefault("type"));
            if (writer is null)
                continue;
            if (_types[copy] is { } type && !(type == "nfs" && isDeployer && HasShare && mount.Readonly))
                violated(Invariant.Private, $"{container} has {copy.Name}, which is of the type {type}");
            if (isDeployer && copy.Name.StartsWith("home_v2_", StringComparison.Ordinal))
                violated(Invariant.Private, $"{container} has {copy.Name}, which is another project's");
            // The installer copies the plugins into the data.
            if (!mount.Readonly && copy.Name is "home_data" or "home_plugins")
                violated(Invariant.AdminsFeed, $"{container} can write to {copy.Name}");
        }
        var files = spec.Configs.Select(use => cluster.State.Configs[use.ConfigId].Spec.Data)
            .Concat(spec.Secrets.Select(use => cluster.State.Secrets[use.SecretId].Spec.Data));
        if (spec.CapabilityAdd.Count > 0 && (writer is not null || files.Any(data => data.ToStringUtf8() == LimitedUser.Marker)))
            violated(Invariant.AdminsFeed, $"{container} has host access, and a limited user's content");
    }
}
