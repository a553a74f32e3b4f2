using System.Globalization;

namespace Skep.View;

/// <summary>Finds tasks that have ended for good: their service is short of them, and its restart policy starts no others.</summary>
internal static class EndedTasks
{
    /// <param name="tasks">All tasks of the service: by slot, and the newest first within one.</param>
    public static Trouble? Of(ServiceCase about, IEnumerable<TaskRow> tasks)
    {
        var service = about.Service;
        // Of a global service, only those tasks are wanted that can run.
        if (service.IsJob || (service.IsWhole && service.Mode != "global"))
            return null;
        // A task that will be started again has a successor already.
        var ended = tasks.DistinctBy(task => task.Name).Where(task => task.State is "failed" or "rejected" or "complete" or "shutdown" or "orphaned" && task.DesiredState is "shutdown").ToList();
        // It wants no task on a node that has left, or that no longer meets its constraints.
        if (service.Mode == "global" && ended.Count > 0)
        {
            var gone = about.Nodes.Where(node => node is not { State: "ready", Availability: "active" }).Select(node => node.Id).ToHashSet();
            ended.RemoveAll(task => task.State is "shutdown" or "orphaned" || gone.Contains(task.NodeId));
        }
        if (ended.Count == 0)
            return null;
        var last = ended.MaxBy(task => task.Since)!;
        if (service.Mode == "global" && last.Error.Contains("no longer meets constraints", StringComparison.Ordinal))
            return Evicted(about, last);
        var (why, remedy) = last.Error.Length > 0 ? FailureCause.Of(about, last) : (last.State == "complete"
            ? "it completed successfully" : "its node was drained or lost", "");
        var who = ended.Count == 1 ? $"{ServiceTroubles.Called(last)} exited" : string.Create(CultureInfo.InvariantCulture,
            $"{ended.Count} tasks of {service.Name} exited, most recently {ServiceTroubles.Called(last)}");
        return about.Failure(
            $"{who} {ServiceTroubles.Ago(about.Now - last.Since)} ago and will not be restarted under the restart "
            + $"policy of {service.Name}: {why}.",
            $"{(remedy.Length > 0 ? $"{remedy}. Then " : "")}`docker service update --force {service.Name}` starts it again", since: null, cause: "ended", last);
    }

    /// <summary>The service has not changed, so it is the node that has lost a label.</summary>
    private static Trouble Evicted(ServiceCase about, TaskRow task)
    {
        const string Prefix = "node.labels.";
        var (constraints, labels) = (about.Needs().Constraints, about.Nodes.FirstOrDefault(node => node.Id == task.NodeId)?.Labels);
        var flags = string.Concat(
            from constraint in constraints
            let sides = constraint.Split("==", StringSplitOptions.TrimEntries)
            where sides.Length == 2 && sides[0].StartsWith(Prefix, StringComparison.Ordinal) && labels?.GetValueOrDefault(sides[0][Prefix.Length..]) != sides[1]
            select $"--label-add {sides[0][Prefix.Length..]}={sides[1]} ");
        return about.Trouble($"{about.Service.Name} was stopped on {task.Node}, which no longer meets its constraints: {string.Join(", ", constraints)}.",
            $"unless this is meant, {(flags.Length > 0 ? $"`docker node update {flags}{task.Node}`" : $"undo the change of {task.Node}")}", task.Since);
    }
}
