using Skep.Simulation.Engine;
using Skep.State;

namespace Skep.Simulation.Invariants;

/// <summary>From its assignment to its end a task is on a node of its namespace, and a node is in no routing mesh but that of its owner.</summary>
internal sealed class NoForeignNode(FaultCount counts) : IStateInvariant
{
    public string Name => "no task ever runs on a foreign node";

    public string? Check(ClusterState state, IReadOnlyList<Change> changes)
    {
        foreach (var _ in changes.Where(change => change is NodeChange { Old: { } old, New: { } now } && old.Owner != now.Owner))
            counts.Add("node changes its namespace");
        var changed = changes.Select(change => (change as NodeChange)?.Either.Id ?? (change as TaskChange)?.Either.NodeId ?? "").Distinct();
        foreach (var node in changed.Select(state.Nodes.GetValueOrDefault).OfType<Wire.Node>())
        {
            if (node.Attachments.FirstOrDefault(mesh => mesh.Network.Spec.Ingress && mesh.Network.Spec.Annotations.Namespace != node.Owner) is { } foreign)
                return $"{node.Id} belongs to '{node.Owner}', and is in {foreign.Network.Spec.Annotations.Name}";
            foreach (var task in state.Tasks.OnNode(node.Id).Where(task => task is { State: >= Wire.TaskState.Assigned, IsTerminal: false }))
            {
                var space = task.Spec.ServiceAnnotations.Namespace;
                if (node.Owner != (space.Length > 0 && state.Namespaces[space].Spec.OwnNodes ? space : ""))
                    return $"{task.Name} is {task.State} on {node.Id}, which belongs to '{node.Owner}'";
            }
        }
        return null;
    }
}
