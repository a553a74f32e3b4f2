namespace Skep.View.Health;

/// <summary>What kind of fault a problem is. The set is open: a condition, or a newer manager, may have its own.</summary>
/// <param name="Name">As the API has it. Empty from a manager of 0.3.0.</param>
public sealed record Cause(string Name)
{
    /// <summary>A fact that skep why states, and no fault.</summary>
    public static readonly Cause Status = new("status");

    // Managers and nodes.
    public static readonly Cause NoLeader = new("no-leader");
    public static readonly Cause ManagerUnreachable = new("manager-unreachable");
    public static readonly Cause TwoManagers = new("two-managers");
    public static readonly Cause NodeDown = new("node-down");
    public static readonly Cause EvictionsPaused = new("evictions-paused");
    public static readonly Cause NoActiveNode = new("no-active-node");
    public static readonly Cause SilentNode = new("silent-node");
    public static readonly Cause DiskFull = new("disk-full");
    public static readonly Cause NetworkFull = new("network-full");
    public static readonly Cause AddressPoolFull = new("address-pool-full");

    // Hosts.
    public static readonly Cause DiskReadOnly = new("disk-read-only");
    public static readonly Cause TunnelDown = new("tunnel-down");
    public static readonly Cause HostCutOff = new("host-cut-off");
    public static readonly Cause EngineDown = new("engine-down");
    public static readonly Cause RuntimeDown = new("runtime-down");
    public static readonly Cause SkepdDown = new("skepd-down");
    public static readonly Cause FirewallRulesMissing = new("firewall-rules-missing");
    public static readonly Cause FirewallBlocks = new("firewall-blocks");
    public static readonly Cause WrongRoute = new("wrong-route");
    public static readonly Cause TrafficShaped = new("traffic-shaped");
    public static readonly Cause ContainerFrozen = new("container-frozen");
    public static readonly Cause ContainerCutOff = new("container-cut-off");

    // Tasks that wait.
    public static readonly Cause NoSuitableNode = new("no-suitable-node");
    public static readonly Cause UnknownConstraint = new("unknown-constraint");
    public static readonly Cause SlowStart = new("slow-start");
    public static readonly Cause RegistryCopying = new("registry-copying");
    public static readonly Cause UpdatePaused = new("update-paused");
    public static readonly Cause ScaledToZero = new("scaled-to-zero");
    public static readonly Cause NoMatchingNode = new("no-matching-node");
    public static readonly Cause Evicted = new("evicted");
    public static readonly Cause Affinity = new("affinity");

    // Tasks that fail.
    public static readonly Cause TaskFailed = new("task-failed");
    public static readonly Cause TaskEnded = new("task-ended");
    public static readonly Cause NonZeroExit = new("non-zero-exit");
    public static readonly Cause Unhealthy = new("unhealthy");
    public static readonly Cause OutOfMemory = new("out-of-memory");
    public static readonly Cause PortInUse = new("port-in-use");
    public static readonly Cause PullFailed = new("pull-failed");
    public static readonly Cause RegistryUnavailable = new("registry-unavailable");
    public static readonly Cause OldAgentImage = new("old-agent-image");
    public static readonly Cause MissingBindSource = new("missing-bind-source");
    public static readonly Cause MountNotShared = new("mount-not-shared");
    public static readonly Cause NoHostAccess = new("no-host-access");
    public static readonly Cause BadCommand = new("bad-command");
    public static readonly Cause WrongArchitecture = new("wrong-architecture");
    public static readonly Cause UnknownUser = new("unknown-user");
    public static readonly Cause FileRemoved = new("file-removed");

    // Releases and automation.
    public static readonly Cause ReleaseInterrupted = new("release-interrupted");
    public static readonly Cause ReleaseDrift = new("release-drift");
    public static readonly Cause RegistryStopped = new("registry-stopped");
    public static readonly Cause GitOps = new("gitops");
    public static readonly Cause AutomationPaused = new("automation-paused");
    public static readonly Cause RebalanceFailed = new("rebalance-failed");
    public static readonly Cause BadSchedule = new("bad-schedule");
    public static readonly Cause RunStuck = new("run-stuck");
    public static readonly Cause RunFailed = new("run-failed");

    // The reverse proxy, and the network between its nodes.
    public static readonly Cause ProxyStopped = new("proxy-stopped");
    public static readonly Cause ProxyPortClosed = new("proxy-port-closed");
    public static readonly Cause ProxyCutOff = new("proxy-cut-off");
    public static readonly Cause ProxyFrozen = new("proxy-frozen");
    public static readonly Cause ControllerSilent = new("controller-silent");
    public static readonly Cause OverlayBlocked = new("overlay-blocked");
    public static readonly Cause MtuTooSmall = new("mtu-too-small");
    public static readonly Cause PacketLoss = new("packet-loss");
    public static readonly Cause GossipBlocked = new("gossip-blocked");
    public static readonly Cause PortBlocked = new("port-blocked");
    public static readonly Cause AddressLost = new("address-lost");
    public static readonly Cause ForwardingOff = new("forwarding-off");

    // Routes, ports and certificates.
    public static readonly Cause BadRoute = new("bad-route");
    public static readonly Cause NotOnProxyNetwork = new("not-on-proxy-network");
    public static readonly Cause RouteShadowed = new("route-shadowed");
    public static readonly Cause NameCollision = new("name-collision");
    public static readonly Cause TasksUnreachable = new("tasks-unreachable");
    public static readonly Cause RequestsFail = new("requests-fail");
    public static readonly Cause PortClosed = new("port-closed");
    public static readonly Cause NoCertificate = new("no-certificate");
    public static readonly Cause CertificateNotReplaced = new("certificate-not-replaced");
    public static readonly Cause CertificateExpiring = new("certificate-expiring");
    public static readonly Cause NewRoot = new("new-root");

    // Data and backups.
    public static readonly Cause DataNodeLost = new("data-node-lost");
    public static readonly Cause DataNodeRejoined = new("data-node-rejoined");
    public static readonly Cause DataNodeUnavailable = new("data-node-unavailable");
    public static readonly Cause PausedForData = new("paused-for-data");
    public static readonly Cause RestoreIncomplete = new("restore-incomplete");
    public static readonly Cause TwoWriters = new("two-writers");
    public static readonly Cause NoBackup = new("no-backup");
    public static readonly Cause BackupsDisabled = new("backups-disabled");
    public static readonly Cause BackupFailed = new("backup-failed");
    public static readonly Cause BackupOverdue = new("backup-overdue");
    public static readonly Cause BackupOld = new("backup-old");
    public static readonly Cause BackupOnSameNode = new("backup-on-same-node");
    public static readonly Cause RestoreTestFailed = new("restore-test-failed");
    public static readonly Cause PruneFailed = new("prune-failed");
    public static readonly Cause SizeDropped = new("size-dropped");
}
