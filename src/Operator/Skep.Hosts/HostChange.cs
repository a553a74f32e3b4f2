using System.Net;
using Skep.Docker.Grants;
using Skep.Hosts.Access;
using Skep.Hosts.Network;
using Skep.Hosts.Wrapper;
using Skep.Stacks;

namespace Skep.Hosts;

/// <summary>The kinds of changes, in their order. Each phase is completed and checked before the next one begins.</summary>
public enum Phase
{
    Engine,
    Ports,
    WireGuard,
    Peers,
    Firewall,
    Skepd,
    SystemImage,
    Certificates,
    Settings,
    Init,
    JoinManager,
    JoinWorker,
    Wrapper,
    Replicas,
    Node,
    Promotion,
    Demotion,
    Manager,
    Worker,
    WorkerRemoval,
    ManagerRemoval,
}

/// <summary>One step towards the wanted cluster.</summary>
public abstract record HostChange(Phase Phase, HostSpec Host)
{
    private const string DefaultDrain = " (by default, managers run no tasks once there are enough workers)";

    /// <summary>Whether services notice the step, so that no other follows one that failed.</summary>
    public bool Disturbs => Phase >= Phase.Manager;

    /// <summary>Whether the step follows others of its phase only when they have succeeded. This is so for all changes that concern the quorum.</summary>
    public bool IsAlone => Phase is Phase.Init or Phase.JoinManager or Phase.Promotion or Phase.Demotion or Phase.Manager or Phase.ManagerRemoval;

    /// <summary>The text that users see. Empty for changes that concern only skep.</summary>
    public abstract string Text { get; }

    /// <summary>Tells apart steps of one kind that a run rightly makes again, as hosts arrive.</summary>
    public virtual string Goal => "";

    /// <summary>The host is in a state that only its operator can repair.</summary>
    /// <param name="At">A later phase lets the earlier ones try to repair it.</param>
    public sealed record Stuck(HostSpec Host, string Reason, Phase At = Phase.Engine) : HostChange(At, Host)
    {
        public override string Text => Reason;
    }

    public sealed record InstallEngine(HostSpec Host, string? Version) : HostChange(Phase.Engine, Host)
    {
        /// <inheritdoc cref="ClusterSpec.EngineRepository"/>
        public string? Repository { get; init; }

        public override string Text =>
            $"install Docker Engine{(Version is null ? "" : $" {Version}")}{(Repository is null ? "" : $" from {Repository}")}";
    }

    public sealed record StartEngine(HostSpec Host) : HostChange(Phase.Engine, Host)
    {
        public override string Text => "start Docker Engine, which is not responding";
    }

    public sealed record RotateLogs(HostSpec Host) : HostChange(Phase.Engine, Host)
    {
        public override string Text => "enable log rotation";
    }

    public sealed record RaiseNeighbourLimit(HostSpec Host, int Limit) : HostChange(Phase.Engine, Host)
    {
        public override string Text =>
            $"raise the kernel's neighbour table limit to {Limit.ToString(CultureInfo.InvariantCulture)}";
    }

    /// <summary>Edits the host's own firewall.</summary>
    /// <param name="Outdated">Rules of Skep's that the cluster no longer needs.</param>
    public sealed record OpenPorts(HostSpec Host, HostFirewall Firewall, IReadOnlyList<PortRule> Missing, IReadOnlyList<string> Outdated)
        : HostChange(Phase.Ports, Host)
    {
        public override string Text => $"{Firewall.Name}: " + string.Join("; ", Parts());

        public override string Goal => Edits;

        /// <summary>The input of <see cref="HostScript.EditHostFirewall"/>.</summary>
        internal string Edits => string.Concat(
            Missing.SelectMany(Firewall.Missing).Select(rule => $"add {rule}\n").Concat(Outdated.Select(rule => $"remove {rule}\n")));

        private IEnumerable<string> Parts()
        {
            if (Missing.Count > 0)
                yield return $"allow {PortRule.Describe(Missing)}";
            if (Outdated.Count > 0)
                yield return $"remove {Amounts.Say((Outdated.Count, "outdated rule"))} of Skep's";
        }
    }

    public sealed record InstallMeshWatchdog(HostSpec Host) : HostChange(Phase.WireGuard, Host)
    {
        public override string Text => "install the watchdog that restarts a dead WireGuard tunnel";
    }

    public sealed record InstallWireGuard(HostSpec Host) : HostChange(Phase.WireGuard, Host)
    {
        public override string Text => "install WireGuard and create its key";
    }

    /// <param name="Address">The host's own in the mesh; null until it has a key.</param>
    public sealed record SetPeers(HostSpec Host, Mesh Mesh, IPAddress? Address) : HostChange(Phase.Peers, Host)
    {
        public override string Text => "update the WireGuard peers";

        public override string Goal => Mesh.Mark;
    }

    /// <param name="Rules">Null to remove them.</param>
    public sealed record SetFirewall(HostSpec Host, Firewall? Rules) : HostChange(Phase.Firewall, Host)
    {
        public override string Text => Rules is null ? "remove Skep's firewall rules" : "load Skep's firewall rules";

        public override string Goal => Rules?.Mark ?? "";
    }

    public sealed record InstallSkepd(HostSpec Host) : HostChange(Phase.Skepd, Host)
    {
        public override string Text => "install skepd";
    }

    public sealed record InstallSystemImage(HostSpec Host, SystemImageArchive Archive) : HostChange(Phase.SystemImage, Host)
    {
        public override string Text => $"install the system image {Archive.Tag}";
    }

    /// <param name="Tag">That of the system image with its program.</param>
    public sealed record InstallWrapper(HostSpec Host, string Tag, bool IsRepair) : HostChange(Phase.Wrapper, Host)
    {
        public override string Text => $"{(IsRepair ? "reinstall" : "install")} the runtime wrapper for host access";
    }

    public sealed record RemoveWrapper(HostSpec Host, bool IsEnabled) : HostChange(Phase.Wrapper, Host)
    {
        public override string Text => IsEnabled ? "turn host access off" : "remove the unused runtime wrapper";
    }

    /// <param name="Tag">That of the system image with its program.</param>
    public sealed record InstallReplicaAgent(HostSpec Host, string Tag, bool IsRepair) : HostChange(Phase.Replicas, Host)
    {
        public override string Text => $"{(IsRepair ? "reinstall" : "install")} DRBD's tools and the agent for replicated volumes";
    }

    public sealed record RemoveReplicaAgent(HostSpec Host) : HostChange(Phase.Replicas, Host)
    {
        public override string Text => "remove the agent for replicated volumes";
    }

    public sealed record Configure(HostSpec Host, Phase When) : HostChange(When, Host)
    {
        public override string Text => "write /etc/skep/skepd.json and restart skepd";
    }

    /// <summary>Gives skepd the certificates for its API with TLS.</summary>
    public sealed record CertifySkepd(HostSpec Host, CaFile File) : HostChange(Phase.Certificates, Host)
    {
        /// <summary>Whether only its copy of the users is old, which it needs just to be unlocked.</summary>
        public bool IsRefresh { get; init; }

        public override string Text => IsRefresh ? "" : "install the TLS certificate and user list for skepd";
    }

    /// <summary>Serves the engine's API with TLS, or no longer. The engine restarts for it.</summary>
    /// <param name="Node">Null if the host is no node yet.</param>
    public sealed record ChangeEngineTls(HostSpec Host, NodeFacts? Node, bool IsServed) : HostChange(PhaseOf(Host, Node, IsServed), Host)
    {
        public override string Text => $"{(Node is null ? "" : "drain the node, ")}{(IsServed ? "enable TLS access to the Docker API" : "disable TLS access to the Docker API")}{(Node is null ? "" : ", and restore the node's availability")}";

        /// <summary>skepd takes over the port of a worker that becomes a manager, so the engine gives it up before.</summary>
        private static Phase PhaseOf(HostSpec host, NodeFacts? node, bool isServed) =>
            node is null || (!isServed && host.Role == HostRole.Manager) ? Phase.Engine : host.Role == HostRole.Manager ? Phase.Manager : Phase.Worker;
    }

    public sealed record Init(HostSpec Host) : HostChange(Phase.Init, Host)
    {
        /// <summary>See <see cref="NetworkMtu.ForOverlays"/>.</summary>
        public int? Mtu { get; init; }

        public override string Text => $"create a new cluster{(Mtu is null ? "" : $", with the hosts' MTU of {Mtu} for its networks")}";
    }

    public sealed record Join(HostSpec Host) : HostChange(Host.Role == HostRole.Manager ? Phase.JoinManager : Phase.JoinWorker, Host)
    {
        public override string Text => Host.Role == HostRole.Manager ? "join as a manager" : "join as a worker";
    }

    /// <summary>skepd is still a manager, but the engine beside it has left. skepd joins its engine when it starts.</summary>
    public sealed record RejoinEngine(HostSpec Host) : HostChange(Phase.JoinManager, Host)
    {
        public override string Text => "restart skepd, so that its engine joins again as a new node";
    }

    /// <param name="Labels">The labels to set; null removes one.</param>
    /// <param name="Availability">Null when it is right.</param>
    public sealed record UpdateNode(HostSpec Host, NodeFacts Node, IReadOnlyDictionary<string, string?> Labels, string? Availability) : HostChange(Phase.Node, Host)
    {
        /// <inheritdoc cref="WrapperPlan.StoppedBy"/>
        public IReadOnlyList<string> Stops { get; init; } = [];

        public bool Moves => Labels.ContainsKey(DockerLabels.Namespace);

        public override string Text => string.Join(", ", Labels.Where(label => label.Key is not (NodeFacts.HostLabel or NodeFacts.MachineLabel or NodeFacts.DrainedLabel))
            .Where(label => label.Key != DockerLabels.PruneImages || Host.Labels.ContainsKey(label.Key))
            .Where(label => !HostLabel.IsOne(label.Key) && label.Key != ReplicaLabels.Address)
            .Select(label => label.Key switch
            {
                SpareManagers.MaintenanceLabel => "end the interrupted maintenance",
                ReplicaLabels.Host => $"{(label.Value is null ? "stop offering" : "offer")} the node for replicated volumes",
                DockerLabels.Namespace =>
                    $"drain the node and move it to {(label.Value is null ? "the shared nodes" : $"namespace {label.Value}")}",
                _ => $"label {label.Key}={label.Value}",
            })
            .Concat(WrapperPlan.Describe(Labels, Node))
            .Concat(Stops.Count > 0 ? [$"which stops {Amounts.Shorten(Stops)} there"] : [])
            .Concat(Availability is null ? [] : [$"set availability to {Availability}{DrainReason}"]));

        private string DrainReason => Availability == "drain" && Host.Availability is null ? DefaultDrain : "";
    }

    /// <summary>A drain that follows when other changes are made. It is only shown, and then planned as an <see cref="UpdateNode"/>.</summary>
    /// <param name="Node">Null if the host is no node yet.</param>
    public sealed record LaterDrain(HostSpec Host, NodeFacts? Node) : HostChange(Phase.Node, Host)
    {
        public override string Text => $"set availability to drain{(Host.Availability is null ? DefaultDrain : "")}";
    }

    public sealed record ChangeRole(HostSpec Host, NodeFacts Node) : HostChange(Host.Role == HostRole.Manager ? Phase.Promotion : Phase.Demotion, Host)
    {
        public override string Text => Host.Role == HostRole.Manager ? "promote to manager" : "demote to worker";
    }

    public sealed record UpgradeSkepd(HostSpec Host, NodeFacts Node, string From, string To) : HostChange(Phase.Manager, Host)
    {
        public bool IsBack => Versions.IsOlder(To, than: From);

        /// <summary>Whether its machine may be off for a while. See <see cref="ClusterSpec.Between"/>.</summary>
        public bool Drains { get; init; }

        public override string Text => $"{(Drains ? "drain the node, " : "")}{(IsBack ? "downgrade" : "upgrade")} skepd from {From} to {To}"
            + (Drains ? ", and restore the node's availability" : "");
    }

    public sealed record UpgradeEngine(HostSpec Host, NodeFacts Node, string From, string To) : HostChange(Host.Role == HostRole.Manager ? Phase.Manager : Phase.Worker, Host)
    {
        /// <summary>Whether the wanted version is older, as far as its beginning tells.</summary>
        public bool IsBack => Versions.IsOlder(To, than: From) && !Versions.Fits(From, To);

        public override string Text =>
            $"drain the node, {(IsBack ? "downgrade" : "upgrade")} Docker Engine from {From} to {To}, and restore the "
            + "node's availability";
    }

    public sealed record Remove(HostSpec Host, NodeFacts Node) : HostChange(Node.Role == HostRole.Manager ? Phase.ManagerRemoval : Phase.WorkerRemoval, Host)
    {
        /// <summary>Whether the host stays in the cluster, which it has joined again as another node.</summary>
        public bool IsStale { get; init; }

        public override string Text => IsStale ? "remove the stale node entry from before the host rejoined"
            : Node.IsReady ? $"drain the node {Node.Hostname} and remove it from the cluster"
            : $"remove the node {Node.Hostname}, which is down, from the cluster";
    }
}
