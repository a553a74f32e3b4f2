namespace Skep.Api.Swarm;

/// <summary>Controls this daemon's membership in a cluster, for <c>docker swarm init|join|leave|unlock</c>.</summary>
/// <remarks>
/// The API has already checked the names and the required fields. The implementation checks the rest, and refuses with a <see cref="SwarmLifecycleException"/>. One
/// call runs at a time, and further ones wait.
/// </remarks>
public interface ISwarmLifecycle
{
    /// <summary>This daemon's status. Every API call reads it, so it must be cheap and must not block.</summary>
    SwarmStatus Status { get; }

    /// <summary>The manager, or null while this daemon does not serve the cluster's state (not a manager, starting, locked).</summary>
    Skep.Leader.IManager? Manager { get; }

    /// <summary>
    /// Raised when <see cref="Manager"/> or the state of <see cref="Status"/> has changed, before the call that changed it returns. Handlers must not block.
    /// </summary>
    event Action? Changed;

    /// <summary>Asks the engine for its part in a swarm, if this daemon has none: the engine may have joined, left or changed its role by itself.</summary>
    Task LookAtEngineAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Creates a cluster with this daemon as its first manager. With ForceNewCluster, the cluster continues with the state on this host.</summary>
    /// <returns>The id of the node that hosts the manager.</returns>
    Task<string> InitAsync(SwarmInit init, CancellationToken cancellation);

    /// <summary>Joins the cluster at the remote addresses. Returns when this manager is a member, or after stock's time limit of 20 s.</summary>
    Task JoinAsync(SwarmJoin join, CancellationToken cancellation);

    /// <summary>Leaves the cluster and deletes its state. Unless forced, the caller has already checked that this is safe.</summary>
    Task LeaveAsync(bool force, CancellationToken cancellation);

    /// <summary>Unlocks a locked manager with a key in the form of <c>docker swarm unlock-key</c> (SWMKEY-1-…).</summary>
    Task UnlockAsync(string unlockKey, CancellationToken cancellation);

    /// <summary>How the managers keep up, by their Raft ids. Only the leader knows it of all of them; the others know their own log.</summary>
    Task<IReadOnlyDictionary<ulong, ManagerProgress>> ProgressAsync(CancellationToken cancellation) => Task.FromResult<IReadOnlyDictionary<ulong, ManagerProgress>>(new Dictionary<ulong, ManagerProgress>());

    /// <summary>Returns the present unlock key in the same form; empty when autolock is off.</summary>
    Task<string> GetUnlockKeyAsync(CancellationToken cancellation);
}

/// <summary>How a manager keeps up with the leader.</summary>
/// <param name="LogIndex">How far its log has come.</param>
/// <param name="RoundTrip">How long it takes to answer the leader; null for the leader itself.</param>
public readonly record struct ManagerProgress(ulong LogIndex, TimeSpan? RoundTrip);

/// <summary>The LocalNodeState in docker info.</summary>
public enum LocalNodeState
{
    /// <summary>The host is not in a swarm.</summary>
    Inactive,

    /// <summary>The host is joining or starting.</summary>
    Pending,

    Active,

    /// <summary>The host is in a swarm, but skepd could not start its part. The status has the error.</summary>
    Error,

    /// <summary>The state is encrypted until docker swarm unlock.</summary>
    Locked,
}

/// <summary>This daemon's status.</summary>
/// <param name="NodeId">The id of the node that hosts this manager; empty while it is not known.</param>
/// <param name="NodeAddr">The IP address that this node advertises, without port; empty while the host is not in a swarm.</param>
/// <param name="ManagerId">This manager's id; empty while it is not known.</param>
/// <param name="LeaderId">The present leader's id; empty while there is no leader.</param>
/// <param name="Error">The error message; empty when there is no error.</param>
public sealed record SwarmStatus(LocalNodeState State, string NodeId = "", string NodeAddr = "", string ManagerId = "", string LeaderId = "", string Error = "")
{
    public static readonly SwarmStatus Inactive = new(LocalNodeState.Inactive);

    /// <summary>Whether the engine beside this daemon manages a swarm, in which this daemon has no part.</summary>
    public bool IsManagedByEngine { get; init; }

    /// <summary>Whether this daemon has a part in the cluster, as a manager or as one that stands by.</summary>
    public bool IsManagedBySkepd { get; init; }
}

/// <summary>The options of docker swarm init, with the defaults of stock's daemon.</summary>
public sealed record SwarmInit
{
    /// <summary>The value of --listen-addr, with or without port. The default port is 2377, and the default address is 0.0.0.0:2377.</summary>
    public required string ListenAddr { get; init; }

    /// <summary>An IP address or interface, with or without port; empty to choose automatically.</summary>
    public required string AdvertiseAddr { get; init; }

    /// <summary>The IP address or interface for container traffic; empty for the advertised one.</summary>
    public string DataPathAddr { get; init; } = "";

    /// <summary>The UDP port of VXLAN; 0 means 4789.</summary>
    public uint DataPathPort { get; init; }

    public bool ForceNewCluster { get; init; }

    /// <summary>The complete spec: stock's defaults with the request's values.</summary>
    public required Wire.ClusterSpec Spec { get; init; }

    /// <summary>Returns an existing cluster's spec with the request's values, for <see cref="ForceNewCluster"/>.</summary>
    public Func<Wire.ClusterSpec, Wire.ClusterSpec> SpecOver { get; init; } = static present => present;

    /// <summary>The availability of the node that hosts this manager.</summary>
    public Wire.NodeSpec.Types.Availability Availability { get; init; }

    /// <summary>The address pools of overlay networks in CIDR notation; empty means 10.0.0.0/8, unless the host's networks are there.</summary>
    public IReadOnlyList<string> DefaultAddrPool { get; init; } = [];

    /// <summary>The prefix length of a network's subnet; 0 means 24.</summary>
    public uint SubnetSize { get; init; }
}

/// <summary>The options of docker swarm join.</summary>
public sealed record SwarmJoin
{
    public required string ListenAddr { get; init; }

    /// <summary>An IP address or interface, with or without port; empty to choose automatically.</summary>
    public required string AdvertiseAddr { get; init; }

    public string DataPathAddr { get; init; } = "";

    /// <summary>At least one manager's address, as host:port.</summary>
    public required IReadOnlyList<string> RemoteAddrs { get; init; }

    /// <summary>The join token (SWMTKN-1-…). It must not be logged.</summary>
    public required string JoinToken { get; init; }

    public Wire.NodeSpec.Types.Availability Availability { get; init; }
}

/// <summary>Why a lifecycle request was refused.</summary>
public enum LifecycleError
{
    /// <summary>HTTP 400: an address, token or key is malformed.</summary>
    InvalidParameter,

    /// <summary>HTTP 503: not possible now (already in a swarm, not a manager, or a time-out).</summary>
    Unavailable,

    /// <summary>HTTP 409: the manager is not locked.</summary>
    Conflict,

    /// <summary>HTTP 401: the unlock key is wrong.</summary>
    Unauthorized,

    /// <summary>HTTP 500.</summary>
    Failed,
}

/// <summary>A lifecycle request was refused. The message is for the user.</summary>
public sealed class SwarmLifecycleException(LifecycleError error, string message, Exception? inner = null) : Exception(message, inner)
{
    public LifecycleError Error { get; } = error;
}
