using Skep.Hosts.Addons;
using Skep.Stacks;

namespace Skep.Hosts.Doctor;

/// <summary>Finds what works today, and will not in a year: old add-ons, and logs and images that fill the disks.</summary>
internal static class UpkeepChecks
{
    private const int ManyImages = 20;

    public static IEnumerable<Finding> Addons(Examination seen) =>
        RunningAddon.In((seen.Cluster?.Services ?? []).Select(service => (service.Name, service.Image)))
            .Where(addon => addon.Version is { } version && Versions.IsOlder(version, than: SystemImage.Version))
            .GroupBy(addon => addon.Version, addon => addon.Title)
            .Select(titles => new Finding(Severity.Advice, "add-ons",
                $"the version of {Checks.Some(titles)} is {titles.Key}, but this skep is {SystemImage.Version}",
                seen.Spec is null ? "skep upgrade addons" : "skep upgrade"));

    public static IEnumerable<Finding> Logs(Examination seen) =>
        from host in seen.Hosts
        where host.Facts.HasUnboundedLogs
        group host.Name by host.Facts.HasLogFlags into names
        let setting = names.Key
            ? $"--log-opt max-size={EngineFile.LogSize} --log-opt max-file={EngineFile.LogFiles} to dockerd's flags"
            : $"\"log-opts\": {{\"max-size\": \"{EngineFile.LogSize}\", \"max-file\": \"{EngineFile.LogFiles}\"}} "
                + "to /etc/docker/daemon.json"
        select new Finding(Severity.Advice, Checks.Some(names), "container logs are not rotated, and can fill the disk",
            $"add {setting}, and run 'systemctl restart docker', which restarts the host's containers. "
            + "The setting applies to containers created afterwards");

    public static IEnumerable<Finding> Images(Examination seen)
    {
        var hosts = seen.HostsOfNodes();
        return
            from node in seen.Cluster?.Nodes ?? []
            let count = hosts.GetValueOrDefault(node.Id)?.Signs.UntaggedImages
            where count >= ManyImages && !node.Labels.ContainsKey(DockerLabels.PruneImages)
            select new Finding(Severity.Advice, node.Hostname, $"it has {count} untagged images, and Skep removes no old images there",
                $"docker node update --label-add {DockerLabels.PruneImages}=true {seen.Cluster!.NameOf(node)} && skep image prune");
    }
}
