using System.Globalization;

namespace Skep.Docker;

public enum ReplicationState
{
    /// <summary>The services still use the plain volume.</summary>
    Creating,

    /// <summary>The services are stopped while the data is copied in.</summary>
    Converting,

    InSync,
    Resyncing,

    /// <summary>The standby may lack writes.</summary>
    Single,

    /// <summary>The owner cannot serve the volume, at least not yet.</summary>
    Unavailable,

    /// <summary>The cluster was restored, and a host has not said what it knows.</summary>
    Unconfirmed,

    /// <summary>The services are stopped while the data is copied to a plain volume.</summary>
    Reverting,
}

/// <summary>Why a node could not run the services of a replicated volume.</summary>
public enum StandbyObstacle
{
    None,
    Removed,
    NotActive,
    Constraints,
    NoRoom,
}

/// <summary>What the leader shows of a replicated volume in its record, whose node is the owner. It decides nothing by this.</summary>
/// <param name="Standby">Its hostname.</param>
public sealed record ReplicationStatus(ReplicationState State, long Size, string StandbyId, string Standby)
{
    public const string Prefix = $"{RecordLabels.Prefix}volume.replication";

    /// <summary>Of a resynchronisation.</summary>
    public int Percent { get; init; }

    /// <summary>Whether it is to become larger than <see cref="Size"/>.</summary>
    public bool IsGrowing { get; init; }

    /// <summary>Whether another host is about to replace the standby.</summary>
    public bool IsReplacing { get; init; }

    public StandbyObstacle Obstacle { get; init; }

    /// <summary>What an agent reports, with its hostname.</summary>
    public string Error { get; init; } = "";

    public bool IsChanging => State is ReplicationState.Creating or ReplicationState.Converting or ReplicationState.Reverting;

    public string StateName => State == ReplicationState.InSync ? "in-sync" : $"{State}".ToLowerInvariant();

    /// <returns>Null for the record of a plain volume.</returns>
    public static ReplicationStatus? Parse(IReadOnlyDictionary<string, string>? labels)
    {
        if (labels?.GetValueOrDefault(Prefix) is not { } text)
            return null;
        string Text(string key) => labels.GetValueOrDefault($"{Prefix}.{key}", "");
        long Number(string key) => long.TryParse(Text(key), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
        var state = Enum.TryParse<ReplicationState>(text, out var known) ? known : ReplicationState.Unavailable;
        return new(state, Number("size"), Text("standby"), Text("standby-hostname"))
        {
            Percent = int.CreateSaturating(Number("percent")),
            IsGrowing = Text("growing") == "true",
            IsReplacing = Text("replacing") == "true",
            Obstacle = Enum.TryParse<StandbyObstacle>(Text("obstacle"), out var obstacle) ? obstacle : default,
            Error = Text("error"),
        };
    }

    /// <returns>What follows the node's name in a sentence.</returns>
    public static string Describe(StandbyObstacle obstacle) => obstacle switch
    {
        StandbyObstacle.Removed => "is no longer in the cluster",
        StandbyObstacle.NotActive => "is drained, paused or down",
        StandbyObstacle.Constraints => "does not meet the constraints of the volume's services",
        StandbyObstacle.NoRoom => "has no room for the reservations of the volume's services",
        _ => "can run the volume's services",
    };

    public Dictionary<string, string> ToLabels() => new()
    {
        [Prefix] = $"{State}",
        [$"{Prefix}.size"] = Size.ToString(CultureInfo.InvariantCulture),
        [$"{Prefix}.standby"] = StandbyId,
        [$"{Prefix}.standby-hostname"] = Standby,
        [$"{Prefix}.percent"] = Percent.ToString(CultureInfo.InvariantCulture),
        [$"{Prefix}.growing"] = IsGrowing ? "true" : "false",
        [$"{Prefix}.replacing"] = IsReplacing ? "true" : "false",
        [$"{Prefix}.obstacle"] = $"{Obstacle}",
        [$"{Prefix}.error"] = Error,
    };

    public override string ToString() => State switch
    {
        ReplicationState.Creating => $"creating its copies, with the standby on {Standby}",
        ReplicationState.Converting => "copying its data in",
        ReplicationState.InSync => $"in sync with {Standby}",
        ReplicationState.Resyncing => $"resynchronising {Standby}, {Percent} %",
        ReplicationState.Single => $"single copy, without {Standby}",
        ReplicationState.Unavailable => $"waiting for its owner, with the standby on {Standby}",
        ReplicationState.Unconfirmed => "waiting for both hosts after a restore of the cluster",
        _ => "copying its data to a plain volume",
    } + (Error.Length > 0 ? $" ({Error})" : "");
}
