namespace Skep.Leader.Allocation;

/// <summary>The networks to which the tasks of each node are attached. A node needs a load-balancer address in each of them, or its engine starts none of these tasks.</summary>
internal sealed class NodeNetworks
{
    /// <summary>Stands for the node of tasks that have an address and no node yet.</summary>
    private const string NoNode = "";

    private readonly Dictionary<string, Dictionary<string, int>> _tasks = [];

    public IEnumerable<string> Of(string nodeId) => _tasks.TryGetValue(nodeId, out var networks) ? networks.Keys : [];

    /// <summary>The most addresses of a network that nodes may need besides those that they have, if a task is attached to it.</summary>
    public int Needed(ClusterState state, string networkId, TaskRecord task)
    {
        var (needed, others) = (0, 0);
        var owner = task.IsAttachment ? null : state.NodeOwnerFor(task.Spec.ServiceAnnotations);
        var nodes = state.Nodes.Values.Where(node => (owner is null || node.Owner == owner) && node.IsTrusted());
        foreach (var node in nodes.Where(node => !node.Attachments.Any(attachment => attachment.Network?.Id == networkId)))
        {
            if (node.Id == task.NodeId || CountOf(node.Id, networkId) > 0)
                needed++;
            else
                others++;
        }
        var withoutNode = CountOf(NoNode, networkId) + (task.NodeId == NoNode ? 1 : 0);
        return needed + Math.Min(withoutNode, others);
    }

    private int CountOf(string nodeId, string networkId) => _tasks.GetValueOrDefault(nodeId)?.GetValueOrDefault(networkId) ?? 0;

    /// <summary>Updates the networks after a change of a task. Calls back with each node that gained or lost a network.</summary>
    public void Update(TaskRecord? old, TaskRecord? task, Action<string> changed)
    {
        var used = old is not null && Uses(old);
        var uses = task is not null && Uses(task);
        if (used && uses && old!.NodeId == task!.NodeId && ReferenceEquals(old.Attachments, task.Attachments))
            return;
        if (used)
            Count(old!, -1, changed);
        if (uses)
            Count(task!, 1, changed);
    }

    private void Count(TaskRecord task, int sign, Action<string> changed)
    {
        if (!_tasks.TryGetValue(task.NodeId, out var networks))
            _tasks[task.NodeId] = networks = [];
        foreach (var attachment in task.Attachments)
        {
            var before = networks.GetValueOrDefault(attachment.NetworkId);
            if (before + sign == 0)
                networks.Remove(attachment.NetworkId);
            else
                networks[attachment.NetworkId] = before + sign;
            if (task.NodeId != NoNode && (before == 0 || before + sign == 0))
                changed(task.NodeId);
        }
        if (networks.Count == 0)
            _tasks.Remove(task.NodeId);
    }

    private static bool Uses(TaskRecord task) => task is { IsTerminal: false, Attachments.Count: > 0 };
}
