namespace Skep.View.Health;

/// <summary>Whether the followed commit is what runs.</summary>
internal static class GitOpsConditions
{
    public static IEnumerable<Condition> Judge(HealthFacts facts) =>
        from repository in facts.Repositories
        let causes = repository.Severity switch
        {
            Severity.Warning => new[] { repository },
            Severity.Good => Drift(repository, facts),
            _ => [],
        }
        let doubt = repository.Severity == Severity.Unknown ? repository.Summary : null
        select Condition.Of("gitops", repository.Subject.Id, repository.Subject.Name, causes, doubt, repository.Summary, facts.Now);

    private static Problem[] Drift(Problem repository, HealthFacts facts)
    {
        var project = repository.Subject.Name;
        if (facts.Releases.IsLocked(project) || facts.Releases.Of(project).FirstOrDefault() is { Labels.IsUnfinished: true }
            || facts.Releases.Current(project) is not { } release)
            return [];
        var changed = (
            from entry in release.Labels.Containers.Split(' ')
            let parts = entry.Split(':')
            join service in facts.Applications[project] on parts[0] equals service.Name
            where service.UpdatedAt > release.EndedAt && facts.CaseOf(service).Needs().ContainerHash != parts[^1]
            select service).ToList();
        return changed.Count == 0 ? [] :
        [
            repository with
            {
                Cause = Cause.ReleaseDrift,
                Severity = Severity.Warning,
                Text = $"{project} no longer runs the commit that GitOps deployed: the image, command or environment of "
                    + $"{ServiceProblems.Names([.. changed.Select(service => service.Name)])} was changed by hand.",
                Remedy = Remedy.Of($"{Run.RollBackProject(project, release.Number)} restores the commit")
                    .Then($"If the change is wanted, commit it"),
                Since = changed.Min(service => service.UpdatedAt),
            },
        ];
    }
}
