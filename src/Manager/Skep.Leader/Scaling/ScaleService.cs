using Skep.Leader.Automation;
using Skep.Wire;

namespace Skep.Leader.Scaling;

/// <summary>Gives a service the replicas that its load asks for.</summary>
/// <param name="Seen">The service for which this was decided. Nothing happens if its spec has changed since.</param>
/// <param name="Replicas">Null to tell only why its load is not known.</param>
public sealed record ScaleService(Service Seen, int? Replicas, string Why) : Input<None>
{
    public override bool StaysHere => true;

    internal void Apply(Turn turn)
    {
        if (!turn.State.Services.TryGetValue(Seen.Id, out var service) || !service.SpecVersion.Equals(Seen.SpecVersion) || turn.State.Cluster.IsPaused())
            return;
        var edit = new ServiceEdit(turn, service);
        if (Replicas is { } replicas)
        {
            edit.Tell($"scaled from {service.Spec.Replicated.Replicas} to {replicas}", Why);
            edit.Service.Spec.Replicated.Replicas = (ulong)replicas;
            // A rollback under load must not bring back the number of a quiet hour.
            edit.Service.PreviousSpec?.Replicated?.Replicas = (ulong)replicas;
        }
        else
        {
            edit.Tell("cannot follow its load", Why);
        }
        edit.Save();
    }
}
