namespace Skep.Engines;

/// <summary>A manager as a node knows it: its id (empty for an address that the operator gave) and its host:port.</summary>
public readonly record struct ManagerPeer(string NodeId, string Address);

/// <summary>
/// The managers that a node may connect to, each with a weight that comes from experience. The rule, its smoothing and its limits are SwarmKit's, so that
/// simulated engines spread over managers and move between them as stock ones do. Not thread-safe.
/// </summary>
/// <param name="random">Chooses among managers, in proportion to their weights.</param>
public sealed class Remotes(Random random)
{
    /// <summary>The weight of one good experience. A bad one has the negative of it.</summary>
    public const int Observation = 10;

    private const double Smoothing = 0.5;
    private const double MaxWeight = 256;

    /// <summary>With this, managers without any weight can still be chosen, all with the same chance.</summary>
    private const double Bias = 0.001;

    private readonly Dictionary<ManagerPeer, int> _weights = [];

    public IReadOnlyDictionary<ManagerPeer, int> Weights => _weights;

    /// <summary>Moves the manager's weight half the way to this one. A new manager begins at 0.</summary>
    public void Observe(ManagerPeer peer, int weight)
    {
        var moved = (Smoothing * Math.Clamp(weight, -MaxWeight, MaxWeight)) + ((1 - Smoothing) * _weights.GetValueOrDefault(peer));
        _weights[peer] = (int)Math.Ceiling(Math.Clamp(moved, -MaxWeight, MaxWeight));
    }

    /// <summary>Does the same, unless the cluster's list no longer has the manager.</summary>
    public void ObserveIfKnown(ManagerPeer peer, int weight)
    {
        if (_weights.ContainsKey(peer))
            Observe(peer, weight);
    }

    /// <summary>Replaces the managers by those that the cluster names.</summary>
    public void Replace(IEnumerable<(ManagerPeer Peer, int Weight)> managers)
    {
        var named = new HashSet<ManagerPeer>();
        foreach (var (peer, weight) in managers.Where(m => m.Peer.Address.Length > 0))
        {
            Observe(peer, weight);
            named.Add(peer);
        }
        foreach (var gone in _weights.Keys.Where(peer => !named.Contains(peer)).ToList())
            _weights.Remove(gone);
    }

    /// <summary>Chooses a manager at random, in proportion to the weights; null when none is known.</summary>
    public ManagerPeer? Select()
    {
        var left = random.NextDouble() * _weights.Values.Sum(Share);
        ManagerPeer? chosen = null;
        foreach (var (peer, weight) in _weights)
        {
            chosen = peer;
            left -= Share(weight);
            if (left <= 0)
                break;
        }
        return chosen;
    }

    private static double Share(int weight) => Math.Max(weight, 0) + Bias;
}
