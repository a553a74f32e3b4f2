using Skep.Planning.Release020;
using Skep.Planning.Specs;

namespace Skep.Planning.Releases;

/// <summary>Turns what runs into releases, for projects that docker stack deploy or release 0.2.0 has deployed.</summary>
public static class Adoption
{
    /// <summary>Whether the cluster runs a deployment that no release records.</summary>
    public static bool IsNeeded(ClusterFacts cluster)
    {
        if (cluster.Releases.Latest is null)
            return cluster.Services.Count > 0;
        return cluster.Services.Any(service => !service.Spec.IsJob() && IsUnrecorded(service.Spec, cluster.Releases));
    }

    /// <summary>The releases to record, oldest first: the one before the last deployment if it is known, and what runs.</summary>
    /// <remarks>Skep's own stacks are not adopted: an older version cannot read what a newer one has stored.</remarks>
    public static IReadOnlyList<Release> ReleasesOf(string project, ClusterFacts cluster)
    {
        if (!IsNeeded(cluster) || cluster.Services.All(
            service => VolumeLabels.IsSkeps(service.Spec.Labels) && Labels.VersionOf(service.Spec) is null))
            return [];
        List<IEnumerable<ServiceSpec>> versions = [cluster.Services.Select(service => service.Spec)];
        if (cluster.Releases.Latest is null && PreviousSpecs.BeforeLastDeployment(cluster.Services) is { } before)
            versions.Insert(0, before);

        var releases = new List<Release>();
        foreach (var specs in versions)
        {
            releases.Add(new(project, cluster.Releases.NextNumber + releases.Count)
            {
                Action = Release.Adopt,
                Outcome = Release.Succeeded,
                Previous = (releases.LastOrDefault() ?? cluster.Releases.Current)?.Number ?? 0,
                Time = DateTimeOffset.FromUnixTimeSeconds(specs.Max(PreviousSpecs.DeployedAt)),
                Keep = cluster.Releases.Latest?.Keep ?? ReleaseHistory.DefaultKeep,
                Content = Snapshot(project, specs, cluster, keepsPins: false),
            });
        }
        return releases;
    }

    /// <summary>A deployment that runs these specs. Services with data come first, since others tend to need them.</summary>
    public static Deployment Snapshot(string project, IEnumerable<ServiceSpec> specs, ClusterFacts cluster, bool keepsPins)
    {
        var services = specs
            .Select(spec => ServiceOf(project, spec, cluster, keepsPins))
            .OrderBy(service => service.Data.Count == 0)
            .ThenBy(service => service.Name, StringComparer.Ordinal)
            .ToList();
        var networks = services.SelectMany(service => service.Spec.TaskTemplate.Networks ?? [])
            .Select(network => network.Target).ToHashSet();
        List<WantedFile> Files(IEnumerable<string> names) =>
            [.. names.Distinct().Select(name => new WantedFile(name, [], Labels.Of(project)))];
        return new()
        {
            Name = project,
            Services = services,
            Networks = [.. cluster.Networks.Where(network => networks.Contains(network.Name) && IsOf(project, network)).Select(RequestOf)],
            Configs = Files(services.SelectMany(service => service.Spec.ConfigNames())),
            Secrets = Files(services.SelectMany(service => service.Spec.SecretNames())),
            Findings = [],
        };
    }

    private static bool IsUnrecorded(ServiceSpec spec, ReleaseHistory releases)
    {
        var recorded = releases.All.Select(release => release.FindService(spec.Name)).OfType<WantedService>().ToList();
        return recorded.Count == 0
            ? Labels.VersionOf(spec) is not null && releases.All.All(release => release.Content?.Inactive.Contains(spec.Name) == false)
            : !recorded.Exists(service => Labels.VersionOf(service.Spec) == Labels.VersionOf(spec));
    }

    private static WantedService ServiceOf(string project, ServiceSpec running, ClusterFacts cluster, bool keepsPins)
    {
        var spec = ServiceSpecs.Copy(running);
        foreach (var network in spec.TaskTemplate.Networks ?? [])
            network.Target = cluster.NetworkNames.GetValueOrDefault(network.Target, network.Target);
        var isPinned = spec.PinnedNode() is not null;
        var volumes = spec.TaskTemplate.LocalVolumes().ToList();
        if (isPinned)
            volumes = [.. volumes.Union(spec.TaskTemplate.WrittenSources())];
        // The volume's record says where the service runs. The volume may have moved by the time of a rollback.
        if (!keepsPins && isPinned && volumes.Count > 0)
            spec.TaskTemplate.Placement!.Constraints!.Remove(NodeConstraint.Pin(spec.PinnedNode()!));
        var key = spec.Name.StartsWith($"{project}_", StringComparison.Ordinal) ? spec.Name[(project.Length + 1)..] : spec.Name;
        return new(key, spec, new Dictionary<string, Readiness>(), volumes);
    }

    private static bool IsOf(string project, NetworkResource network) =>
        network.Labels?.GetValueOrDefault(DockerLabels.Stack) == project;

    private static NetworkCreateRequest RequestOf(NetworkResource network) => new()
    {
        Name = network.Name,
        Driver = network.Driver,
        CheckDuplicate = true,
        Internal = network.Internal,
        Attachable = network.Attachable,
        Labels = network.Labels,
    };
}
