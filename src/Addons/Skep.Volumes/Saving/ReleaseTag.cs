using Skep.Planning.Releases;

namespace Skep.Volumes.Saving;

/// <summary>Names the release under which a snapshot was made.</summary>
/// <param name="Time">When it began, in seconds since 1970. Numbers are used again after a restore of the cluster's state.</param>
public sealed record ReleaseTag(string Project, int Number, long Time)
{
    /// <summary>The release whose code may have written last; null if the project has none.</summary>
    internal static ReleaseTag? Of(ReleaseHistory history) =>
        (history.Latest is { IsUnfinished: true } ? history.Latest : history.Current) is { } release
            ? Of(release)
            : null;

    /// <returns>Null if that release is not in the history. A snapshot without a tag is matched by its time.</returns>
    internal static Release? Find(Snapshot snapshot, ReleaseHistory history) =>
        snapshot.Tags.Release is { } tag && tag.Project == history.Latest?.Project
            ? history.All.FirstOrDefault(release => Of(release) == tag)
            : history.All.LastOrDefault(release => release.Outcome == Release.Succeeded && release.Time <= snapshot.Time);

    private static ReleaseTag Of(Release release) => new(release.Project, release.Number, release.Time.ToUnixTimeSeconds());
}
