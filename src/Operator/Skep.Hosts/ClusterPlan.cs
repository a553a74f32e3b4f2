using System.Numerics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Hosts.Access;
using Skep.Hosts.Network;
using Skep.Hosts.Nodes;
using Skep.Hosts.Replicas;
using Skep.Hosts.Wrapper;

namespace Skep.Hosts;

/// <summary>
/// Compares what cluster.yaml says with what was seen, and names the changes. It does nothing itself and remembers nothing: after each phase the hosts are looked at again, so
/// whatever broke off or changed meanwhile is in the next plan.
/// </summary>
public static class ClusterPlan
{
    /// <summary>With Linux' default of 1,024 neighbours, a cluster of this size gets along.</summary>
    private const int FewHosts = 64;

    /// <summary>Neighbours for each host: the host itself and some of its containers.</summary>
    private const int NeighboursOfHost = 16;

    /// <summary>The changes that lead to the wanted cluster, in their order. Hosts that did not answer have none.</summary>
    /// <param name="scope">The hosts that may be changed, or removed if they are no longer in the file; null for all.</param>
    /// <exception cref="CommandException">The hosts are in a state from which no safe way leads on.</exception>
    public static IReadOnlyList<HostChange> Changes(ClusterSpec spec, Observation seen, IReadOnlySet<SshTarget>? scope = null)
    {
        ArgumentNullException.ThrowIfNull(spec);
        ArgumentNullException.ThrowIfNull(seen);
        if (spec.ChangesOnlyAccess)
            return [.. AccessPlan.Changes(spec, seen).OrderBy(change => change.Phase)];
        CheckManagers(spec);
        CheckNames(spec, seen);
        if (seen.ClusterId is null && spec.ClusterId is not null && StoppedManagers(spec, seen) is { Count: > 0 } stopped)
            return stopped;
        var present = spec.Hosts.Where(host => seen.Hosts.ContainsKey(host.Target) && scope?.Contains(host.Target) != false).ToList();
        var changes = present.SelectMany(host => OfHost(spec, host, seen.Hosts[host.Target], seen)).ToList();
        if (seen.ClusterId is null && !spec.OnlyInstalls)
            changes.AddRange(FirstManager(spec, seen));
        changes.AddRange(NetworkPlan.Changes(spec, seen, scope));
        if (!spec.OnlyInstalls)
        {
            changes.AddRange(WrapperPlan.Changes(spec, seen, present));
            changes.AddRange(ReplicaHostPlan.Changes(spec, seen, present));
            changes.AddRange(present.SelectMany(host => OfNode(spec, host, seen)));
            changes.AddRange(Removals(spec, seen, scope).Where(removal => !IsNeeded(spec, seen, scope, removal)));
            CheckAccessIsKept(spec, seen, changes);
            WrapperPlan.CheckManagers(spec, seen, changes);
        }
        CpuRequirement.Check(seen, changes);
        return [.. changes.OrderBy(change => change.Phase)];
    }

    /// <summary>A new or outdated cluster.yaml knows nothing of the cluster's users, and must not lock them out.</summary>
    private static void CheckAccessIsKept(ClusterSpec spec, Observation seen, List<HostChange> changes)
    {
        if (spec.RemovesTls || spec.Tls != TlsPlaces.None || seen.ClusterId is null)
            return;
        var closing = changes.Find(change => change is HostChange.ChangeEngineTls { IsServed: false }
            || (change is HostChange.Configure && seen.Hosts[change.Host.Target].SkepdTls is not null));
        if (closing is null)
            return;
        throw new CommandException(
            $"{closing.Host.Target} serves the Docker API over TLS, and this would lock its users out. Nothing was changed. "
            + (spec.ClusterId is not null
                ? "Add 'tls: managers' to cluster.yaml, or 'tls: none' to turn TLS access off"
                : "Run skep in the directory with the cluster's cluster.yaml, or pass that file with -f. "
                    + "If the file is lost, write one "
                    + $"with the cluster's name and hosts, 'cluster: {seen.ClusterId}' and 'tls: managers'"));
    }

    /// <summary>The hosts that are no longer in the file and stay for now, because others of the file, which may be meant to take their place, have not joined.</summary>
    public static IReadOnlyList<HostChange> Waiting(ClusterSpec spec, Observation seen, IReadOnlySet<SshTarget>? scope = null) => [.. Removals(spec, seen, scope).Where(removal => IsNeeded(spec, seen, scope, removal))];

    /// <exception cref="CommandException">The file makes no host a manager, perhaps because a line was lost.</exception>
    public static void CheckManagers(ClusterSpec spec)
    {
        ArgumentNullException.ThrowIfNull(spec);
        if (!spec.Managers.Any() && !spec.Groups.Any(group => group is { Role: HostRole.Manager, Count: > 0 }))
            throw new CommandException("cluster.yaml has no manager: set 'role: manager' on a host");
    }

    /// <exception cref="CommandException">One machine stands in the file twice.</exception>
    private static void CheckNames(ClusterSpec spec, Observation seen)
    {
        var twice = spec.Hosts.Where(host => seen.Hosts.ContainsKey(host.Target)).GroupBy(host => seen.Hosts[host.Target].Hostname)
            .SelectMany(hosts => hosts.Skip(1).Where(host => seen.Hosts[host.Target].IsSameMachine(seen.Hosts[hosts.First().Target])).Select(host => (First: hosts.First().Target, Second: host.Target))).FirstOrDefault();
        if (twice.First is not null)
            throw new CommandException($"{twice.First} and {twice.Second} are the same machine: use only one of these names");
    }

    /// <summary>Whether a change takes a host, a manager or a newer version from the cluster, or its tasks from a node, so that the user is asked before.</summary>
    public static bool IsLoss(ClusterSpec spec, HostChange change) =>
        change is HostChange.RemoveWrapper { IsEnabled: true } or HostChange.UpdateNode { Stops: [_, ..] } ||
        change is HostChange.ChangeRole { Host.Role: HostRole.Worker } or HostChange.UpdateNode { Moves: true, Node.Host: not null } or HostChange.UpgradeSkepd { IsBack: true } or HostChange.UpgradeEngine { IsBack: true } || (change is HostChange.Remove removal && TakesHost(spec, removal));

    /// <summary>skepd answers only together with its engine. So while no manager answers, the engines beside the managers come first.</summary>
    private static List<HostChange> StoppedManagers(ClusterSpec spec, Observation seen) =>
        [.. spec.Managers.Where(host => seen.Hosts.GetValueOrDefault(host.Target)?.EngineVersion == "stopped").Select(host => new HostChange.StartEngine(host))];

    /// <summary>Why a change must wait, because the cluster could lose its quorum or have fewer managers than wanted; null if it is safe.</summary>
    public static string? Danger(ClusterSpec spec, HostChange change, IReadOnlyList<NodeFacts> nodes)
    {
        ArgumentNullException.ThrowIfNull(spec);
        ArgumentNullException.ThrowIfNull(nodes);
        var (node, isForGood) = change switch
        {
            HostChange.ChangeRole { Host.Role: HostRole.Worker } role => (role.Node, true),
            HostChange.Remove removal => (removal.Node, true),
            HostChange.UpgradeSkepd upgrade => (upgrade.Node, false),
            HostChange.UpgradeEngine upgrade => (upgrade.Node, false),
            HostChange.ChangeEngineTls tls => (tls.Node, false),
            HostChange.Configure { Phase: Phase.Manager } or HostChange.RejoinEngine =>
                (nodes.FirstOrDefault(node => node.Host == change.Host.Target.ToString()), false),
            _ => (null, false),
        };
        if (node is not { Role: HostRole.Manager })
            return null;
        var managers = nodes.Where(other => other.Role == HostRole.Manager).ToList();
        if (managers.Count == 1)
            return isForGood ? "it is the last manager: promote another node first" : null;
        if (isForGood && managers.Count <= spec.Managers.Count())
            return "another host must become a manager first";
        // Two managers cannot be restarted without a short break.
        if (managers.Count == 2 && !isForGood)
            return null;
        var others = managers.Count(other => other.Id != node.Id && other.Reachability == "reachable");
        // For a demotion, the manager that goes still counts until the others have agreed.
        return others > managers.Count / 2 - (isForGood && managers.Count % 2 == 0 ? 1 : 0)
            ? null
            : $"only {others} of {managers.Count} managers would remain reachable: repair the others first (docker "
                + "node ls)";
    }

    /// <summary>How many neighbours the kernel of each host must be able to remember.</summary>
    internal static int NeighboursFor(int hosts) => (int)BitOperations.RoundUpToPowerOf2((uint)(hosts * NeighboursOfHost));

    /// <summary>The settings that a manager's skepd is to have; null to leave its file alone.</summary>
    internal static IReadOnlyDictionary<string, string>? SettingsFor(ClusterSpec spec, HostFacts facts)
    {
        var wanted = AlertSettings.For(spec, facts);
        // The certificates come from the cluster, so they follow when it exists.
        if (spec is { Access: null, Tls: not TlsPlaces.None })
            return facts.SkepdTls is null ? wanted : null;
        if (spec.Access is null)
            return wanted ?? (facts.SkepdTls is null ? null : new Dictionary<string, string>());
        var settings = new Dictionary<string, string>(wanted ?? new Dictionary<string, string>())
        {
            ["tlsverify"] = "true",
            ["tlscacert"] = "/etc/skep/tls/people.pem",
            ["tlscert"] = "/etc/skep/tls/cert.pem",
            ["tlskey"] = "/etc/skep/tls/key.pem",
        };
        settings["hosts"] = $"{settings.GetValueOrDefault("hosts", $"unix://{HostFacts.SkepSocket}")},tcp://0.0.0.0:{HostAccess.Port}";
        return settings;
    }

    internal static bool HasSettings(HostFacts facts, IReadOnlyDictionary<string, string> settings) =>
        facts.SettingsHash == Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(SettingsText(settings))));

    /// <summary>The text of skepd's settings file.</summary>
    public static string SettingsText(IReadOnlyDictionary<string, string> settings)
    {
        var json = new JsonObject(settings.OrderBy(setting => setting.Key, StringComparer.Ordinal).Select(setting => KeyValuePair.Create(setting.Key, Value(setting.Key, setting.Value))));
        return json.ToJsonString(new JsonSerializerOptions { WriteIndented = true }) + "\n";

        static JsonNode? Value(string key, string value) => value is "true" or "false" ? JsonValue.Create(value == "true")
            : key == AlertSettings.Receivers ? JsonNode.Parse(value)
            : key == "hosts" ? new JsonArray([.. value.Split(',', StringSplitOptions.TrimEntries).Select(host => (JsonNode)host)])
            : JsonValue.Create(value);
    }

    private static IEnumerable<HostChange> OfHost(ClusterSpec spec, HostSpec host, HostFacts facts, Observation seen)
    {
        if (facts.EngineVersion is null)
            yield return new HostChange.InstallEngine(host, spec.EngineVersion) { Repository = spec.EngineRepository };
        else if (facts.EngineVersion == "stopped")
            yield return new HostChange.StartEngine(host);
        // The restart must disturb nobody. Other hosts get advice from skep doctor.
        else if (facts is { HasUnboundedLogs: true, HasLogFlags: false, HasContainers: false, Engine.State: "inactive" })
            yield return new HostChange.RotateLogs(host);
        else if (seen.NodeOf(host.Target) is null && EngineTls(spec, host, facts, node: null) is { } tls)
            yield return tls;
        var neighbours = NeighboursFor(spec.Size);
        if (spec.Size > FewHosts && facts.NeighbourLimit < neighbours)
            yield return new HostChange.RaiseNeighbourLimit(host, neighbours);
        // Sending the image to thousands of workers would take hours. They pull it from the built-in registry.
        var keepsImage = host.Role == HostRole.Manager || host.HasHostAccess || host.HasReplicas || spec.Size <= FewHosts;
        if (keepsImage && spec.SystemImage?.For(facts.Architecture) is { } image && facts.SystemImages?.Contains(image.Tag) == false)
            yield return new HostChange.InstallSystemImage(host, image);
        // A host that is no manager any more may still have a skepd that serves TLS, and must learn who lost access.
        if ((host.Role == HostRole.Worker && facts.SkepdTls is null) || spec.HasStockManagers)
            yield break;
        var isManager = seen.NodeOf(host.Target) is { Role: HostRole.Manager };
        if (facts.SkepVersion is null)
            yield return new HostChange.InstallSkepd(host);
        if (AccessPlan.Certify(spec, host, facts) is { } certify)
            yield return certify;
        if (SettingsFor(spec, facts) is { } settings && !HasSettings(facts, settings))
            yield return new HostChange.Configure(host, isManager ? Phase.Manager : Phase.Settings);
    }

    private static IEnumerable<HostChange> FirstManager(ClusterSpec spec, Observation seen)
    {
        // So it is after skep return-to-stock, too.
        if (!spec.HasStockManagers && seen.Hosts.Where(host => host.Value.Engine is { IsActive: true, IsManager: true }).Select(host => host.Key.ToString()).Order(StringComparer.Ordinal).ToList() is { Count: > 0 } stock)
            throw new CommandException(
                $"Docker's built-in managers run a swarm on {string.Join(", ", stock)}. "
                + "Migrate it with 'skep cluster adopt --all "
                + $"{string.Join(' ', stock)}', or set \"stock: true\" in cluster.yaml");
        if (spec.HasStockManagers && seen.Hosts.Values.Any(facts => facts.Skepd is { IsActive: true, IsManager: true }))
            throw new CommandException("skepd manages this cluster now. Remove \"stock: true\" from cluster.yaml");
        var away = spec.Managers.Where(host => !seen.Hosts.ContainsKey(host.Target)).Select(host => host.Target.ToString()).ToList();
        var waiting = spec.Managers.Where(host => Manager(spec, seen, host.Target) is { State: "pending" or "locked" or "error" }).Select(host => host.Target.ToString()).ToList();
        if (waiting.Count > 0)
            throw new CommandException(
                $"a cluster exists, but its managers are not active: {string.Join(", ", waiting)}. Check 'docker info' "
                + "there; a locked manager needs 'docker swarm unlock'");
        if (spec.ClusterId is { } id)
            throw new CommandException(
                $"no manager of cluster {id} is responding. Start its managers. If they are permanently lost, restore "
                + "a backup, or remove the line 'cluster:' to create a new cluster");
        return spec.Managers.FirstOrDefault(host => seen.Hosts.ContainsKey(host.Target)) is { } first
            ? [new HostChange.Init(first) { Mtu = NetworkMtu.ForOverlays(spec, seen) }]
            : throw new CommandException($"no manager is reachable: {string.Join(", ", away)}. Check that they run and accept ssh");
    }

    private static SwarmPart? Manager(ClusterSpec spec, Observation seen, SshTarget host) =>
        !seen.Hosts.TryGetValue(host, out var facts) ? null : spec.HasStockManagers ? facts.Engine : facts.Skepd;

    private static IEnumerable<HostChange> OfNode(ClusterSpec spec, HostSpec host, Observation seen)
    {
        var facts = seen.Hosts[host.Target];
        if (seen.NodeOf(host.Target) is not { } node)
        {
            if (seen.UntrustedNodes.TryGetValue(facts.Engine.NodeId, out var untrusted))
            {
                yield return new HostChange.Stuck(host, $"it is the node {untrusted}, which is untrusted or awaits approval. "
                    + "Skep manages only trusted hosts: remove this one from cluster.yaml, or see: skep node approve");
                yield break;
            }
            if (seen.WasRemoved(host.Target))
            {
                yield return new HostChange.Stuck(host,
                    "its node was removed from this cluster, but its engine has not left. To let it join again as a new node, "
                    + $"with its volumes, run: {host.Target.RootCommand("docker swarm leave --force")}");
                yield break;
            }
            if (facts.Engine.IsActive)
            {
                yield return new HostChange.Stuck(host,
                    "its engine belongs to another swarm. To manage that cluster, name its cluster.yaml with -f. If "
                    + "that swarm is no longer in use, run on the host: docker swarm leave --force");
                yield break;
            }
            if (facts.Engine.IsUnconnected && seen.ClusterId is not null)
            {
                yield return new HostChange.Stuck(host, seen.IsReconnecting(host.Target)
                    ? "its engine is a node, but has not reconnected yet. Try again. If it stays so, run on the host: systemctl restart docker"
                    : "its engine is still trying to join a swarm. Try again. If its node was removed, run on the host: docker swarm leave --force",
                    Phase.JoinWorker);
                yield break;
            }
            if (facts is { Engine.State: "inactive", Skepd.IsManager: true } && facts.Skepd.ClusterId == seen.ClusterId)
            {
                yield return new HostChange.RejoinEngine(host);
                yield break;
            }
            // The first manager of a new cluster does not join it.
            if (seen.ClusterId is not null || host != spec.Managers.FirstOrDefault(manager => seen.Hosts.ContainsKey(manager.Target)))
                yield return new HostChange.Join(host);
            yield break;
        }
        // A manager that skep drained is used again when a service needs it or there are too few workers, and a node that was drained for work that was cut off in any case.
        var availability = host.Availability ?? (SpareManagerRule.IsSpare(spec, seen, host, node) ? "drain"
            : node.Formerly ?? (node.IsEmptying && !spec.Consolidates(host) ? "active" : node.Availability));
        var drained = availability != "drain" || host.Availability is not null ? null : node.Formerly ?? (node.Availability == "drain" ? null : node.Availability);
        var labels = host.Labels.Select(label => KeyValuePair.Create(label.Key, (string?)label.Value))
            .Concat([KeyValuePair.Create(NodeFacts.HostLabel, (string?)host.Target.ToString()), KeyValuePair.Create(NodeFacts.DrainedLabel, drained)])
            .Append(KeyValuePair.Create(SpareManagers.MaintenanceLabel, (string?)null))
            .Concat(node.IsNew && !host.Labels.ContainsKey(DockerLabels.PruneImages) ? [KeyValuePair.Create(DockerLabels.PruneImages, (string?)"true")] : [])
            .Concat(host.Machine is { } machine ? [KeyValuePair.Create(NodeFacts.MachineLabel, (string?)machine)] : [])
            .Concat(!host.Labels.ContainsKey(DockerLabels.Namespace) && spec.Namespaces.Any(space => space.Name == node.Labels.GetValueOrDefault(DockerLabels.Namespace)) ? [KeyValuePair.Create(DockerLabels.Namespace, (string?)null)] : [])
            .UnionBy(NetworkPlan.PublicAddressOf(spec, host, facts), label => label.Key)
            .UnionBy(ReplicaHostPlan.LabelsOf(host, facts), label => label.Key)
            .UnionBy(WrapperPlan.LabelsOf(host, facts, node), label => label.Key)
            .Where(label => node.Labels.GetValueOrDefault(label.Key) != label.Value).ToDictionary();
        if (labels.Count > 0 || availability != node.Availability)
        {
            yield return new HostChange.UpdateNode(host, node, labels, availability == node.Availability ? null : availability)
            {
                Stops = WrapperPlan.StoppedBy(labels, facts, seen),
            };
        }
        // An interrupted demotion has changed the role, but the node may still be one of the managers.
        if (node.Role != host.Role || node is { Role: HostRole.Worker, Reachability: not null })
            yield return new HostChange.ChangeRole(host, node);
        if (host.Role == HostRole.Manager && !spec.HasStockManagers && facts.SkepVersion is { } skepd && spec.SkepVersion is { } wanted && skepd != wanted)
            yield return new HostChange.UpgradeSkepd(host, node, skepd, wanted) { Drains = spec.Between is not null };
        if (facts.EngineVersion is { } engine and not "stopped" && spec.EngineVersion is { } prefix && !Versions.Fits(engine, prefix))
            yield return new HostChange.UpgradeEngine(host, node, engine, prefix);
        else if (EngineTls(spec, host, facts, node) is { } tls)
            yield return tls;
    }

    private static HostChange.ChangeEngineTls? EngineTls(ClusterSpec spec, HostSpec host, HostFacts facts, NodeFacts? node)
    {
        var isServed = AccessPlan.EngineServes(spec, host, facts);
        return (isServed ? spec.Access?.IsCurrent(facts.EngineTls, CaFile.Admins) != false : facts.EngineTls is null) ? null : new HostChange.ChangeEngineTls(host, node, isServed);
    }

    /// <summary>Whether a removal takes a host from the cluster. Former nodes of hosts that joined anew, and those of machines that are gone, are only names.</summary>
    private static bool TakesHost(ClusterSpec spec, HostChange.Remove removal) => removal.Node.Machine is null && spec.Hosts.All(host => host.Target != removal.Host.Target);

    private static bool IsNeeded(ClusterSpec spec, Observation seen, IReadOnlySet<SshTarget>? scope, HostChange.Remove removal)
    {
        // Whoever names the hosts that go means these, whatever else is in the file.
        if (scope is not null || !TakesHost(spec, removal))
            return false;
        var joined = spec.Hosts.ToLookup(host => seen.NodeOf(host.Target) is not null);
        // Of many machines some never come up. The others take the place of a host as well.
        return joined[false].Any(host => host.Machine is null) || spec.Groups.Any(group => group.Count > 0 && !joined[true].Any(host => host.Machine is { } machine && group.Has(machine)));
    }

    private static IEnumerable<HostChange.Remove> Removals(ClusterSpec spec, Observation seen, IReadOnlySet<SshTarget>? scope)
    {
        var hosts = spec.Hosts.Select(host => host.Target.ToString()).ToHashSet();
        // A host may stand in the file under a new name.
        var known = spec.Hosts.Select(host => seen.NodeOf(host.Target)?.Id).ToHashSet();
        return seen.Nodes.Where(node => node.Host is { } host && !known.Contains(node.Id) && (hosts.Contains(host) ? HasJoinedAnew(node, SshTarget.Parse(host)) : IsUnwanted(node)))
            .Select(node => new HostChange.Remove(new HostSpec(SshTarget.Parse(node.Host!), node.Role), node)
            {
                IsStale = hosts.Contains(node.Host!),
            })
            .Where(removal => scope?.Contains(removal.Host.Target) != false);

        // Such a host has a new node, and the former one is never heard of again.
        bool HasJoinedAnew(NodeFacts node, SshTarget host) => !node.IsReady && seen.Hosts.ContainsKey(host) && seen.NodeOf(host) is not null;

        // That a provider does not show a machine just now is no reason to remove it. Either its group became smaller, or it is gone and its node is down.
        // One with data may only be off, and its services wait for that node.
        bool IsUnwanted(NodeFacts node) => node.Machine is not { } machine || spec.Surplus.Contains(machine) || node is { IsReady: false, HasData: false };
    }
}
