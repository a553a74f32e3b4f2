using System.Runtime.InteropServices;

namespace Skep.Api.Swarm.View;

/// <summary>What the tasks take of their nodes, counted in one pass: with so many tasks, each look at one costs.</summary>
internal sealed class TaskUse
{
    private readonly Dictionary<string, OnNode> _nodes;

    public TaskUse(ClusterState state)
    {
        _nodes = new(state.Nodes.Count);
        foreach (var task in state.Tasks.All)
        {
            if (task.NodeId.Length == 0 || task.IsTerminal || !task.IsWanted)
                continue;
            ref var node = ref CollectionsMarshal.GetValueRefOrAddDefault(_nodes, task.NodeId, out _);
            var reserved = task.Spec.Spec.Resources?.Reservations;
            node = new(node.Tasks + 1, node.NanoCpus + (reserved?.NanoCpus ?? 0), node.Memory + (reserved?.MemoryBytes ?? 0));
        }
    }

    /// <summary>The tasks of a node that are to run, and what is reserved for them.</summary>
    public OnNode Of(string nodeId) => _nodes.GetValueOrDefault(nodeId);

    public readonly record struct OnNode(int Tasks, long NanoCpus, long Memory);
}
