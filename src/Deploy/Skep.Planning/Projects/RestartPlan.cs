using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;

namespace Skep.Planning.Projects;

/// <summary>Plans skep restart, as a deployment that replaces tasks and changes no setting.</summary>
public static class RestartPlan
{
    /// <summary>Adds the running services that restart with one of these (depends_on with restart: true), and theirs.</summary>
    public static IReadOnlyCollection<string> WithDependents(IReadOnlyCollection<string> names, ClusterFacts cluster)
    {
        var released = cluster.Releases.Current?.Content?.Services ?? [];
        var all = new List<string>(names);
        // A release lists each service after its dependencies.
        foreach (var service in released.Where(service => !names.Contains(service.Name)))
        {
            if (released.Any(other => service.RestartsWith.Contains(other.Key) && all.Contains(other.Name))
                && cluster.FindService(service.Name) is { } present && WhyNot(present.Spec) is null)
                all.Add(service.Name);
        }
        return all;
    }

    /// <param name="names">Full names; none for all services that have tasks to restart.</param>
    /// <param name="cluster">With all nodes.</param>
    public static DeployPlan Of(string project, IReadOnlyCollection<string> names, ClusterFacts cluster)
    {
        var specs = cluster.Services.Select(service => service.Spec)
            .Where(spec => !ProjectServices.IsInOtherNamespace(spec.Name))
            .Where(spec => names.Count == 0 ? !spec.IsFileService() && WhyNot(spec) is null : names.Contains(spec.Name));
        var release = Adoption.Snapshot(project, specs, cluster, keepsPins: true);
        var released = cluster.Releases.Current?.Content?.Services.ToList() ?? [];
        var steps = release.Services
            .Select(service => released.Find(other => other.Name == service.Name) is { } recorded
                ? service with { Key = recorded.Key, After = recorded.After }
                : service)
            .OrderBy(service => released.FindIndex(other => other.Name == service.Name))
            .Select(service => StepOf(service, cluster))
            .Select(step => step with { StaysOn = UnprotectedHome.Of(step, cluster, cluster) })
            .ToList();
        return new()
        {
            Release = release,
            Services = steps,
            Findings = [.. steps.Select(step => RefusalOf(step, cluster)).OfType<Finding>()],
        };
    }

    private static ServiceStep StepOf(WantedService service, ClusterFacts cluster)
    {
        var present = cluster.FindService(service.Name)!;
        return new(service, present.Spec, present, ServiceAction.Retry)
        {
            RestartsTasks = true,
            Node = cluster.FindNode(present.Spec.PinnedNode()) is { } node ? NodeTraits.Of(node) : null,
        };
    }

    private static Finding? RefusalOf(ServiceStep step, ClusterFacts cluster)
    {
        var reason = WhyNot(step.Spec);
        if (step.Spec.PinnedNode() is { } id && ClusterFacts.WhyUnavailable(cluster.FindNode(id)) is { } state)
            reason ??= $"its node {step.Node?.Hostname ?? id} is {state}, so it would not start again";
        if (step.Spec.Labels?.ContainsKey(VolumeLabels.Pause) == true)
        {
            reason = "it is stopped while its data is moved, backed up or restored. "
                + "Try again later. If a skep volume command was interrupted, repeat that command";
        }
        return reason is null ? null : new(step.Name, reason, IsRefusal: true);
    }

    private static string? WhyNot(ServiceSpec spec)
    {
        if (spec.IsJob() || spec.IsCompleted())
            return $"it is a job. To run it once more: skep run {spec.Name}";
        return spec.Replicas() == 0 ? $"it is scaled to 0. To start it: docker service scale {spec.Name}=1" : null;
    }
}
