using Skep.Docker.Grants;
using Skep.Planning.Specs;

namespace Skep.Planning.Checks;

/// <summary>Checks that a service with a <see cref="HostGrant"/> has a node with the wrapper and its devices.</summary>
internal static class GrantChecks
{
    /// <summary>The first engine that reads a task's AppArmor setting.</summary>
    private const int AppArmorEngine = 25;

    private const int MaxNamedNodes = 5;

    public static IEnumerable<Finding> Of(ServiceStep step, ClusterFacts cluster)
    {
        var container = step.Spec.TaskTemplate.ContainerSpec;
        if (!step.IsChange || step.Spec.Replicas() == 0 || HostGrant.Of(container) is not { } grant)
            yield break;
        var place = $"services.{step.Wanted.Key}";
        if (RefusalOf(step, grant, cluster) is var (key, text))
        {
            yield return new($"{place}.{key}", text, IsRefusal: true);
            yield break;
        }
        foreach (var device in grant.Devices?.Where(device => !$"{device.Source}/".StartsWith("/dev/", StringComparison.Ordinal)) ?? [])
        {
            yield return Note($"{place}.devices",
                $"{device.Source} is outside /dev, so Skep cannot tell which nodes have it. Add a placement constraint");
        }
        if (grant.Privileged && (container!.Privileges?.AppArmor is null || cluster.Nodes.Where(step.Spec.Fits).Any(IsOld)))
        {
            yield return Note($"{place}.privileged", "on a host with AppArmor, exec and health checks keep Docker's default profile. "
                + $"To lift it, the managers and the node need Docker {AppArmorEngine} or newer");
        }
    }

    /// <summary>Whether the service is refused here, so that its constraints need no other explanation.</summary>
    public static bool Refuses(ServiceStep step, ClusterFacts cluster) => Of(step, cluster).Any(finding => finding.IsRefusal);

    private static (string Key, string Text)? RefusalOf(ServiceStep step, HostGrant grant, ClusterFacts cluster)
    {
        var firstKey = grant.Settings().First().Key;
        if (cluster.Namespace.Length > 0)
            return (firstKey, "host access cannot be used in a namespace. An admin can deploy the project outside of it");
        var needed = HostLabel.NeededBy(grant).ToList();
        var others = Constraint.Of(step.Spec.Constraints().Except(needed.Select(label => label.Constraint)));
        var nodes = cluster.Nodes
            .Where(node => DockerLabels.NamespaceOf(node) is null && Constraint.Match(others, NodeTraits.Of(node))).ToList();
        foreach (var label in nodes.Count > 0 ? needed : [])
        {
            if (nodes.FindAll(node => label.IsIn(node.Spec.Labels)) is [_, ..] having)
            {
                nodes = having;
                continue;
            }
            var (key, remedy) = label.IsDevice ? ("devices", $"Connect it to a host with '{HostLabel.FileKey}: true' in cluster.yaml")
                : label.IsGpu ? ("gpus", $"Install NVIDIA's driver and Container Toolkit on a host with '{HostLabel.FileKey}: true'")
                : (firstKey, $"Add the line '{HostLabel.FileKey}: true' to a host in cluster.yaml");
            var subject = label == HostLabel.Wrapper ? $"{label.Subject} ({grant})" : label.Subject;
            return (key, $"{step.Wanted.Key} needs {subject}, which is missing on {NamesOf(nodes)}. {remedy}, and run: skep apply");
        }
        return null;
    }

    private static string NamesOf(List<Node> nodes) => nodes.Count > MaxNamedNodes
        ? $"all {nodes.Count} nodes that could run it"
        : string.Join(", ", nodes.Select(node => node.Description.Hostname).Order(StringComparer.Ordinal));

    private static bool IsOld(Node node) =>
        int.TryParse(node.Description.Engine.EngineVersion.Split('.')[0], out var major) && major < AppArmorEngine;

    private static Finding Note(string place, string text) => new(place, text, IsRefusal: false) { IsRoutine = true };
}
