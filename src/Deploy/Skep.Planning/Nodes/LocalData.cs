using System.Globalization;

namespace Skep.Planning.Nodes;

public enum DataKind
{
    Volume,
    BindMount,
    AnonymousVolume,

    /// <summary>Images of the built-in registry that no other node has.</summary>
    Images,
}

/// <summary>How a node is known to have some data.</summary>
public enum DataEvidence
{
    /// <summary>A service uses it there, or will when it starts again, or a record says so.</summary>
    Current,

    /// <summary>Its service has no task to tell where it is, and the host could not be asked.</summary>
    Possible,

    /// <summary>Its service has moved on without it, or is removed.</summary>
    LeftBehind,
}

/// <summary>Data that is on one node's disk.</summary>
/// <param name="Name">What <see cref="PlanOptions.AbandonOption"/> takes: a volume, or a path.</param>
/// <param name="Service">Empty if no service uses it.</param>
public sealed record LocalData(DataKind Kind, string Name, string Service, DataEvidence Evidence)
{
    /// <summary>Whether skep node empty takes it along.</summary>
    public bool IsMovable { get; init; }

    /// <summary>Whether it is a replicated volume, which a drain moves to its standby.</summary>
    public bool IsReplicated { get; init; }

    /// <inheritdoc cref="MountStorage.HasDriver"/>
    public bool HasDriver { get; init; }

    /// <summary>Whether skep node empty finds it only once its service, which has no task, is pinned to the node.</summary>
    public bool NeedsPin { get; init; }

    /// <summary>Whether its service would start on another node without it, instead of waiting.</summary>
    public bool IsUnpinned { get; init; }

    /// <summary>What is lost when its service's task stops, although the node keeps the data; null if nothing is.</summary>
    public string? StopWarning { get; init; }

    public DateTimeOffset? LastBackup { get; init; }

    /// <summary>For <see cref="DataKind.Images"/>; empty if the registry could not be asked.</summary>
    public IReadOnlyList<string> Images { get; init; } = [];

    /// <summary>The name, with what users need to decide whether they can do without it.</summary>
    public string Details => (Kind, Evidence) switch
    {
        (DataKind.Images, _) => ToString(),
        (_, DataEvidence.Possible) => $"possibly {this}, which has no task ({Backup})",
        (_, DataEvidence.LeftBehind) when Service.Length > 0 => $"{this}, which ran there earlier ({Backup})",
        _ => $"{this} ({Backup})",
    };

    private string Backup => LastBackup is { } time
        ? string.Create(CultureInfo.InvariantCulture, $"last backup {time.UtcDateTime:yyyy-MM-dd HH:mm} UTC")
        : "no backup";

    private string User => Service.Length > 0 ? $"of {Service}" : "that no service uses";

    public override string ToString() => Kind switch
    {
        DataKind.Volume => $"volume {Name} {User}",
        DataKind.BindMount => $"bind mount {Name} {User}",
        DataKind.AnonymousVolume => $"anonymous volume {Name} {User}",
        _ when Images.Count == 0 => "possibly the built-in registry's last copy of its images",
        _ => $"the built-in registry's last copy of {string.Join(", ", Images.Take(3))}"
            + (Images.Count > 3 ? $" and {Images.Count - 3} more" : ""),
    };
}
