using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>
/// A volume's node belongs to the volume. A constraint from before its last move or recovery does not lead away from it,
/// while one that the user has written since is refused.
/// </summary>
internal static class OutdatedConstraints
{
    /// <summary>The service's constraints that its recorded node does not meet, and that are left out.</summary>
    public static IReadOnlyList<string> Of(WantedService service, ClusterFacts cluster, PlanOptions options)
    {
        var record = service.Spec.RecordedVolumes().Except(options.AbandonedVolumes)
            .Select(cluster.VolumeRecords.GetValueOrDefault).FirstOrDefault(found => found is not null);
        if (service.Spec.IsPerNode() || cluster.FindNode(record?.NodeId) is not { } home)
            return [];
        var last = cluster.Releases.All.LastOrDefault(release => release is { Outcome: Releases.Release.Succeeded, Restored: 0 })
            ?.FindService(service.Name)?.Spec;
        var deployed = last?.RecordedVolumes().Contains(record!.Volume) == true ? last.Constraints() : [];
        return
        [
            .. service.Spec.Constraints()
                .Where(constraint => options.Restores is not null
                    || (deployed.Contains(constraint) && NodeConstraint.Parse(constraint) is not null))
                .Except(Docker.Grants.HostLabel.NeededBy(service.Spec).Select(label => label.Constraint))
                .Where(constraint => !Constraint.Match(Constraint.Of([constraint]), NodeTraits.Of(home))),
        ];
    }

    /// <summary>A copy of the service's spec, without those.</summary>
    public static ServiceSpec Drop(WantedService service, ClusterFacts cluster, PlanOptions options)
    {
        var spec = ServiceSpecs.Copy(service.Spec);
        spec.TaskTemplate.Placement?.Constraints?.RemoveAll(Of(service, cluster, options).Contains);
        return spec;
    }
}
