using Google.Protobuf;

namespace Skep.Leader;

/// <summary>Something that the loop must handle: an API write, a node's arrival, task statuses. The answer comes when the changes are committed.</summary>
public abstract record Input
{
    /// <summary>
    /// An input overtakes those of later lanes. Its sender has already seen the effect of everything that the input
    /// depends on, so it cannot overtake that.
    /// </summary>
    public virtual InputLane Lane => InputLane.Reports;

    /// <summary>True if the input is about the manager that submits it, which leads or is about to lead. Such an input is never forwarded to another manager.</summary>
    public virtual bool StaysHere => false;
}

/// <summary>An input whose answer is a <typeparamref name="TReply"/>; a refusal is a <see cref="ControlException"/>.</summary>
public abstract record Input<TReply> : Input;

/// <summary>A write of SwarmKit's control API: the request message decides what is done (CreateServiceRequest, UpdateNodeRequest, …).</summary>
public sealed record ControlCall(IMessage Request) : Input<IMessage>
{
    /// <summary>The value of <see cref="Docker.LeaseToken.Header"/>. The call is refused unless all these leases are still held.</summary>
    public string Leases { get; init; } = "";

    /// <summary>That of the API's user. The API has checked the request already, apart from what only the leader can.</summary>
    public Docker.Access.Permit Permit { get; init; } = Docker.Access.Permit.All;

    public override InputLane Lane => InputLane.Calls;
}

/// <summary>Creates the cluster: the first input of the first manager. Refused if there is a cluster already.</summary>
/// <param name="Cluster">The complete object: id, spec, root CA with join tokens, address pools, data path port.</param>
public sealed record InitCluster(Wire.Cluster Cluster, State.Manager Manager) : Input<None>
{
    public override bool StaysHere => true;
}

/// <summary>
/// The first input of every term. The state learns which run of which manager leads, and so which sessions ended with an earlier run. Nodes whose sessions are with
/// other live managers stay as they are.
/// </summary>
/// <param name="ManagerId">The new leader.</param>
/// <param name="Run">See <see cref="State.Manager.Run"/>.</param>
public sealed record LeadershipBegan(string ManagerId, string Run) : Input<None>
{
    /// <summary>No other input may come before this one.</summary>
    public override InputLane Lane => InputLane.Calls;

    public override bool StaysHere => true;
}

/// <summary>A skepd joins: as a standby, or as a member of the Raft group that still has to catch up.</summary>
public sealed record AddManager(State.Manager Manager) : Input<None>;

/// <summary>A skepd's report about itself.</summary>
/// <param name="NodeId">The node of the engine on the same host; empty: unchanged.</param>
/// <param name="Address">host:port; empty: unchanged.</param>
/// <param name="Run">See <see cref="State.Manager.Run"/>; empty: unchanged.</param>
/// <param name="Format">See <see cref="State.Manager.Format"/>. Ignored without a run, because the format belongs to the running program.</param>
public sealed record ManagerReport(string Id, string NodeId, string Address, string Run, uint Format) : Input<None>
{
    /// <summary>A new run ends the sessions of the last one. Until then, their nodes would get new tasks.</summary>
    public override InputLane Lane => InputLane.Sessions;
}

/// <summary>The roots that a skepd trusts, and the issuer of its certificate. The skepd reports them when it starts and after a renewal.</summary>
/// <param name="TlsInfo">See <see cref="State.Manager.TlsInfo"/>.</param>
public sealed record ManagerCertified(string Id, Wire.NodeTLSInfo TlsInfo) : Input<None>;

/// <summary>The leader hears from a manager again, or no longer does.</summary>
public sealed record ManagerReachability(string Id, bool IsReachable) : Input<None>
{
    public override InputLane Lane => InputLane.Sessions;

    public override bool StaysHere => true;
}

/// <summary>A manager that joined has caught up and has its vote.</summary>
public sealed record ManagerCaughtUp(string Id) : Input<None>
{
    public override bool StaysHere => true;
}

/// <summary>A skepd leaves the cluster for good. Its node stays until docker node rm.</summary>
public sealed record RemoveManager(string Id) : Input<None>;

/// <summary>This manager continues alone, after docker swarm init --force-new-cluster or a start from a backup.</summary>
public sealed record ForceNewCluster(State.Manager Manager) : Input<None>
{
    public override bool StaysHere => true;
}

/// <summary>A certificate was signed, for a new node (which is then created) or for a renewal.</summary>
/// <param name="Certificate">Role, CSR, chain (PEM), status ISSUED, CN.</param>
/// <param name="Availability">For a new node: the value of docker swarm join --availability.</param>
public sealed record CertificateIssued(string NodeId, Wire.Certificate Certificate, Wire.NodeSpec.Types.Availability Availability)
    : Input<None>
{
    /// <summary>That of the <see cref="Wire.NodeToken"/> with which a new node joins; empty for the worker token.</summary>
    public ByteString TokenHash { get; init; } = ByteString.Empty;

    /// <summary>A renewal never creates a node.</summary>
    public bool IsRenewal { get; init; }
}

/// <summary>A manager's host has no engine. The host is shown as a node that is always drained.</summary>
/// <param name="Address">The IP address that the manager advertises.</param>
public sealed record HostWithoutEngine(string NodeId, string Hostname, string Address) : Input<None>;

/// <summary>A node opened a session with a manager. The node becomes READY, and its earlier session ends, with whichever manager that was.</summary>
/// <param name="Description">The node's description of itself; null: unchanged.</param>
/// <param name="Address">The node's IP address as that manager sees it; empty: unchanged.</param>
/// <param name="Run">The run of the manager that holds the session, see <see cref="State.Manager.Run"/>.</param>
/// <param name="SessionId">The session; if this and Run are empty, the recorded session stays.</param>
public sealed record NodeArrived(string NodeId, Wire.NodeDescription? Description, string Address, string Run = "", string SessionId = "") : Input<None>
{
    /// <summary>Whether the engine has had a session since it started, so that its containers have kept running.</summary>
    public bool IsResumed { get; init; }

    public override InputLane Lane => InputLane.Sessions;
}

/// <summary>
/// A node that the state shows as UNKNOWN or DOWN still holds its session: its manager was out of reach for a while. Ignored unless that session is the recorded
/// one. Refused as Unavailable while the leader itself does not reach that manager.
/// </summary>
public sealed record NodeHeld(string NodeId, string SessionId) : Input<None>
{
    public override InputLane Lane => InputLane.Sessions;
}

/// <summary>A node's heartbeats stopped, so the node is DOWN. Ignored unless that session is the recorded one and READY.</summary>
/// <param name="Message">The reason, as docker node inspect shows it.</param>
public sealed record NodeLost(string NodeId, string SessionId, string Message) : Input<None>
{
    /// <summary>Whether many nodes of that manager are silent or wait for a handshake. The node is then UNKNOWN, and has time to return.</summary>
    public bool IsOneOfMany { get; init; }
}

/// <summary>The task statuses that a node reports. A status is dropped if the task is not that node's, or if it goes backwards.</summary>
public sealed record TaskStatusReport(string NodeId, IReadOnlyList<KeyValuePair<string, Wire.TaskStatus>> Statuses) : Input<None>;

/// <summary>The task statuses of many nodes, which one manager has collected.</summary>
public sealed record TaskStatusReports(IReadOnlyList<TaskStatusReport> Reports) : Input<None>
{
    /// <summary>A few statuses delay nobody, and may be those of a small service.</summary>
    public override InputLane Lane =>
        Reports.Sum(report => report.Statuses.Count) is > 0 and <= SmallServices.MaxTasks ? InputLane.Sessions : InputLane.Reports;
}

/// <summary>An engine starts a container with docker run --network and an overlay network.</summary>
public sealed record AttachNetwork(string NodeId, Wire.NetworkAttachmentConfig Config, string ContainerId) : Input<string>
{
    public override InputLane Lane => InputLane.Calls;
}

/// <summary>The container of an attachment is gone.</summary>
public sealed record DetachNetwork(string NodeId, string AttachmentId) : Input<None>
{
    public override InputLane Lane => InputLane.Calls;
}

/// <summary>An errand leaves a record for its next run, on whichever manager that is.</summary>
public sealed record RecordErrand(ErrandRecord Record) : Input<None>
{
    public override bool StaysHere => true;
}

/// <summary>Asks the leader how its errands stand. The answer is JSON, see <see cref="Errands.ErrandStatus"/>. No turn of the loop is needed for it.</summary>
public sealed record AskErrands : Input<string>;

/// <summary>The answer to an input that returns no value.</summary>
public readonly record struct None;
