namespace Skep.Leader.Priorities;

/// <summary>The priorities that services have set. Without any, the scheduler looks for nothing to evict.</summary>
internal sealed class PriorityIndex
{
    private readonly SortedList<int, int> _services = [];

    /// <summary>No task has a lower priority.</summary>
    public int Lowest => _services.Count == 0 ? 0 : Math.Min(0, _services.GetKeyAtIndex(0));

    public static PriorityIndex Of(ClusterState state)
    {
        var index = new PriorityIndex();
        foreach (var service in state.Services.Values)
            index.Update(null, service);
        return index;
    }

    /// <returns>Whether the priority of existing tasks has changed.</returns>
    public bool Update(Wire.Service? old, Wire.Service? service)
    {
        var (before, after) = (ServicePriority.Of(old?.Spec?.Annotations), ServicePriority.Of(service?.Spec?.Annotations));
        if (before == after)
            return false;
        Count(before, -1);
        Count(after, 1);
        return old is not null && service is not null;
    }

    private void Count(int priority, int sign)
    {
        if (priority != 0 && (_services[priority] = _services.GetValueOrDefault(priority) + sign) == 0)
            _services.Remove(priority);
    }
}
