using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>What runs after a failed deployment has been undone.</summary>
/// <param name="Text">For the user.</param>
/// <param name="Differences">The services that differ from the last successful release.</param>
public sealed record UndoResult(string Text, IReadOnlyList<string> Differences)
{
    /// <param name="before">The cluster before the deployment.</param>
    public static UndoResult Of(string project, ClusterFacts before, ClusterFacts cluster)
    {
        var current = cluster.Releases.Current;
        var differences = DifferencesOf(cluster).Order(StringComparer.Ordinal).ToList();
        if (before.Services.Count == 0 && cluster.Services.Count == 0)
            return new($"No service of {project} is left in the cluster", differences);
        bool IsJob(string name) => (cluster.FindService(name)?.Spec ?? current?.FindService(name)?.Spec)?.IsJob() == true
            && current?.FindService(name)?.IsJob != false;
        var jobs = differences.FindAll(name => current is not null && IsJob(name));
        var others = string.Join(", ", differences.Except(jobs)
            .Select(name => cluster.FindService(name) is null ? $"{name} (missing)" : name));
        var text = (current, others) switch
        {
            (null, _) when before.Services.Count > 0 => "Rolled back to what ran before",
            (null, _) => $"Still deployed: {others}",
            (_, "") => $"Rolled back to release {current.Number}",
            _ => $"Rolled back, but these services differ from release {current.Number}: {others}",
        };
        return new(string.Join(". ", [text, .. jobs.Select(job => TextOfJob(job, cluster))]), differences);
    }

    private static IEnumerable<string> DifferencesOf(ClusterFacts cluster)
    {
        if (cluster.Releases.Current is not { Content: { } content } current)
            return cluster.Services.Select(service => service.Spec.Name);
        var back = Planner.Plan(content, cluster, new() { Restores = current });
        // What docker stack deploy made has no volume pin, and that is no difference.
        // Nor is what a plan would add to the release, such as a search domain.
        bool Differs(ServiceStep step) => step.Present is not { } present
            || (step.Changes.Count > 0 && Array.TrueForAll([step.Wanted, current.FindService(step.Name) ?? step.Wanted],
                wanted => SpecDiff.Of(present.Spec, wanted.Spec, cluster).Count > 0));
        return back.Services.Where(Differs).Select(step => step.Name).Concat(back.Removed.Select(service => service.Spec.Name));
    }

    private static string TextOfJob(string name, ClusterFacts cluster) =>
        cluster.FindService(name) is { } job && cluster.Tasks[job.ID].Any(task => task.IsWanted() && !task.HasEnded())
            ? $"The job {name} is still running, and may change data. Watch it with: docker service ps {name}"
            : $"The job {name} is not rolled back, and what it has changed stays";
}
