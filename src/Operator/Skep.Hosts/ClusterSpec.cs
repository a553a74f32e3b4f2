using Skep.Hosts.Access;
using Skep.Stacks;

namespace Skep.Hosts;

/// <summary>Where a Docker API is served with TLS, besides the socket of its host.</summary>
public enum TlsPlaces
{
    None,
    Managers,

    /// <summary>On managers, and on the engines of all hosts.</summary>
    All,
}

/// <summary>What cluster.yaml says.</summary>
public sealed record ClusterSpec
{
    /// <summary>The name of the cluster, and of the docker context that leads to it.</summary>
    public required string Name { get; init; }

    /// <summary>The id of the cluster once it exists. Without a manager that knows it, no other cluster is made in its place.</summary>
    public string? ClusterId { get; init; }

    /// <summary>Whether the engines manage the cluster themselves, without skepd.</summary>
    public bool HasStockManagers { get; init; }

    /// <summary>The version of skepd that managers are to have; null for any.</summary>
    public string? SkepVersion { get; init; }

    /// <summary>The version of the Docker Engine that hosts are to have, or its beginning, such as "26.1"; null for any.</summary>
    public string? EngineVersion { get; init; }

    /// <summary>The URL of Docker's package repository or of its mirror; null for the distribution's packages.</summary>
    public string? EngineRepository { get; init; }

    /// <summary>A command for this machine that runs while a manager is demoted and stopped for its upgrade; null for none.</summary>
    public string? Between { get; init; }

    /// <summary>The contents of the managers' /etc/skep/skepd.json; null leaves the files alone.</summary>
    public IReadOnlyDictionary<string, string>? Settings { get; init; }

    /// <summary>Whether the cluster rebalances itself; null leaves that as it is.</summary>
    public bool? Rebalances { get; init; }

    /// <summary>Whether the scheduler fills nodes instead of spreading tasks; null leaves that as it is.</summary>
    public bool? Packs { get; init; }

    /// <summary>No machine is made unasked if all groups together would then cost more an hour; null for no limit.</summary>
    public decimal? MostCost { get; init; }

    public TlsPlaces Tls { get; init; }

    /// <inheritdoc cref="RemovesFirewall"/>
    public bool RemovesTls { get; init; }

    /// <summary>The certificates for <see cref="Tls"/>, which are not in the file; null without TLS, and until the cluster exists.</summary>
    public HostAccess? Access { get; init; }

    /// <summary>Whether the run is one of skep access, which leaves all else as it is.</summary>
    public bool ChangesOnlyAccess { get; init; }

    /// <summary>Whether the run installs all that the hosts need, and forms no cluster.</summary>
    public bool OnlyInstalls { get; init; }

    /// <summary>The subnet of the WireGuard mesh; null for none.</summary>
    public System.Net.IPNetwork? Mesh { get; init; }

    /// <summary>Whether the cluster's own ports accept only its hosts and <see cref="Allow"/>.</summary>
    public bool HasFirewall { get; init; }

    /// <summary>Whether the file turns it off. One that does not mention it may be an old copy.</summary>
    public bool RemovesFirewall { get; init; }

    public IReadOnlyList<System.Net.IPNetwork> Allow { get; init; } = [];

    /// <summary>The sources of untrusted nodes, which may reach only the managers' port.</summary>
    public IReadOnlyList<System.Net.IPNetwork> AllowUntrusted { get; init; } = [];

    /// <summary>Whether Skep maintains the cluster's rules in the hosts' own firewalls; null until the user has decided.</summary>
    public bool? OpensPorts { get; init; }

    /// <summary>Whether new overlay networks are encrypted; null leaves that as it is.</summary>
    public bool? EncryptsOverlays { get; init; }

    /// <summary>Whether new machines use their provider's private network; null if the file does not say.</summary>
    public bool? UsesPrivateNetwork { get; init; }

    /// <summary>The system image that hosts are to keep, which is not in the file; null to leave theirs alone.</summary>
    public SystemImage? SystemImage { get; init; }

    public IReadOnlyList<Types.NamespaceSpec> Namespaces { get; init; } = [];

    public IReadOnlyList<Addons.AddonSpec> Addons { get; init; } = [];

    public IReadOnlyList<HostSpec> Hosts { get; init; } = [];

    /// <summary>Machines that providers make for the cluster.</summary>
    public IReadOnlyList<MachineGroup> Groups { get; init; } = [];

    /// <summary>Marks the cluster's machines at their providers. It is random, since two clusters can have the same name. Null as long as there are no machines.</summary>
    public string? MachineTag { get; init; }

    /// <summary>The machines that must leave the cluster, because their group became smaller.</summary>
    public IReadOnlySet<string> Surplus { get; init; } = new HashSet<string>();

    /// <summary>How many hosts the cluster is to have, with the machines that are still missing.</summary>
    public int Size => Hosts.Count(host => host.Machine is null) + Groups.Sum(group => group.Count);

    public IEnumerable<HostSpec> Managers => Hosts.Where(host => host.Role == HostRole.Manager);

    /// <summary>Whether node autoscaling may empty this host.</summary>
    public bool Consolidates(HostSpec host) =>
        host.Machine is { } machine && Groups.Any(group => group is { Grows: true, Headroom: not null } && group.Has(machine));

    /// <summary>The socket at which a manager's Docker API is served.</summary>
    public string ManagerSocket => HasStockManagers ? HostFacts.EngineSocket : HostFacts.SkepSocket;
}
