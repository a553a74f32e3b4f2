namespace Skep.View.Health;

/// <summary>Whether the followed commit is what runs.</summary>
internal static class GitOpsConditions
{
    /// <param name="repository">How its last commit stands.</param>
    public static Condition Of(Trouble repository, HealthFacts facts)
    {
        var standing = repository.Text.Split('\n')[0];
        Trouble[] causes = repository.Severity == "warning" ? [repository] : repository.Severity == Condition.Good ? Drift(repository, facts) : [];
        return Condition.Of("gitops", repository.Id, repository.Name, causes, repository.Severity == Condition.Unknown ? standing : null, standing, facts.Now);
    }

    private static Trouble[] Drift(Trouble repository, HealthFacts facts)
    {
        var project = repository.Name;
        if (facts.Releases.IsLocked(project) || facts.Releases.Of(project).FirstOrDefault() is { IsMixed: true } or { Outcome: "deploying" }
            || facts.Releases.Current(project) is not { } release)
            return [];
        var changed = (
            from entry in release.Containers.Split(' ')
            let parts = entry.Split(':')
            join service in facts.Applications[project] on parts[0] equals service.Name
            where service.UpdatedAt > release.EndedAt && facts.CaseOf(service).Needs().ContainerHash != parts[^1]
            select service).ToList();
        return changed.Count == 0 ? [] :
        [
            repository with
            {
                Severity = "warning",
                Text = $"{project} no longer runs its followed commit: the image, command or environment of "
                    + $"{ServiceTroubles.Names([.. changed.Select(service => service.Name)])} was changed by hand.",
                Remedy = $"`skep rollback {project} --to {release.Number}` restores the commit. If the change is wanted, commit it",
                Since = changed.Min(service => service.UpdatedAt),
            },
        ];
    }
}
