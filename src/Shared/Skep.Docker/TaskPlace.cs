using System.Globalization;

namespace Skep.Docker;

/// <summary>The place of a task in its service: its slot, or its node where the service has a task on every node. A task that replaces another one has the same place.</summary>
public static class TaskPlace
{
    public static string Place(this Types.Task task)
    {
        ArgumentNullException.ThrowIfNull(task);
        return task.Slot == 0 ? task.NodeID : task.Slot.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>The task's name as docker service ps shows it, such as web.2.</summary>
    public static string NameIn(this Types.Task task, string service) => $"{service}.{task.Place()}";
}
