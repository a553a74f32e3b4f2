using Skep.Leader.Replicas;
using Skep.Leader.Scheduling;
using Skep.Replication;
using Skep.Wire;

namespace Skep.Leader.Holding;

/// <summary>A service keeps its room on both hosts of its replicated volume, so nothing can take it during a failover.</summary>
internal static class ReplicaRooms
{
    public static List<HeldRoom> Of(ClusterState state, Service service)
    {
        var volume = service.Spec.Task?.Container?.Mounts.Select(mount => ReplicaTasks.VolumeOf(state, mount))
            .FirstOrDefault(one => one?.HasData == true);
        if (volume is null || service.Spec.Replicated is not { Replicas: > 0 and var replicas }
            || VolumePin.CopiesVolumes(service.Spec.Annotations))
            return [];
        var (reserved, ports) = (Reservation.Of(service.Spec.Task!.Resources?.Reservations), NodeLoad.HostPorts(service.Endpoint).ToList());
        return reserved.IsEmpty && ports.Count == 0 ? [] :
        [
            .. new[] { volume.Owner.NodeId, volume.Standby.NodeId }.Order(StringComparer.Ordinal).Select(node => new HeldRoom
            {
                NodeId = node,
                Tasks = uint.CreateSaturating(replicas),
                Reserved = reserved.Times(replicas).ToWire(),
                Ports = { ports },
                IsProtected = true,
            }),
        ];
    }
}
