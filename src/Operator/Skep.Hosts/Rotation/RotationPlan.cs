using Skep.Hosts.Access;
using Skep.Hosts.Network;
using Skep.Hosts.Nodes;

namespace Skep.Hosts.Rotation;

[Flags]
public enum RotatedKeys
{
    ApiAuthority = 1,
    WireGuard = 2,
    All = ApiAuthority | WireGuard,
}

/// <param name="Reactivates">Whether the node gets its former availability back.</param>
public sealed record InterruptedDrain(HostSpec Host, string NodeId, bool Reactivates);

/// <summary>What is left to do until no former key is accepted, in the order of the properties. Pure.</summary>
public sealed record RotationPlan
{
    /// <summary>An older rotation starts over, because the user may now want to replace the keys that it has created.</summary>
    public static readonly TimeSpan ResumeLimit = TimeSpan.FromDays(1);

    /// <summary>When the unfinished rotation began; null if this is a new one.</summary>
    public DateTimeOffset? Began { get; private init; }

    /// <summary>Those that the cluster has, and that the user or the unfinished rotation has chosen.</summary>
    public RotatedKeys Keys { get; private init; }

    /// <summary>The marks that hosts lack.</summary>
    public IReadOnlyDictionary<SshTarget, RotationMark> Marks { get; private init; } = new Dictionary<SshTarget, RotationMark>();

    /// <summary>Hosts that still admit a removed host, or have missed a new key.</summary>
    public IReadOnlyList<HostChange.SetPeers> Peers { get; private init; } = [];

    /// <summary>A worker whose engine must still restart is not among them, because it continues its drain.</summary>
    public IReadOnlyList<InterruptedDrain> Drains { get; private init; } = [];

    public bool ReplacesAuthority { get; private init; }

    /// <summary>Managers come first, because they have the new CA's key.</summary>
    public IReadOnlyList<HostChange> Certificates { get; private init; } = [];

    /// <summary>The hosts that have their former WireGuard key. Workers come first, so a failure costs no manager.</summary>
    public IReadOnlyList<HostSpec> MeshHosts { get; private init; } = [];

    /// <summary>Null if the WireGuard keys stay.</summary>
    public Mesh? Mesh { get; private init; }

    /// <param name="spec">With the cluster's <see cref="ClusterSpec.Access"/>. All its hosts have answered.</param>
    /// <param name="now">When the command began.</param>
    /// <param name="startsOver">Whether only this command's own marks count. Their time has whole seconds.</param>
    /// <exception cref="CommandException">A host would keep a former key, or could be cut off.</exception>
    public static RotationPlan Of(ClusterSpec spec, Observation seen, RotatedKeys chosen, DateTimeOffset now, bool startsOver = false)
    {
        var resumeLimit = startsOver ? TimeSpan.FromSeconds(1) : ResumeLimit;
        var nodes = NodesOf(spec, seen);
        var hosts = spec.Hosts.Select(host => host with { Role = nodes[host.Target].Role }).ToList();
        var present = nodes.Select(node => (Host: node.Key, Mark: seen.Hosts[node.Key].Rotation, node.Value.Id))
            .Where(host => host.Mark?.NodeId == host.Id && (now - host.Mark.Began).Duration() < resumeLimit)
            .ToDictionary(host => host.Host, host => host.Mark!);
        var began = present.Values.Min(mark => (DateTimeOffset?)mark.Began);
        var away = seen.Nodes.FirstOrDefault(node => node is { Role: HostRole.Manager, Reachability: not "reachable" });
        if (began is null && away is not null)
            throw new CommandException($"the manager {away.Hostname} is unreachable. Repair it first. See: skep doctor");

        var authority = spec.Access is { } access ? RotationMark.FingerprintOf(access.Authority) : null;
        var marked = present.Values.Select(mark => mark.Authority).OfType<string>().ToList();
        var former = marked.Contains(authority!) ? authority
            : marked.FirstOrDefault() ?? (chosen.HasFlag(RotatedKeys.ApiAuthority) ? authority : null);
        var rotatesMesh = chosen.HasFlag(RotatedKeys.WireGuard) || present.Values.Any(mark => mark.MeshKey is not null);
        var mesh = rotatesMesh ? MeshOf(spec, seen) : null;
        var marks = nodes.ToDictionary(node => node.Key, node => new RotationMark(node.Value.Id, began ?? now, former,
            mesh is null ? null : present.GetValueOrDefault(node.Key)?.MeshKey ?? seen.Hosts[node.Key].Network.Key));

        var rotatesAuthority = former is not null && spec.Access is not null;
        var replacesAuthority = rotatesAuthority && (former == authority || spec.Access!.AuthorityKey is null);
        List<HostChange> certificates = !rotatesAuthority ? [] :
        [
            .. hosts.OrderBy(host => host.Role != HostRole.Manager).ThenBy(host => nodes[host.Target].IsLeader)
                .SelectMany(host =>
                    CertificatesOf(host, seen.Hosts[host.Target], nodes[host.Target], replacesAuthority ? null : authority)),
        ];
        var restarting = certificates.Select(change => change.Host.Target).ToHashSet();
        return new()
        {
            Began = began,
            Keys = (rotatesAuthority ? RotatedKeys.ApiAuthority : 0) | (mesh is null ? 0 : RotatedKeys.WireGuard),
            Marks = marks.Where(mark => mark.Value != present.GetValueOrDefault(mark.Key)).ToDictionary(),
            Peers = mesh is null ? [] : PeersOf(mesh, hosts, seen),
            Drains =
            [
                .. from host in hosts
                   let node = nodes[host.Target]
                   where rotatesAuthority && seen.Hosts[host.Target].EngineTls is not null
                       && node.Labels.ContainsKey(SpareManagers.MaintenanceLabel)
                       && (host.Role == HostRole.Manager || !restarting.Contains(host.Target))
                   select new InterruptedDrain(host, node.Id,
                       host.Availability is { } wanted ? wanted != "drain" : !SpareManagerRule.IsSpare(spec, seen, host, node)),
            ],
            ReplacesAuthority = replacesAuthority,
            Certificates = certificates,
            MeshHosts =
            [
                .. hosts.Where(host => marks[host.Target].MeshKey is { } key && key == seen.Hosts[host.Target].Network.Key)
                    .OrderBy(host => host.Role == HostRole.Manager).ThenBy(host => nodes[host.Target].IsLeader),
            ],
            Mesh = mesh,
        };
    }

    internal static List<HostChange.SetPeers> PeersOf(Mesh mesh, IEnumerable<HostSpec> hosts, Observation seen) =>
    [
        .. from host in hosts
           let network = seen.Hosts[host.Target].Network
           where network.Mark != mesh.Mark
           select new HostChange.SetPeers(host, mesh, network.Address),
    ];

    /// <param name="authority">The new CA's fingerprint; null while there is none.</param>
    private static IEnumerable<HostChange> CertificatesOf(HostSpec host, HostFacts facts, NodeFacts node, string? authority)
    {
        if (facts.SkepdTls is not null && (authority is null || facts.SkepdAuthority != authority))
            yield return new HostChange.CertifySkepd(host, AccessPlan.FileOf(host, facts));
        if (facts.EngineTls is not null && (authority is null || facts.EngineAuthority != authority))
            yield return new HostChange.ChangeEngineTls(host, node, IsServed: true);
    }

    /// <summary>The managers say which hosts belong to the cluster. An expelled host may claim anything, and gets no new key.</summary>
    private static Dictionary<SshTarget, NodeFacts> NodesOf(ClusterSpec spec, Observation seen)
    {
        var byHost = seen.Nodes.Where(node => node.Host is not null).ToLookup(node => node.Host!);
        var listed = spec.Hosts.Select(host => $"{host.Target}").ToList();
        if (listed.FindAll(host => !byHost.Contains(host)) is [_, ..] strangers)
        {
            throw new CommandException($"cluster.yaml lists hosts that are not nodes of the cluster: {Amounts.Shorten(strangers)}. "
                + "If you have expelled or removed them, delete them from the file. If they are new or renamed, first run: skep apply");
        }
        if (byHost.Select(nodes => nodes.Key).Except(listed).ToList() is [_, ..] unlisted)
        {
            throw new CommandException($"cluster.yaml lacks hosts of the cluster, which would keep the former keys: "
                + $"{Amounts.Shorten(unlisted)}. Use the current file. To remove those hosts, first run: skep apply");
        }
        return spec.Hosts.ToDictionary(host => host.Target, host =>
            byHost[$"{host.Target}"].FirstOrDefault(node => node.Id == seen.Hosts[host.Target].Engine.NodeId)
                ?? throw new CommandException($"the engine of {host.Target} is not connected to the cluster. First run: skep apply"));
    }

    /// <returns>Null if the hosts have none.</returns>
    private static Mesh? MeshOf(ClusterSpec spec, Observation seen)
    {
        if (spec.Mesh is not { } subnet)
        {
            return seen.Hosts.Values.All(facts => facts.Network.Address is null) ? null : throw new CommandException(
                "the hosts are in a WireGuard mesh, but cluster.yaml has no line 'wireguard:'. Use the current file");
        }
        foreach (var (host, network) in spec.Hosts.Select(host => (host.Target, seen.Hosts[host.Target].Network)))
        {
            if (network is not { Key: not null, Address: { } address } || !subnet.Contains(address))
                throw new CommandException($"{host} is not in the WireGuard mesh. First run: skep apply");
            if (address.Equals(network.SshAddress))
            {
                throw new CommandException($"ssh reaches {host} through the WireGuard mesh, so a new key could lock you out. "
                    + "Connect to an address outside the mesh");
            }
        }
        var mesh = Mesh.Of(subnet, spec, seen);
        var listed = spec.Hosts.Select(host => $"{host.Target}").ToHashSet();
        return mesh.Peers.FirstOrDefault(peer => !listed.Contains(peer.Host)) is not { } outsider ? mesh : throw new CommandException(
            $"{outsider.Host} is in the WireGuard mesh, but not in cluster.yaml. Add it to the file, or remove its node");
    }
}
