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
        if (step is { IsChange: false, Node: null } || step.Spec.Replicas() == 0 || HostGrant.Of(container) is not { } grant)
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
        foreach (var mount in step.Spec.Mounts().Where(mount => mount.Type == "bind" && HostLabel.OfDevice(mount.Source) is not null))
        {
            yield return Note($"{place}.volumes",
                $"a mount does not take the service to a node with {mount.Source}. List a device under devices, or add a constraint");
        }
        if (step.Present is null && step.Spec.Replicas() == 1 && grant.Devices?.Any(IsHardware) == true
            && cluster.Nodes.Where(step.Wanted.Spec.Fits).ToList() is [_, _, ..] several)
        {
            yield return Note($"{place}.devices",
                $"{NamesOf(several)} have devices with these paths. If it needs those of one host, add a placement constraint");
        }
        if (step.Spec.IsGlobal())
            yield return Note($"{place}.deploy.mode", $"it runs only on hosts with '{HostLabel.FileKey}: true' and with its devices");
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
        var common = cluster.Nodes.Where(node => DockerLabels.NamespaceOf(node) is null).ToList();
        var nodes = common.FindAll(node => Constraint.Match(others, NodeTraits.Of(node)));
        foreach (var label in nodes.Count > 0 ? needed : [])
        {
            if (nodes.FindAll(node => label.IsIn(node.Spec.Labels)) is [_, ..] having)
            {
                nodes = having;
                continue;
            }
            var subject = label == HostLabel.Wrapper ? $"{label.Subject} ({grant})" : label.Subject;
            var elsewhere = common.Find(node => needed.TrueForAll(one => one.IsIn(node.Spec.Labels)))?.Description.Hostname;
            return (label.IsDevice ? "devices" : label.IsGpu ? grant.Settings().Last().Key : firstKey,
                $"{step.Wanted.Key} needs {subject}, which is missing on {NamesOf(nodes)}. "
                + $"{RemedyFor(label, nodes is [var only] ? only.Description.Hostname : "one of them")}, and run: skep apply"
                + (elsewhere is null ? "" : $". To run it on {elsewhere} instead, {MoveOf(step, elsewhere)}"));
        }
        return null;
    }

    private static string RemedyFor(HostLabel label, string host) => label.IsDevice ? $"Check the path, or connect the device to {host}"
        : label.IsGpu ? $"Check that nvidia-smi -L lists it on {host} and that NVIDIA's Container Toolkit is installed"
        : $"Add the line '{HostLabel.FileKey}: true' to {host} in cluster.yaml";

    private static string MoveOf(ServiceStep step, string host) =>
        step.Node is not null && step.Spec.TaskTemplate.LocalVolumes().FirstOrDefault() is { } volume
            ? $"move its data: skep volume move {volume} {host}"
            : "change its placement constraints";

    private static string NamesOf(List<Node> nodes) => nodes.Count > MaxNamedNodes
        ? $"all {nodes.Count} nodes that could run it"
        : string.Join(", ", nodes.Select(node => node.Description.Hostname).Order(StringComparer.Ordinal));

    private static bool IsHardware(DeviceMapping device) => device.Source is not ("/dev/net/tun" or "/dev/fuse" or "/dev/kvm");

    private static bool IsOld(Node node) =>
        int.TryParse(node.Description.Engine.EngineVersion.Split('.')[0], out var major) && major < AppArmorEngine;

    private static Finding Note(string place, string text) => new(place, text, IsRefusal: false) { IsRoutine = true };
}
