namespace Skep.Volumes.Moving;

/// <summary>Decides what a global service means for a command on its volume. Such a service cannot be stopped.</summary>
internal static class GlobalUsers
{
    /// <param name="replacesData">False for a backup.</param>
    /// <returns>Notes for the plan.</returns>
    /// <exception cref="CommandException">A task writes to data that the command leaves or replaces.</exception>
    public static List<string> Check(VolumeGroup group, VolumeMap map, Types.Node source, Types.Node target, bool replacesData)
    {
        var notes = new List<string>();
        foreach (var service in group.Globals)
        {
            var (name, mount) = (service.Spec.Name, group.MountsOf(service).MinBy(mount => mount.ReadOnly)!);
            var tasks = map.Tasks.Where(task => task.ServiceID == service.ID && task.IsWanted() && !task.HasEnded());
            var nodes = map.Nodes.IntersectBy(tasks.Select(task => task.NodeID), node => node.ID)
                .Where(node => node.Status.State != NodeState.Down)
                .Where(node => group.IsShared(mount.Source) || node.ID == source.ID || node.ID == target.ID).ToList();
            if (nodes.Count == 0 || (mount.ReadOnly && !replacesData))
                continue;
            var use = $"the global service {name} {(mount.ReadOnly ? "reads" : "writes to")} {mount.Source} on "
                + string.Join(", ", nodes.Select(node => node.Description.Hostname));
            if (!mount.ReadOnly && replacesData)
            {
                var flags = string.Join(' ', nodes.Select(node => $"--constraint-add '{NodeConstraint.Exclude(node.ID)}'"));
                throw new CommandException($"{use}. Mount the volume with :ro, "
                    + $"or first stop the service there: docker service update {flags} {name}");
            }
            notes.Add(replacesData
                ? $"{use}, and is not stopped. If it keeps files open, run afterwards: docker service update --force {name}"
                : $"{use}, and is not stopped, so its files are copied while they change");
        }
        return notes;
    }
}
