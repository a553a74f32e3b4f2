using System.Text.Json.Nodes;

namespace Skep.Api;

/// <summary>The swarm's part of the answers to /_ping and /info.</summary>
public interface ISwarmInfo
{
    /// <summary>
    /// The value of the <c>Swarm</c> header in /_ping: "inactive", "pending", "error", "locked", "active/manager" or "active/worker". Reading it must not block.
    /// </summary>
    string PingStatus { get; }

    /// <summary>Whether this host is a manager that knows no leader. Reading it must not block.</summary>
    bool LacksLeader => false;

    /// <summary>Whether the engine itself manages a swarm in which skepd has no part. Then the engine answers everything, as if there were no skepd. Reading it must not block.</summary>
    bool IsManagedByEngine => false;

    /// <summary>Whether skepd itself has a part in a cluster, as a manager or as one that stands by. Reading it must not block.</summary>
    bool IsManagedBySkepd => false;

    /// <summary>Makes sure that <see cref="IsManagedByEngine"/> is true to the moment.</summary>
    Task LookAtEngineAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Whether those who live in a namespace may use this host's engine.</summary>
    bool AllowsEngine(string space) => false;

    /// <summary>Whether a namespace allows any kind of host access.</summary>
    bool AllowsHostAccess(string space) => false;

    /// <summary>Tells that somebody's role did not allow a change.</summary>
    /// <param name="endpoint">The method and the route's template.</param>
    /// <param name="term">The value of the template's parameter; null if it has none.</param>
    void NoteRefusal(History.Asker asker, string endpoint, string? term)
    {
    }

    /// <summary>The <c>Swarm</c> object of /info (NodeID, NodeAddr, LocalNodeState, ControlAvailable, …).</summary>
    /// <param name="space">The asker's namespace.</param>
    ValueTask<JsonObject> GetInfoAsync(string space, CancellationToken cancellationToken);
}

/// <summary>The answers of a host that is in no swarm.</summary>
public sealed class InactiveSwarm : ISwarmInfo
{
    public string PingStatus => "inactive";

    public ValueTask<JsonObject> GetInfoAsync(string space, CancellationToken cancellationToken) => ValueTask.FromResult(new JsonObject
    {
        ["NodeID"] = "",
        ["NodeAddr"] = "",
        ["LocalNodeState"] = "inactive",
        ["ControlAvailable"] = false,
        ["Error"] = "",
        ["RemoteManagers"] = null,
    });
}
