namespace Skep.Api.Swarm;

/// <summary>Exchanges a host's stock manager for skepd and back, while the cluster runs. The engine and its containers run on.</summary>
public interface IManagerExchange
{
    /// <summary>Takes the place of the stock manager in the engine beside this skepd.</summary>
    /// <param name="unlockKey">In the form of <c>docker swarm unlock-key</c>; empty if the cluster is not locked.</param>
    /// <param name="isTrial">Whether this only looks, and changes nothing.</param>
    /// <exception cref="SwarmLifecycleException">The manager cannot be exchanged, and goes on.</exception>
    Task<Types.ExchangeReport> AdoptAsync(string unlockKey, bool isTrial, CancellationToken cancellation);

    /// <summary>Hands the cluster over to a stock manager in the engine beside this skepd.</summary>
    /// <param name="isTrial">Whether this only looks, and changes nothing.</param>
    /// <exception cref="SwarmLifecycleException">The manager cannot be exchanged, and goes on.</exception>
    Task<Types.ExchangeReport> ReturnAsync(bool isTrial, CancellationToken cancellation);
}
