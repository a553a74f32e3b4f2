using Skep.Leader.Priorities;
using Skep.View.Health;

namespace Skep.Api.Swarm.View;

/// <summary>What the priority of a service means for it, for skep why.</summary>
internal static class PriorityStatus
{
    public static IEnumerable<Problem> Of(ClusterState state, Wire.Service service)
    {
        var spec = service.Spec;
        if (ServicePriority.Of(spec.Annotations) is not (not 0 and var asked))
            yield break;
        var reserves = spec.Task.Resources?.Reservations is not (null or { NanoCpus: 0, MemoryBytes: 0, Generic.Count: 0 });
        var effect = !reserves ? " It reserves no resources, so it neither evicts tasks nor is evicted."
            : ServicePriority.Protection(spec, spec.Task) is { } protection ? $" It is never evicted, because {protection}."
            : "";
        var cap = state.Namespaces.Values.FirstOrDefault(space => state.IsPart || space.Id == spec.Annotations.Namespace)?.Spec.MaxPriority;
        yield return new(Cause.Status, Severity.Good, Subject.Service(service.Id, spec.Annotations.Name),
            FormattableString.Invariant($"Its priority is {(cap < asked ? $"{cap}, the cap of its namespace" : $"{asked}")}.{effect}"),
            Remedy.None);
    }
}
