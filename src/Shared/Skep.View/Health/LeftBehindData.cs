using Skep.Docker;

namespace Skep.View.Health;

/// <summary>An unprotected volume of a task that has had a container.</summary>
public sealed record UnprotectedUse(TaskRow Task, string Source, string Target)
{
    public string Volume => Source.Replace(VolumeLabels.Slot, Task.Name[(Task.Name.LastIndexOf('.') + 1)..], StringComparison.Ordinal);
}

/// <summary>Finds the unprotected volumes that tasks have left on other nodes. Only the task history knows of them.</summary>
internal static class LeftBehindData
{
    /// <summary>Of a service: "true", or the ID of the last task whose data is not missed.</summary>
    private const string IgnoreLabel = "skep.unprotected.ignore";

    private static readonly Cause s_cause = new("data-left-behind");

    public static IEnumerable<Condition> Judge(HealthFacts facts) =>
        from problem in facts.Data.LeftBehind
        select Condition.Of("data", problem.Subject.Name, facts.ServicesById[problem.Subject.Id].Application, [problem],
            doubt: null, "", facts.Now);

    /// <returns>Null if nothing is left behind.</returns>
    public static Problem? Of(DataService service)
    {
        var ignored = service.Labels?.GetValueOrDefault(IgnoreLabel);
        if (ignored == "true" || service.Unprotected.OrderBy(use => use.Task.Created).ToList() is not [_, _, ..] uses)
            return null;
        var left = uses.Skip(uses.FindLastIndex(use => use.Task.Id == ignored) + 1)
            .GroupBy(use => use.Volume)
            .Where(volume => volume.Last().Task.DesiredState == TaskState.Running)
            .SelectMany(volume => volume.Where(use => use.Task.NodeId != volume.Last().Task.NodeId))
            .OrderBy(use => use.Task.Created).ToList();
        if (left.Count == 0)
            return null;
        var places = left.Select(use =>
            $"{use.Target} in the volume {use.Volume} on {(use.Task.Node is [_, ..] node ? node : "a removed node")}");
        var home = left.Find(use => use.Task.Node.Length > 0)?.Task.Node;
        var pin = $"--constraint-add {NodeConstraint.OnHost(home ?? "")}";
        var back = Remedy.If(home is not null, $"to return to the data on {home ?? ""}, {Run.Update(service.Name, pin)}; ");
        return new(s_cause, Severity.Warning, Subject.Service(service.Id, service.Name),
            $"{service.Name} has changed nodes, and has left data behind: {string.Join(", ", places.Distinct())}.",
            $"{back}to continue without that data, "
            + $"{Run.Update(service.Name, $"--label-add {IgnoreLabel}={left[^1].Task.Id}")}")
        { IsAboutData = true };
    }
}
