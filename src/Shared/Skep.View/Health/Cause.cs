namespace Skep.View.Health;

/// <summary>What kind of fault a problem is. The set is open: a condition, or a newer manager, may have its own.</summary>
/// <param name="Name">As the API has it. Empty from a manager of 0.3.0.</param>
public sealed record Cause(string Name)
{
    private static readonly Dictionary<string, PathStep> s_steps = [];

    /// <summary>A fact that skep why states, and no fault.</summary>
    public static readonly Cause Status = new("status");

    // Managers and nodes.
    public static readonly Cause NoLeader = At(PathStep.Manager, "no-leader");
    public static readonly Cause ManagerUnreachable = At(PathStep.Manager, "manager-unreachable");
    public static readonly Cause TwoManagers = new("two-managers");
    public static readonly Cause NodeDown = At(PathStep.Engine, "node-down");
    public static readonly Cause EvictionsPaused = At(PathStep.Engine, "evictions-paused");
    public static readonly Cause NoActiveNode = At(PathStep.Manager, "no-active-node");
    public static readonly Cause SilentNode = At(PathStep.Engine, "silent-node");
    public static readonly Cause DiskFull = At(PathStep.Container, "disk-full");
    public static readonly Cause NetworkFull = At(PathStep.Manager, "network-full");
    public static readonly Cause AddressPoolFull = At(PathStep.Manager, "address-pool-full");

    // Hosts.
    public static readonly Cause DiskReadOnly = At(PathStep.Engine, "disk-read-only");
    public static readonly Cause TunnelDown = At(PathStep.Link, "tunnel-down");
    public static readonly Cause EngineDown = At(PathStep.Engine, "engine-down");
    public static readonly Cause RuntimeDown = At(PathStep.Engine, "runtime-down");
    public static readonly Cause SkepdDown = At(PathStep.Manager, "skepd-down");
    public static readonly Cause FirewallRulesMissing = At(PathStep.Link, "firewall-rules-missing");
    public static readonly Cause Difference = new("difference");
    public static readonly Cause UnreachableFromOutside = At(PathStep.PublicPort, "unreachable-from-outside");
    public static readonly Cause ContainerFrozen = At(PathStep.Container, "container-frozen");
    public static readonly Cause ContainerCutOff = At(PathStep.Overlay, "container-cut-off");

    // Tasks that wait.
    public static readonly Cause NoSuitableNode = At(PathStep.Manager, "no-suitable-node");
    public static readonly Cause UnknownConstraint = At(PathStep.Manager, "unknown-constraint");
    public static readonly Cause SlowStart = At(PathStep.Container, "slow-start");
    public static readonly Cause RegistryCopying = At(PathStep.Image, "registry-copying");
    public static readonly Cause UpdatePaused = new("update-paused");
    public static readonly Cause ScaledToZero = At(PathStep.Manager, "scaled-to-zero");
    public static readonly Cause NoMatchingNode = At(PathStep.Manager, "no-matching-node");
    public static readonly Cause Evicted = At(PathStep.Manager, "evicted");
    public static readonly Cause Affinity = new("affinity");

    // Tasks that fail.
    public static readonly Cause TaskFailed = At(PathStep.Container, "task-failed");
    public static readonly Cause TaskEnded = At(PathStep.Container, "task-ended");
    public static readonly Cause NonZeroExit = At(PathStep.Container, "non-zero-exit");
    public static readonly Cause Unhealthy = At(PathStep.Container, "unhealthy");
    public static readonly Cause OutOfMemory = At(PathStep.Container, "out-of-memory");
    public static readonly Cause PortInUse = At(PathStep.Container, "port-in-use");
    public static readonly Cause PullFailed = At(PathStep.Image, "pull-failed");
    public static readonly Cause RegistryUnavailable = At(PathStep.Image, "registry-unavailable");
    public static readonly Cause OldAgentImage = At(PathStep.Image, "old-agent-image");
    public static readonly Cause MissingBindSource = At(PathStep.Container, "missing-bind-source");
    public static readonly Cause MountNotShared = At(PathStep.Container, "mount-not-shared");
    public static readonly Cause NoHostAccess = At(PathStep.Container, "no-host-access");
    public static readonly Cause BadCommand = At(PathStep.Container, "bad-command");
    public static readonly Cause WrongArchitecture = At(PathStep.Image, "wrong-architecture");
    public static readonly Cause UnknownUser = At(PathStep.Container, "unknown-user");
    public static readonly Cause FileRemoved = At(PathStep.Container, "file-removed");

    // Releases and automation.
    public static readonly Cause ReleaseInterrupted = new("release-interrupted");
    public static readonly Cause ReleaseDrift = At(PathStep.Manager, "release-drift");
    public static readonly Cause RegistryStopped = At(PathStep.Image, "registry-stopped");
    public static readonly Cause GitOps = new("gitops");
    public static readonly Cause AutomationPaused = new("automation-paused");
    public static readonly Cause RebalanceFailed = new("rebalance-failed");
    public static readonly Cause BadSchedule = new("bad-schedule");
    public static readonly Cause RunStuck = At(PathStep.Container, "run-stuck");
    public static readonly Cause RunFailed = At(PathStep.Container, "run-failed");

    // The reverse proxy, and the network between its nodes.
    public static readonly Cause ProxyStopped = At(PathStep.Proxy, "proxy-stopped");
    public static readonly Cause ProxyPortClosed = At(PathStep.PublicPort, "proxy-port-closed");
    public static readonly Cause ProxyCutOff = At(PathStep.Overlay, "proxy-cut-off");
    public static readonly Cause ProxyFrozen = At(PathStep.Proxy, "proxy-frozen");
    public static readonly Cause ControllerSilent = At(PathStep.Proxy, "controller-silent");
    public static readonly Cause OverlayBlocked = At(PathStep.Overlay, "overlay-blocked");
    public static readonly Cause MtuTooSmall = At(PathStep.Overlay, "mtu-too-small");
    public static readonly Cause PacketLoss = At(PathStep.Overlay, "packet-loss");
    public static readonly Cause GossipBlocked = At(PathStep.Link, "gossip-blocked");
    public static readonly Cause PortBlocked = At(PathStep.PublicPort, "port-blocked");
    public static readonly Cause AddressLost = At(PathStep.Link, "address-lost");
    public static readonly Cause ForwardingOff = At(PathStep.Link, "forwarding-off");

    // Routes, ports and certificates.
    public static readonly Cause BadRoute = At(PathStep.Proxy, "bad-route");
    public static readonly Cause NotOnProxyNetwork = At(PathStep.Overlay, "not-on-proxy-network");
    public static readonly Cause RouteShadowed = At(PathStep.Proxy, "route-shadowed");
    public static readonly Cause NameCollision = At(PathStep.Dns, "name-collision");
    public static readonly Cause TasksUnreachable = At(PathStep.Task, "tasks-unreachable");
    public static readonly Cause RequestsFail = At(PathStep.Task, "requests-fail");
    public static readonly Cause PortClosed = At(PathStep.PublicPort, "port-closed");
    public static readonly Cause NoCertificate = At(PathStep.Proxy, "no-certificate");
    public static readonly Cause CertificateNotReplaced = new("certificate-not-replaced");
    public static readonly Cause CertificateExpiring = new("certificate-expiring");
    public static readonly Cause NewRoot = new("new-root");

    // Data and backups.
    public static readonly Cause DataNodeLost = At(PathStep.Engine, "data-node-lost");
    public static readonly Cause DataNodeRejoined = At(PathStep.Engine, "data-node-rejoined");
    public static readonly Cause DataNodeUnavailable = At(PathStep.Manager, "data-node-unavailable");
    public static readonly Cause ReplicaUnavailable = At(PathStep.Manager, "replica-unavailable");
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

    /// <summary>None if it makes neither requests nor tasks fail.</summary>
    public PathStep Step => s_steps.GetValueOrDefault(Name);

    private static Cause At(PathStep step, string name)
    {
        s_steps[name] = step;
        return new(name);
    }
}
