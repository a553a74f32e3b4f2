using Skep.Planning.Specs;

namespace Skep.Planning.Nodes;

/// <summary>What must happen to the services on a node before it is drained.</summary>
/// <param name="Waits">Services with data there, whose tasks must wait for the node.</param>
/// <param name="StartFirst">Services whose tasks are replaced on other nodes before they stop.</param>
/// <param name="Jobs">Jobs that run there with data. They must end first, because any change of a job runs it again.</param>
public sealed record DrainPlan(
    IReadOnlyList<(Service Service, TemporaryPlacement Placement)> Waits, IReadOnlyList<Service> StartFirst, IReadOnlyList<Service> Jobs)
{
    /// <param name="abandoned">A service whose data is all named here need not wait.</param>
    public static DrainPlan Of(NodeCost cost, DataFacts facts, IReadOnlySet<string> abandoned)
    {
        var node = cost.Node;
        var tasks = facts.Tasks.Where(task => task.NodeID == node.ID && task.IsWanted() && !task.HasEnded()).ToLookup(task => task.ServiceID);
        var data = cost.Data.Where(one => one is { Evidence: DataEvidence.Current, Kind: not DataKind.Images }).ToLookup(one => one.Service);
        var services = facts.Services.Where(service => !service.Spec.IsGlobal()).ToList();
        var waiting = cost.Action != NodeAction.Maintenance || node.Spec.Availability == "drain" ? [] : services.FindAll(service =>
            data[service.Spec.Name].Any(one => one.IsUnpinned && !abandoned.Contains(one.Name)));
        return new(
            [
                .. from service in waiting
                   where !service.Spec.IsJob()
                   let counts = TasksByNode(service, facts)
                   where counts.ContainsKey(node.ID)
                   select (service, counts.Count == 1
                       ? TemporaryPlacement.WaitOn(node.ID)
                       : TemporaryPlacement.WaitOnNodes(service.ID, [.. counts.Keys], counts[node.ID])),
            ],
            services.FindAll(service => tasks[service.ID].Any(task => task.IsRunning()) && !waiting.Contains(service)
                && CanStartFirst(service, node, facts)),
            waiting.FindAll(service => service.Spec.IsJob() && tasks[service.ID].Any()));
    }

    /// <summary>
    /// The data that its task might not find again after maintenance: volumes named by slot, if another node of the
    /// service has fewer tasks than this one, and so could take one of them.
    /// </summary>
    internal static IEnumerable<LocalData> CannotWait(Node node, IReadOnlyList<LocalData> data, DataFacts facts) =>
        from service in facts.Services
        where DataMounts.Of(service.Spec.TaskTemplate, service.Spec).Any(DataMounts.IsTemplate) && !service.Spec.IsJob()
        let counts = TasksByNode(service, facts)
        where counts.Values.Any(count => count < counts.GetValueOrDefault(node.ID))
        from one in data
        where one.IsUnpinned && one.Service == service.Spec.Name
        select one;

    /// <summary>A change of a service would resume its paused update.</summary>
    private static bool CanStartFirst(Service service, Node node, DataFacts facts) =>
        service.Spec is { UpdateConfig.Order: "start-first" } && !service.Spec.IsJob()
        && service.UpdateStatus?.State is not ("paused" or "rollback_paused")
        && facts.Nodes.Any(other => other.ID != node.ID && other.TakesTasks()
            && DockerLabels.NamespaceOf(other) == DockerLabels.NamespaceOf(node) && service.Spec.Fits(other));

    /// <summary>Counts the slots by the node of their last task.</summary>
    private static Dictionary<string, int> TasksByNode(Service service, DataFacts facts) => facts.Tasks
        .Where(task => task.ServiceID == service.ID && task.NodeID.Length > 0 && task.DesiredState != TaskState.Remove)
        .GroupBy(task => task.Place())
        .CountBy(slot => slot.MaxBy(task => task.CreatedAt)!.NodeID)
        .ToDictionary();
}
