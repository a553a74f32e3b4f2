using System.Globalization;

namespace Skep.Docker;

/// <summary>Reads the labels of a release's record, for the deployment engine and for health.</summary>
public sealed class ReleaseLabels(IReadOnlyDictionary<string, string> labels)
{
    /// <summary>0 if the labels are not those of a release.</summary>
    public int Number => labels.GetValueOrDefault(RecordLabels.Kind) == RecordLabels.Release ? Count("") : 0;

    public string Project => labels.GetValueOrDefault(RecordLabels.Project, "");

    public string Outcome => Text(".outcome");

    public bool IsMixed => Text(".mixed") == "true";

    /// <summary>Whether the project may be a mix of two releases.</summary>
    public bool IsUnfinished => Outcome == "deploying" || IsMixed;

    /// <summary>The services that it has removed, or was about to.</summary>
    public IReadOnlyList<string> Removed => List(".removed");

    /// <summary>The services that an interrupted release has changed, and that this one, or its undo, has left so.</summary>
    public IReadOnlyList<string> Left => List(".left");

    /// <summary>Why the leader has not rolled it back.</summary>
    public RecoveryDoubt Doubt => Enum.TryParse<RecoveryDoubt>(Text(".doubt"), out var doubt) ? doubt : RecoveryDoubt.None;

    public string Action => Text(".action");

    public int Restored => Count(".restored");

    public int Previous => Count(".previous");

    /// <inheritdoc cref="RecordLabels.ByDeployer"/>
    public string Writer => labels.GetValueOrDefault(RecordLabels.ByDeployer, "");

    public string User => Text(".user");

    public DateTimeOffset Time => DateTimeOffset.TryParse(Text(".time"), CultureInfo.InvariantCulture, out var time) ? time : default;

    public string Commit => Text(".commit");

    public int Keep => Count(".keep");

    public IReadOnlyList<string> RunningJobs => List(".running-jobs");

    public IReadOnlyList<string> SkippedJobs => List(".skipped-jobs");

    public IReadOnlyList<string> Notes => List(".notes");

    /// <summary>Its long-running services, each as SERVICE:HASH. See <see cref="ContainerHash"/>.</summary>
    public string Containers => Text(".containers");

    /// <summary>Its long-running services.</summary>
    public IReadOnlyList<string> Services => List(".services");

    /// <summary>Those of them that it deployed without a replica.</summary>
    public IReadOnlyList<string> Idle => List(".idle");

    /// <summary>Its services with x-schedule.</summary>
    public IReadOnlyList<string> Schedules => List(".schedules");

    /// <summary>The hostnames of its routes.</summary>
    public IReadOnlyList<string> Hosts => List(".hosts");

    /// <summary>Its published ports, each as SERVICE:PORT.</summary>
    public IReadOnlyList<string> Ports => List(".ports");

    /// <summary>Its services with named volumes.</summary>
    public IReadOnlyList<string> WithVolumes => List(".volumes");

    /// <summary>Its services with x-backup.</summary>
    public IReadOnlyList<string> Backups => List(".backups");

    /// <summary>The labels that change when the leader leaves it to a person.</summary>
    public Dictionary<string, string> InDoubt(RecoveryDoubt doubt) => new()
    {
        [$"{RecordLabels.ReleaseNumber}.outcome"] = Outcome == "deploying" ? "interrupted" : Outcome,
        [$"{RecordLabels.ReleaseNumber}.mixed"] = "true",
        [$"{RecordLabels.ReleaseNumber}.doubt"] = $"{doubt}",
    };

    private string Text(string name) => labels.GetValueOrDefault(RecordLabels.ReleaseNumber + name, "");

    private string[] List(string name) => Text(name).Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private int Count(string name) =>
        int.TryParse(Text(name), NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : 0;
}
