using System.Text.Json.Serialization;
using Skep.Docker;

namespace Skep.View.Health;

/// <summary>A release, as far as the labels of its record tell.</summary>
/// <param name="Outcome">deploying, succeeded, failed or interrupted.</param>
/// <param name="Action">deploy, rollback or adopt.</param>
/// <param name="Restored">The release that a rollback restored; 0 for other actions.</param>
public sealed record ReleaseRow(int Number, string Outcome, string Action, int Restored, string User, DateTimeOffset? Time, string Commit)
{
    /// <summary>When its outcome was recorded.</summary>
    [JsonIgnore]
    public DateTimeOffset EndedAt { get; init; }

    /// <summary>What it deployed. Empty in a row that the API has sent.</summary>
    [JsonIgnore]
    public ReleaseLabels Labels { get => field ?? new(new Dictionary<string, string>()); init; }
}

/// <summary>The releases of all projects.</summary>
internal sealed class ReleaseRecords
{
    public const string Succeeded = "succeeded";

    /// <summary>A deployment renews its lease every few seconds.</summary>
    private static readonly TimeSpan s_leaseAge = TimeSpan.FromSeconds(25);

    /// <summary>The leader acts after 70 s, and a new leader starts counting again.</summary>
    private static readonly TimeSpan s_recoveryAge = TimeSpan.FromMinutes(3);

    private readonly ILookup<string, ConfigRow> _releases;
    private readonly HashSet<string> _leases;
    private readonly HashSet<string> _stamped;

    public ReleaseRecords(IReadOnlyList<ConfigRow> configs, DateTimeOffset now)
    {
        var kinds = configs.ToLookup(config => config.Labels.GetValueOrDefault(RecordLabels.Kind));
        _releases = kinds[RecordLabels.Release].ToLookup(config =>
            HealthFacts.Split(config.Labels.GetValueOrDefault(RecordLabels.Project, "")).Name + HealthFacts.Split(config.Name).Suffix);
        _leases = [.. kinds[RecordLabels.Lease].Where(lease => now - lease.UpdatedAt < s_leaseAge).Select(lease => lease.Name)];
        _stamped =
        [
            .. from lease in kinds[RecordLabels.Lease]
               where now - lease.UpdatedAt < s_recoveryAge && lease.Labels.ContainsKey(LeaseLabels.Stamp)
                   && lease.Labels.ContainsKey(LeaseLabels.Release)
               select lease.Name,
        ];
    }

    public IEnumerable<string> Projects => _releases.Select(project => project.Key);

    /// <summary>The newest first.</summary>
    public IEnumerable<ReleaseRow> Of(string project) =>
        _releases[project].Select(RowOf).OrderByDescending(release => release.Number);

    public ReleaseRow? Current(string project) => Of(project).FirstOrDefault(release => release.Outcome == Succeeded);

    /// <summary>Whether a command is changing the project.</summary>
    public bool IsLocked(string project) => _leases.Count > 0 && _leases.Contains(LeaseOf(project));

    /// <summary>Whether the leader has yet to decide about the release of a killed command.</summary>
    public bool AwaitsLeader(string project) => _stamped.Contains(LeaseOf(project));

    /// <summary>Whether a command is using a volume, whose services it may have stopped.</summary>
    public bool IsVolumeLocked(string volume) => _leases.Contains(RecordLabels.LeaseOf(RecordLabels.Volume, volume));

    private static string LeaseOf(string project)
    {
        var (name, suffix) = HealthFacts.Split(project);
        return RecordLabels.LeaseOf(RecordLabels.ProjectLease, name) + suffix;
    }

    private static ReleaseRow RowOf(ConfigRow config)
    {
        var labels = new ReleaseLabels(config.Labels);
        DateTimeOffset? time = labels.Time > DateTimeOffset.UnixEpoch ? labels.Time : null;
        return new(labels.Number, labels.Outcome, labels.Action, labels.Restored, labels.User, time, labels.Commit)
        {
            EndedAt = config.UpdatedAt,
            Labels = labels,
        };
    }
}
