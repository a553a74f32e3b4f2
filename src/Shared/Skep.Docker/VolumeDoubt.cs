namespace Skep.Docker;

/// <summary>Why the copy that a volume's record names may not be the current one.</summary>
public enum VolumeDoubt
{
    None,

    /// <summary>The cluster's state was restored, and the nodes have not been asked yet.</summary>
    Unconfirmed,

    /// <summary>The copy is older than a generation that is known, as after its disk was restored from an image.</summary>
    Outdated,

    /// <summary>Another copy was written to later, and no generation says which one is current.</summary>
    Disputed,

    /// <summary>A restored state mounts it, but its services have left it for other storage since that state was saved.</summary>
    Left,
}

/// <summary>Explains a record's doubt, in the same words for errors and for skep status.</summary>
/// <param name="Choices">Each with its purpose, such as "to restore the newest backup".</param>
public sealed record DoubtText(string Problem, IReadOnlyList<(string Purpose, string Command)> Choices)
{
    /// <summary>The one choice that needs no admin.</summary>
    public const string Deploy = "skep deploy";

    /// <returns>Null if the record is not in doubt.</returns>
    public static DoubtText? Of(VolumeRecord record)
    {
        var (volume, host) = (record.Volume, record.Hostname);
        var accept = ($"to continue with the copy on {host} as it is", $"skep volume confirm {volume} --force");
        var source = record.Source ?? volume;
        var stay = ($"to continue on {source} as it is", accept.Item2);
        var others = record.Diverged.Names.Select(other => ($"to use the copy on {other}", $"skep volume use {volume} {other}"));
        return record.Doubt switch
        {
            VolumeDoubt.None => null,
            VolumeDoubt.Left when record.Left is { } left => new(
                $"{source} lacks later writes, because its services have left it for {left.Successor} since the cluster's state was saved",
                [($"to continue on {left.Successor}, run with the current Compose file", Deploy), stay]),
            VolumeDoubt.Unconfirmed when record.Source is not null => new(
                $"services may have left {source} since the cluster's state was saved, and the nodes have not been asked yet",
                [("to ask the nodes, if this lasts more than two minutes", $"skep volume confirm {volume}"), stay]),
            VolumeDoubt.Unconfirmed => new(
                $"{volume} may have moved since the cluster's state was saved, and {host} has not confirmed its copy yet",
                [("to check the nodes' copies, if this lasts more than two minutes", $"skep volume confirm {volume}"), accept]),
            VolumeDoubt.Disputed => new(
                $"{volume} is recorded on {host}, but its copy on {string.Join(", ", record.Diverged.Names)} was written to later",
                [.. others, accept]),
            _ when record.IsMissing => new(
                $"{volume} is recorded on {host}, but is missing or empty there",
                [
                    .. others, ("to restore the newest backup, if there is one", $"skep volume restore {volume}"),
                    .. record.OldCopies.Without(record.Diverged.Names).Names
                        .Select(old => ($"to use the old copy on {old}, if that is still there", $"skep volume use {volume} {old}")),
                    ("to start with an empty volume", accept.Item2),
                ]),
            _ => new(
                $"{volume} on {host} is older than its last backup, move or restore, so it lacks later writes",
                [.. others, ("to restore the newest backup", $"skep volume restore {volume}"), accept]),
        };
    }

    /// <returns>Null unless the first start on the data has failed.</returns>
    public static DoubtText? OfFirstStart(VolumeRecord record) => record.FirstStart != FirstStart.Failed ? null : new(
        $"{record.Volume} may be half initialised, because a task failed during its first start on that data",
        [
            ("to find a backup that you can restore", $"skep volume snapshots {record.Volume}"),
            ("to use the data as it is", $"skep volume confirm {record.Volume} --force"),
        ]);

    public override string ToString() =>
        string.Join(". ", Choices.Select(choice => $"T{choice.Purpose[1..]}: {choice.Command}").Prepend(Problem));
}
