namespace Skep.Planning.Releases;

/// <summary>The recorded releases of one project.</summary>
public sealed class ReleaseHistory(IEnumerable<Release> releases)
{
    public const int DefaultKeep = 10;

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<Release> All { get; } = [.. releases.OrderBy(release => release.Number)];

    /// <summary>Whether the project has no services now, as after docker stack rm.</summary>
    public bool IsRemoved { get; init; }

    public Release? Latest => All.Count > 0 ? All[^1] : null;

    /// <summary>The last successful release.</summary>
    public Release? Current => All.LastOrDefault(release => release.Outcome == Release.Succeeded);

    /// <summary>The deployment that a rollback has taken away; null if there was none, or another has succeeded since.</summary>
    public Release? RolledBack => Current is { Action: Release.Rollback } rollback
        && All.LastOrDefault(release => release is { Outcome: Release.Succeeded, Action: not Release.Rollback }) is { } last
        && last.Number != rollback.Restored ? last : null;

    /// <summary>The current release and the later attempts. Any of them may have written what runs.</summary>
    public IEnumerable<Release> SinceCurrent => All.Where(release => release.Number >= (Current?.Number ?? 0));

    public int NextNumber => (Latest?.Number ?? 0) + 1;

    /// <summary>The services that a release has added, changed or removed, compared with the successful one before it.</summary>
    public IEnumerable<WantedService> ChangedBy(Release release) => ChangesOf(release).Select(change => change.Service);

    /// <summary>The same in lines for people, with the settings that differ. Values that may be secret are hidden, as in a plan.</summary>
    public IEnumerable<string> DifferencesOf(Release release) =>
        ChangesOf(release).SelectMany(change => change.Lines, (change, line) => $"{change.Service.Key}: {line}");

    private IEnumerable<(WantedService Service, List<string> Lines)> ChangesOf(Release release)
    {
        var before = All.LastOrDefault(other => other.Number < release.Number && other.Outcome == Release.Succeeded);
        List<string> LinesOf(WantedService service) => before?.FindService(service.Name) is { } old
            ? [.. Specs.SpecDiff.Of(old.Spec, service.Spec, new()).Select(PlanText.Of)]
            : ["added"];
        var removed = (before?.Content?.Services ?? [])
            .Where(old => release.FindService(old.Name) is null && release.Content?.Inactive.Contains(old.Name) == false);
        return (release.Content?.Services ?? []).Select(service => (Service: service, Lines: LinesOf(service))).Where(change => change.Lines.Count > 0)
            .Concat(removed.Select(service => (service, (List<string>)["removed"])));
    }

    /// <summary>The number of the deployment whose specs a release has: for a rollback, that of the release that it restored.</summary>
    public int OriginOf(Release release) => release.Restored <= 0 || release.Restored >= release.Number ? release.Number
        : All.FirstOrDefault(other => other.Number == release.Restored) is { } restored ? OriginOf(restored)
        : release.Restored;

    public ReleaseHistory With(Release release) => new(All.Where(other => other.Number != release.Number).Append(release));

    /// <summary>
    /// Chooses the release that a rollback restores. By default that is the current one after a failed deployment or
    /// docker stack rm, and otherwise the one before it. Repeated rollbacks go further back, past undone releases.
    /// </summary>
    /// <param name="number">The release that the user asked for; null for the default.</param>
    /// <exception cref="InvalidDataException">There is none. The message says why.</exception>
    public Release RollbackTarget(string project, int? number)
    {
        var listing = $"See: skep releases {project}";
        if (Latest is null)
            throw new InvalidDataException($"project {project} has no releases. See: docker stack ls");
        if (Current is null)
            throw new InvalidDataException($"project {project} has no successful release to roll back to. {listing}");
        var lastDeploymentFailed = SinceCurrent.Any(release => release != Current && release.Action == Release.Deploy);
        var wanted = number ?? (lastDeploymentFailed || IsRemoved ? Current.Number : PreviousOf(Current));
        if (wanted == 0 && number is null)
            throw new InvalidDataException(
                $"project {project} has no earlier release to roll back to. To revert manual changes, add: --to {Current.Number}");
        return All.FirstOrDefault(release => release.Number == wanted) switch
        {
            null when wanted > 0 && wanted < NextNumber =>
                throw new InvalidDataException($"release {wanted} of {project} is no longer kept. {listing}"),
            null => throw new InvalidDataException($"project {project} has no release {wanted}. {listing}"),
            { Outcome: not Release.Succeeded } => throw new InvalidDataException(
                $"release {wanted} of {project} did not succeed. Choose another one. {listing}"),
            { Content: null } => throw new InvalidDataException(
                $"release {wanted} of {project} cannot be read: it is damaged, or your role may not read configs"),
            var release => release,
        };
    }

    /// <summary>
    /// The releases beyond the limit. Failed ones are counted separately, so that they push out no successful one.
    /// </summary>
    public IReadOnlyList<Release> Expired()
    {
        var keep = Latest?.Keep ?? DefaultKeep;
        var successful = All.Where(release => release.Outcome == Release.Succeeded).ToList();
        var oldestKept = successful.Count > keep ? successful[^keep].Number : 0;
        var others = All.Except(successful).Where(release => release.Number > oldestKept).SkipLast(keep);
        return [.. All.Where(release => release.Number < oldestKept).Concat(others)];
    }

    private int PreviousOf(Release release) =>
        All.FirstOrDefault(other => other.Number == release.Previous && other.Number < release.Number) is { } previous
        && IsUndone(previous) ? PreviousOf(previous) : release.Previous;

    /// <summary>Whether its specs, when they last ran, were replaced by a rollback to older ones.</summary>
    private bool IsUndone(Release release)
    {
        var origins = All.Where(other => other.Outcome == Release.Succeeded).Select(OriginOf).ToList();
        var last = origins.LastIndexOf(OriginOf(release));
        return last >= 0 && last + 1 < origins.Count && origins[last + 1] < origins[last];
    }
}
