using Skep.Docker.Grants;
using Skep.Stacks;

namespace Skep.Hosts.Wrapper;

/// <summary>Decides which hosts get the runtime wrapper, and keeps it apart from managers that do not guard grants. Pure.</summary>
internal static class WrapperPlan
{
    /// <summary>The first release whose managers let only admins grant host access.</summary>
    public const string GuardedSince = "0.4.0";

    public const string Line = $"'{HostLabel.FileKey}: true'";

    public static bool IsUnguarded(string? skepd) => skepd is not null && Versions.IsOlder(skepd, than: GuardedSince);

    /// <exception cref="CommandException">The file, which may be an old copy, would take host access from running tasks.</exception>
    public static IEnumerable<HostChange> Changes(ClusterSpec spec, Observation seen, IEnumerable<HostSpec> hosts)
    {
        var obstacle = new Lazy<string?>(() => ObstacleOf(spec, seen));
        return hosts.Select(host => host.HasHostAccess ? Install(spec, seen, host, obstacle) : Remove(host, seen.Hosts[host.Target]))
            .OfType<HostChange>();
    }

    /// <returns>The node's labels about the wrapper and its devices. A null value removes one.</returns>
    public static Dictionary<string, string?> LabelsOf(HostSpec host, HostFacts facts, NodeFacts node)
    {
        // The devices are known once the wrapper is installed.
        if (host.HasHostAccess && facts.Wrapper?.IsEnabled != true)
            return [];
        var keepsGpus = host.HasHostAccess && facts.Wrapper!.AreGpusUnknown;
        var labels = node.Labels.Where(label => HostLabel.IsOne(label.Key) && !(keepsGpus && new HostLabel(label.Key, "").IsGpu))
            .ToDictionary(label => label.Key, string? (_) => null);
        foreach (var label in host.HasHostAccess ? facts.Wrapper!.Labels : [])
            labels[label.Name] = label.Value;
        return labels;
    }

    /// <summary>The changes of those labels, for a plan.</summary>
    public static IEnumerable<string> Describe(IReadOnlyDictionary<string, string?> changes, NodeFacts node)
    {
        if (changes.GetValueOrDefault(HostLabel.Wrapper.Name, "") is null)
            return ["remove the node's labels for host access"];
        return
            from change in changes
            where HostLabel.IsOne(change.Key)
            let label = new HostLabel(change.Key, change.Value ?? node.Labels[change.Key])
            where label.IsDevice || label.IsGpu
            group label by change.Value is not null into labels
            select $"{(labels.Key ? "record the" : "forget the missing")} devices {string.Join(", ", ShortNames(labels))}";
    }

    /// <summary>The services that run on a host, and need one of the labels that its node loses.</summary>
    public static List<string> StoppedBy(IReadOnlyDictionary<string, string?> changes, HostFacts facts, Observation seen) =>
    [
        .. from service in seen.GrantedServices.IntersectBy(facts.Wrapper?.Services ?? [], service => service.Name)
           where HostLabel.NeededBy(service).Any(label => changes.GetValueOrDefault(label.Name, "") is null)
           select service.Name,
    ];

    /// <exception cref="CommandException">A change would bring an older manager into a cluster with the wrapper.</exception>
    public static void CheckManagers(ClusterSpec spec, Observation seen, IEnumerable<HostChange> changes)
    {
        string? VersionAfter(HostChange change) => change switch
        {
            HostChange.UpgradeSkepd upgrade => upgrade.To,
            { Phase: Phase.JoinManager or Phase.Promotion } when !spec.HasStockManagers => seen.Hosts[change.Host.Target].SkepVersion,
            _ => null,
        };
        if (changes.FirstOrDefault(change => IsUnguarded(VersionAfter(change))) is not { } older
            || HostsWithWrapper(seen) is not [_, ..] hosts)
            return;
        throw new CommandException($"{older.Host.Target} cannot be a manager with skepd {VersionAfter(older)}, which would let "
            + $"every user become root on the hosts with host access: {Amounts.Shorten(hosts)}. Use {GuardedSince} or newer, "
            + $"or first remove {Line} from cluster.yaml and run: skep apply");
    }

    /// <summary>A host has hundreds of devices, so similar ones are named once, as /dev/loop* or /dev/disk*.</summary>
    private static IEnumerable<string> ShortNames(IEnumerable<HostLabel> labels) =>
        from label in labels
        let name = label.IsGpu && label.Value.All(char.IsAsciiDigit) ? $"GPU {label.Value}" : label.Value
        let top = string.Join('/', name.Split('/').Take(3))
        group name by label.IsGpu ? name : top.TrimEnd([.. "0123456789"]) into similar
        select similar.Count() == 1 || similar.Contains(similar.Key) ? similar.MinBy(name => name.Length)! : $"{similar.Key}*";

    private static HostChange? Install(ClusterSpec spec, Observation seen, HostSpec host, Lazy<string?> obstacle)
    {
        var facts = seen.Hosts[host.Target];
        var tag = spec.SystemImage?.For(facts.Architecture)?.Tag;
        // A colleague's older skep does not replace a newer wrapper.
        if (facts.Wrapper is { State: WrapperState.Working or WrapperState.OutdatedScript, Tag: { } present } wrapper
            && (tag is null || Versions.IsOlder(tag, than: present) || (tag == present && wrapper.State == WrapperState.Working)))
            return null;
        var isRepair = facts.Wrapper?.IsEnabled == true;
        // The same run may still upgrade the managers.
        return (tag is null ? SystemImage.Missing(facts.Architecture) : isRepair ? null : obstacle.Value) is { } reason
            ? new HostChange.Stuck(host, $"cannot install the runtime wrapper: {reason}", Phase.Worker)
            : new HostChange.InstallWrapper(host, tag!, isRepair);
    }

    private static HostChange.RemoveWrapper? Remove(HostSpec host, HostFacts facts) => facts.Wrapper switch
    {
        null or { IsEnabled: false, Used: [_, ..] } => null,
        { Services: [_, ..] services } => throw new CommandException(
            $"{host.Target} lacks {Line} in cluster.yaml, but these services use host access there: {Amounts.Shorten(services)}. "
            + "Add that line, or first remove or move the services"),
        { IsEnabled: var isEnabled } => new HostChange.RemoveWrapper(host, isEnabled),
    };

    /// <returns>Null if only admins can have written a grant, and can write one.</returns>
    private static string? ObstacleOf(ClusterSpec spec, Observation seen)
    {
        var isFirst = HostsWithWrapper(seen).Count == 0;
        if (spec.HasStockManagers)
        {
            return spec.Access?.Users.WithRoles is [_, ..] users
                ? $"Docker's built-in managers do not enforce the roles of {Amounts.Shorten(users)}. "
                    + "Revoke those users, or migrate to Skep's managers: skep cluster adopt"
                : null;
        }
        // Sockets and other CAs can have roles too, so the list of users does not prove that there are none.
        foreach (var manager in seen.Nodes.Where(node => node.Role == HostRole.Manager))
        {
            var version = seen.Hosts.Values.FirstOrDefault(host => host.Engine.NodeId == manager.Id)?.SkepVersion;
            if (Array.Find([version, spec.SkepVersion], IsUnguarded) is { } old)
                return $"skepd {old} on {manager.Hostname} would let every user grant host access. First run: skep upgrade";
            if (version is null && isFirst)
                return $"the version of the manager {manager.Hostname} is unknown. List it in cluster.yaml, and make sure that it is up";
        }
        return isFirst && seen.GrantedServices.Select(service => service.Name).ToList() is [_, ..] services
            ? $"it would activate the sysctl {HostGrant.Sysctl} of {Amounts.Shorten(services)}, which any user could set before "
                + $"Skep {GuardedSince}. Remove those services. Or check them with 'docker service inspect', and approve them: "
                + $"docker node update --label-add {HostLabel.Wrapper.Name}=true NODE"
            : null;
    }

    private static List<string> HostsWithWrapper(Observation seen) =>
    [
        .. seen.Nodes.Where(node => HostLabel.Wrapper.IsIn(node.Labels)).Select(node => node.Hostname)
            .Union(seen.Hosts.Values.Where(host => host.Wrapper?.IsEnabled == true).Select(host => host.Hostname)),
    ];
}
