namespace Skep.Dispatch;

/// <summary>The other managers of the cluster, with channels to them.</summary>
public interface IManagerPeers
{
    /// <summary>
    /// All other managers that serve nodes now, whether they answer or not. Calls show this manager's certificate. The implementation owns the
    /// channels. Its keep-alive pings should fail calls to a manager that is silent.
    /// </summary>
    IReadOnlyList<ManagerPeer> Others { get; }
}

/// <summary>Another manager.</summary>
/// <param name="ManagerId">The manager's key in <see cref="State.ClusterState.Managers"/>.</param>
public sealed record ManagerPeer(string ManagerId, ChannelBase Channel);
