using Skep.View.Health;

namespace Skep.View;

/// <summary>The cluster's address pool, when it has no subnet left for a new network.</summary>
/// <param name="Holders">Those who have the most of it, with their shares.</param>
public sealed record FullPool(string Prefixes, string Holders)
{
    internal static Remedy Remedy => Remedy
        .Of($"remove networks that are not needed: {Run.AsDeveloper("docker network rm NETWORK")}")
        .Then($"Or give the new network a subnet outside the pool, with ipam in its Compose file");

    /// <param name="waiting">The problems of the services that wait for a subnet.</param>
    internal Problem ToProblem(IEnumerable<Problem> waiting) => new(
        Cause.AddressPoolFull, waiting.Select(problem => problem.Severity).Append(Severity.Warning).Max(), Subject.Cluster,
        $"The address pool {Prefixes} has no subnet left for a new network: {Holders}.", Remedy);
}
