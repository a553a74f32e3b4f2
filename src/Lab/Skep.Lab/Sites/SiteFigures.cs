using System.Text.Json.Serialization;

namespace Skep.Lab.Sites;

/// <summary>One row of <c>skep lab sites</c>. Scripts rely on these names in snake case, and docs/internals/lab.md lists them.</summary>
internal sealed record SiteFigures
{
    /// <summary>Such as 5(3).</summary>
    public required string Topology { get; init; }

    public required string Placement { get; init; }

    /// <summary>Null while all sites are up.</summary>
    public string? LostSite { get; init; }

    /// <summary>Null without a quorum.</summary>
    public string? LeaderSite { get; init; }

    public bool PredictedQuorum { get; init; }

    /// <summary>The median time to create a service through the leader.</summary>
    public double? WriteMs { get; init; }

    public double? PredictedWriteMs { get; init; }

    /// <summary>From the loss until the first later write is acknowledged in another site.</summary>
    public double? RecoveryS { get; init; }

    public double? PredictedRecoveryS { get; init; }

    /// <summary>From the loss until all tasks run in other sites; null if the site came back first.</summary>
    public double? EvacuatedS { get; init; }

    /// <summary>The tasks in other sites that were stopped.</summary>
    public int TasksDisplaced { get; init; }

    public int WritesLost { get; init; }

    [JsonIgnore]
    public bool IsGood => PredictedQuorum == (LeaderSite is not null) && TasksDisplaced == 0 && WritesLost == 0;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(List<SiteFigures>))]
internal sealed partial class SiteFiguresJson : JsonSerializerContext;
