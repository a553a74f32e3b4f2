namespace Skep.Planning.Specs;

/// <summary>A setting that differs between the running service and the wanted one.</summary>
/// <param name="Old">Null if it was not set, or if its value is hidden.</param>
/// <param name="New">Null if it is no longer set, or if its value is hidden.</param>
/// <param name="Kind">added, changed or removed.</param>
public sealed record FieldChange(string Field, string Kind, string? Old, string? New, bool RestartsTasks)
{
    public bool IsReplicas => Field == SpecFields.Replicas;

    public bool IsImage => Field == SpecFields.Image;

    public bool IsEndpoint => Field is SpecFields.Ports or SpecFields.EndpointMode;

    public override string ToString() => (Old ?? New) is null || Old == New
        ? $"{Field}: {Kind}"
        : $"{Field}: {Old ?? "none"} -> {New ?? "none"}";
}

/// <summary>Compares specs by what they mean.</summary>
public static class SpecDiff
{
    public static IReadOnlyList<FieldChange> Of(ServiceSpec present, ServiceSpec wanted, ClusterFacts cluster)
    {
        var before = new SpecFields(cluster.NetworkNames, cluster.FormerFiles).Read(present);
        var after = new SpecFields(cluster.NetworkNames, cluster.FormerFiles).Read(wanted);
        // The docker command adds the platforms that the image's registry lists.
        if (!after.ContainsKey(SpecFields.Platform) && present.Labels?.ContainsKey(Labels.Version) != true)
            before.Remove(SpecFields.Platform);

        var changes = new List<FieldChange>();
        foreach (var name in after.Keys.Union(before.Keys))
        {
            var (had, has) = (before.TryGetValue(name, out var old), after.TryGetValue(name, out var now));
            if (old.Value == now.Value)
                continue;
            var kind = !had ? "added" : has ? "changed" : "removed";
            changes.Add(new(name, kind, old.Shown, now.Shown, old.RestartsTasks || now.RestartsTasks));
        }
        return [.. changes.OrderBy(change => change.Field != SpecFields.Image)];
    }

    /// <summary>Whether two specs of a service differ in more than the replicas that the cluster decides.</summary>
    public static bool IsChanged(ServiceSpec before, ServiceSpec now, ClusterFacts cluster) => Of(before, now, cluster).Any(change =>
        !(change.IsReplicas && (Labels.HasAutomaticReplicas(now.Labels) || now.Name == BuiltInRegistry.Service)));

    /// <summary>Whether a task runs what its service has now.</summary>
    public static bool IsCurrent(SwarmTask task, Service service, ClusterFacts cluster)
    {
        if (service.JobStatus is { } job)
            return (task.JobIteration?.Index ?? 0) == job.JobIteration.Index;
        var changes = Of(new() { TaskTemplate = task.Spec }, new() { TaskTemplate = service.Spec.TaskTemplate }, cluster);
        return task.Spec.ForceUpdate == service.Spec.TaskTemplate.ForceUpdate && !changes.Any(change => change.RestartsTasks);
    }
}
