using System.Globalization;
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

    /// <summary>Whether it did not succeed, and some of its changes may not be undone.</summary>
    [JsonIgnore]
    public bool IsMixed { get; init; }

    /// <summary>Its services that are no jobs.</summary>
    [JsonIgnore]
    public string Services { get; init; } = "";

    /// <summary>Those of them that it deployed without a replica.</summary>
    [JsonIgnore]
    public string Idle { get; init; } = "";

    /// <summary>Its services with x-schedule.</summary>
    [JsonIgnore]
    public string Schedules { get; init; } = "";

    /// <summary>The hostnames of its routes.</summary>
    [JsonIgnore]
    public string Hosts { get; init; } = "";

    /// <summary>Its published ports, each as SERVICE:PORT.</summary>
    [JsonIgnore]
    public string Ports { get; init; } = "";

    /// <summary>Its services with named volumes.</summary>
    [JsonIgnore]
    public string WithVolumes { get; init; } = "";

    /// <summary>Its services with x-backup.</summary>
    [JsonIgnore]
    public string Backups { get; init; } = "";

    /// <summary>Its servers, each as SERVICE:HASH. See <see cref="ContainerHash"/>.</summary>
    [JsonIgnore]
    public string Containers { get; init; } = "";
}

/// <summary>The releases of all projects.</summary>
internal sealed class ReleaseRecords
{
    public const string Succeeded = "succeeded";

    /// <summary>A deployment renews its lease every few seconds.</summary>
    private static readonly TimeSpan s_leaseAge = TimeSpan.FromSeconds(25);

    private readonly ILookup<string, ConfigRow> _releases;
    private readonly HashSet<string> _leases;

    public ReleaseRecords(IReadOnlyList<ConfigRow> configs, DateTimeOffset now)
    {
        var kinds = configs.ToLookup(config => config.Labels.GetValueOrDefault(RecordLabels.Kind));
        _releases = kinds[RecordLabels.Release].ToLookup(config =>
            HealthFacts.Split(config.Labels.GetValueOrDefault(RecordLabels.Project, "")).Name + HealthFacts.Split(config.Name).Suffix);
        _leases = [.. kinds[RecordLabels.Lease].Where(lease => now - lease.UpdatedAt < s_leaseAge).Select(lease => lease.Name)];
    }

    /// <summary>The newest first.</summary>
    public IEnumerable<ReleaseRow> Of(string project) =>
        _releases[project].OrderByDescending(config => Number(config, "")).Select(RowOf);

    public ReleaseRow? Current(string project) => Of(project).FirstOrDefault(release => release.Outcome == Succeeded);

    /// <summary>Whether a command is changing the project.</summary>
    public bool IsLocked(string project) => _leases.Count > 0 && HealthFacts.Split(project) is var (name, suffix)
        && _leases.Contains(RecordLabels.NameOf(name, $"project.{RecordLabels.Lease}") + suffix);

    private static string Text(ConfigRow config, string key) => config.Labels.GetValueOrDefault(RecordLabels.ReleaseNumber + key, "");

    private static int Number(ConfigRow config, string key) => int.TryParse(Text(config, key), CultureInfo.InvariantCulture, out var number) ? number : 0;

    private static ReleaseRow RowOf(ConfigRow config) => new(
        Number(config, ""), Text(config, ".outcome"), Text(config, ".action"), Number(config, ".restored"), Text(config, ".user"),
        DateTimeOffset.TryParse(Text(config, ".time"), CultureInfo.InvariantCulture, out var time) && time > DateTimeOffset.UnixEpoch ? time : null,
        Text(config, ".commit"))
    {
        EndedAt = config.UpdatedAt,
        IsMixed = Text(config, ".mixed") == "true",
        Services = Text(config, ".services"),
        Idle = Text(config, ".idle"),
        Schedules = Text(config, ".schedules"),
        Hosts = Text(config, ".hosts"),
        Ports = Text(config, ".ports"),
        WithVolumes = Text(config, ".volumes"),
        Backups = Text(config, ".backups"),
        Containers = Text(config, ".containers"),
    };
}
