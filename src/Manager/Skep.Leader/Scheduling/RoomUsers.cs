using Skep.Docker;
using Skep.Leader.Affinity;
using Skep.Leader.Automation;
using Skep.Leader.Holding;
using Skep.Leader.Priorities;

namespace Skep.Leader.Scheduling;

/// <summary>Names the tasks and stopped services that have the room which a task lacks on a node.</summary>
internal static class RoomUsers
{
    private const int MaxNames = 3;

    public static NodeObstacle AddTo(
        NodeObstacle obstacle, ClusterState state, NodeLoad node, TaskRecord waiting, NodeDemand demand, ServiceAffinity? affinity)
    {
        var holds = node.Holds.Where(hold => !hold.IsOpenTo(demand));
        if (obstacle.Kind == ObstacleKind.HostPort)
        {
            var holder = holds.FirstOrDefault(hold => hold.Room.Ports.Any(port => port.PublishedPort == obstacle.Port));
            return obstacle with { Users = holder is null ? "" : $"{NameOf(holder)} holds it {ReasonOf(holder)}" };
        }
        if (obstacle.Kind != ObstacleKind.Resources)
            return obstacle;

        var lacking = node.ShortfallOf(waiting.Spec.Spec.Resources.Reservations, demand);
        var held = from hold in holds
                   let amount = hold.Unused.In(lacking)
                   where !amount.IsEmpty
                   select $"{NameOf(hold)} holds {amount} {ReasonOf(hold)}";
        var tasks = from task in state.Tasks.OnNode(node.Node.Id).Where(NodeLoads.Holds)
                    let amount = Reservation.Of(task).In(lacking)
                    where !amount.IsEmpty
                    let protection = task.IsWanted && ServicePriority.Of(state, task) < demand.Priority
                        && state.Services.TryGetValue(task.ServiceId, out var service)
                        ? ServicePriority.Protection(service, task.Spec.Spec, affinity)
                        : null
                    orderby protection is null, amount.MemoryBytes descending, amount.NanoCpus descending, task.Name
                    let note = protection is null ? "" : $" (not evicted, because {protection})"
                    select (Name: NameOf(task), Amount: $"{amount}{note}");
        List<string> users = [.. held, .. tasks.Select((task, index) => $"{task.Name} {(index == 0 ? "reserves " : "")}{task.Amount}")];
        var more = users.Count > MaxNames ? $" and {users.Count - MaxNames} more" : "";
        return obstacle with { Users = string.Join(", ", users.Take(MaxNames)) + more };
    }

    private static string NameOf(RoomHold hold) => hold.Service.Spec.Annotations.Name;

    private static string NameOf(TaskRecord task) =>
        task.Slot == 0 ? task.Spec.ServiceAnnotations.Name : $"{task.Spec.ServiceAnnotations.Name}.{task.ShownSlot}";

    private static string ReasonOf(RoomHold hold) => hold.Service.IsStoppedForData() ? "while it is stopped for its data"
        : hold.Service.IsUpdating() ? "until its update has ended"
        : RoomReleaseRule.IsUpdateOpen(hold.Service) ? "until its paused update is rolled back or repeated"
        : "until the command that has changed it has ended";
}
