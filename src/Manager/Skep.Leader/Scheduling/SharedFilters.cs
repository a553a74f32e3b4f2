namespace Skep.Leader.Scheduling;

/// <summary>
/// The filters of tasks. Specs with the same requirements share them: 100,000 services without special requirements need one set, and creating one for each would
/// take longer than placing their tasks.
/// </summary>
internal sealed class SharedFilters
{
    /// <summary>The number of different requirements that are remembered. It limits memory.</summary>
    private const int MaxDemands = 256;

    private readonly Dictionary<(NodeDemand OfNode, long NanoCpus, long MemoryBytes), NodeFilters> _byDemand = [];

    public NodeFilters Of(ClusterState state, TaskRecord task, LastResort? lastResort = null)
    {
        var spec = task.Spec.Spec;
        var ofNode = NodeDemand.Of(state, task, lastResort);
        var reserved = spec.Resources?.Reservations;
        // These requirements are rare, or belong to a single service.
        if (ofNode.Pin is not null || reserved is { Generic.Count: > 0 } || spec.Placement is { MaxReplicas: > 0 }
            || NodeLoad.HostPorts(task.Endpoint).Any())
            return new NodeFilters(task, ofNode);
        var demand = (ofNode, reserved?.NanoCpus ?? 0, reserved?.MemoryBytes ?? 0);
        if (_byDemand.TryGetValue(demand, out var filters))
            return filters;
        if (_byDemand.Count >= MaxDemands)
            _byDemand.Clear();
        return _byDemand[demand] = new NodeFilters(task, ofNode);
    }
}
