namespace Skep.Docker;

/// <summary>
/// A record by which a deployer or a namespace asks the backup scheduler for a backup now. They get neither the
/// storage's credentials nor a helper, so they cannot make one themselves.
/// </summary>
/// <param name="Volumes">In a namespace they have no prefix.</param>
public sealed record BackupOrder(string Project, IReadOnlyList<string> Volumes)
{
    private const string Prefix = $"{RecordLabels.Prefix}{RecordLabels.Backup}.";

    /// <summary>Whether a volume that was created again, or is empty, is backed up too.</summary>
    public bool IsForced { get; init; }

    public BackupOrderState State { get; init; }

    /// <summary>The IDs of the snapshots, in the order of the volumes.</summary>
    public IReadOnlyList<string> Snapshots { get; init; } = [];

    public bool HasEnded => State is BackupOrderState.Succeeded or BackupOrderState.Failed;

    /// <returns>Null if the labels are those of another config.</returns>
    public static BackupOrder? Parse(IReadOnlyDictionary<string, string>? labels)
    {
        if (labels?.GetValueOrDefault(RecordLabels.Kind) != RecordLabels.Backup)
            return null;
        string[] List(string name) =>
            labels.GetValueOrDefault(Prefix + name, "").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return new(labels.GetValueOrDefault(RecordLabels.Project, ""), [.. List("volumes").Distinct()])
        {
            State = Enum.TryParse<BackupOrderState>(labels.GetValueOrDefault($"{Prefix}state"), out var state)
                ? state
                : default,
            IsForced = List("force") is ["true"],
            Snapshots = List("snapshots"),
        };
    }

    public Dictionary<string, string> ToLabels() => new()
    {
        [RecordLabels.Kind] = RecordLabels.Backup,
        [RecordLabels.Project] = Project,
        [$"{Prefix}volumes"] = string.Join(' ', Volumes),
        [$"{Prefix}force"] = IsForced ? "true" : "false",
        [$"{Prefix}state"] = $"{State}",
        [$"{Prefix}snapshots"] = string.Join(' ', Snapshots),
    };
}

public enum BackupOrderState
{
    Waiting,
    Running,
    Succeeded,
    Failed,
}
