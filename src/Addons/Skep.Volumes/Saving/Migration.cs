using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Planning.Specs;

namespace Skep.Volumes.Saving;

/// <summary>A job that other services wait for, and that has run on a volume's data. No rollback without data undoes it.</summary>
/// <param name="Release">The first release with that version of the job. It may have failed.</param>
public sealed record Migration(string Job, int Release)
{
    public override string ToString() => FormattableString.Invariant($"{Job}:{Release}");

    /// <summary>The newest version of each job that has run, or may have.</summary>
    /// <param name="restored">The value of <see cref="VolumeLabels.Migrations"/>; null if no snapshot was restored.</param>
    internal static List<Migration> Of(ReleaseHistory history, string? restored)
    {
        var words = restored?.Split(' ') ?? [];
        var since = long.TryParse(words.FirstOrDefault(), CultureInfo.InvariantCulture, out var time) ? time : 0;
        int FirstWith(WantedService job) => history.All
            .First(release => release.FindService(job.Name) is { } same
                && (same == job || SpecDiff.Of(same.Spec, job.Spec, new()).Count == 0))
            .Number;
        var later =
            from release in history.All
            where release.Time.ToUnixTimeSeconds() >= since
            from job in release.Content?.Services ?? []
            where release.Content!.Awaits(job.Name) && !release.SkippedJobs.Contains(job.Name)
            select new Migration(job.Name, FirstWith(job));
        return
        [
            .. later.Concat(ParseAll(words.Skip(1))).GroupBy(migration => migration.Job)
                .Select(versions => versions.MaxBy(migration => migration.Release)!)
                .OrderBy(migration => migration.Job, StringComparer.Ordinal),
        ];
    }

    /// <summary>The value of <see cref="VolumeLabels.Migrations"/> for a snapshot that is restored now.</summary>
    internal static string FormatRestored(Snapshot snapshot, DateTimeOffset now) => string.Join(' ',
        (snapshot.Tags.Contents?.Migrations ?? []).Select(migration => $"{migration}")
            .Prepend(now.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture)));

    internal static List<Migration> ParseAll(IEnumerable<string> texts) =>
    [
        .. texts.Select(text => text.Split(':') is [var job, var number]
            && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var release) ? new Migration(job, release) : null)
            .OfType<Migration>(),
    ];
}
