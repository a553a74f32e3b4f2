using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>Decides which digest each service runs.</summary>
public static class ImageDigests
{
    /// <summary>The tags to look up in their registries.</summary>
    /// <param name="all">False for GitOps, which looks up only those of changed services and with pull_policy: always.</param>
    public static IReadOnlyList<string> ToResolve(Deployment deployment, ClusterFacts cluster, bool all)
    {
        return
        [
            .. deployment.Services.Where(service => !service.Spec.IsFileService() && (all || FollowsTag(service, cluster)))
                .Select(service => service.Spec.Image())
                .Where(image => image.Length > 0 && !ServiceSpecs.HasDigest(image))
                .Distinct(),
        ];
    }

    /// <summary>
    /// Appends the digest to each image: the registry's if it was asked and has answered, else the recorded one.
    /// </summary>
    /// <param name="all">As for <see cref="ToResolve"/>. Services that share a tag are not all changed.</param>
    internal static void Apply(IReadOnlyList<WantedService> services, ClusterFacts cluster, bool all, List<Finding> findings)
    {
        foreach (var sameTag in services.Where(service => !ServiceSpecs.HasDigest(service.Spec.Image()))
            .GroupBy(service => service.Spec.Image()))
        {
            var (tag, answer) = (sameTag.Key, cluster.Images.GetValueOrDefault(sameTag.Key));
            foreach (var service in sameTag.Where(service => service.Spec.TaskTemplate.ContainerSpec is not null))
            {
                var image = answer?.Digest is { } digest && (all || FollowsTag(service, cluster))
                    ? $"{tag}@{digest}"
                    : Recorded(service.Name, tag, cluster) ?? tag;
                service.Spec.TaskTemplate.ContainerSpec!.Image = image;
            }
            if (answer is not { Digest: null })
                continue;
            var isPinned = sameTag.All(service => ServiceSpecs.HasDigest(service.Spec.Image()));
            var outcome = isPinned ? "the recorded digest is kept" : "each node uses the image that it has under this tag";
            var advice = isPinned ? "" : $". After loading a new image: skep restart {string.Join(' ', sameTag.Select(one => one.Key))}";
            var text = $"cannot look up {tag} in its registry, so {outcome} ({answer.Error}){advice}";
            findings.Add(new($"services.{sameTag.First().Key}.image", text, IsRefusal: false)
            {
                IsRoutine = !isPinned,
                UncheckedTag = isPinned ? null : tag,
            });
        }
    }

    /// <summary>
    /// Whether a service that runs a bare tag already runs this image. Release 0.2.0 wrote no digests: the digest that
    /// the tag has at adoption is only recorded, and a later one is deployed.
    /// </summary>
    internal static bool RunsAlready(string image, Service present, ClusterFacts cluster)
    {
        var tag = present.Spec.Image();
        var isAdoption = cluster.Releases.Current?.Action == Releases.Release.Adopt || Releases.Adoption.IsNeeded(cluster);
        return tag == ServiceSpecs.WithoutDigest(image)
            && (Recorded(present.Spec.Name, tag, cluster) ?? (isAdoption ? image : tag)) == image;
    }

    private static bool FollowsTag(WantedService service, ClusterFacts cluster) =>
        service.AlwaysPulls || Labels.VersionOf(cluster.FindService(service.Name)?.Spec) != Labels.VersionOf(service.Spec);

    private static string? Recorded(string service, string tag, ClusterFacts cluster)
    {
        var current = cluster.Releases.Current;
        // Another service with the tag counts only for a new one, which may be a renamed one.
        IEnumerable<ServiceSpec?> specs = cluster.FindService(service) is { } present
            ? [current?.FindService(service)?.Spec, present.Spec]
            : [current?.FindService(service)?.Spec, .. current?.Content?.Services.Select(other => other.Spec) ?? []];
        return specs.Select(spec => spec?.Image())
            .FirstOrDefault(image => image?.StartsWith($"{tag}@", StringComparison.Ordinal) == true);
    }
}
