using System.Text.Json.Serialization;

namespace Skep.View.Health;

/// <summary>Whether one thing that a user asked for holds.</summary>
/// <param name="Kind">
/// release, route, port, name, certificate, backup, data, replication, schedule or gitops; for the cluster also managers, nodes,
/// network, proxy or add-on.
/// </param>
/// <param name="Subject">Such as a URL or a volume.</param>
/// <param name="State">good, bad, unknown or pending.</param>
/// <param name="Evidence">What was observed, in a sentence.</param>
/// <param name="At">When it was observed.</param>
public sealed record Condition(string Kind, string Subject, string State, string Evidence, DateTimeOffset? At)
{
    public const string Good = "good";
    public const string Bad = "bad";
    public const string Unknown = "unknown";

    /// <summary>It does not hold yet, and is not due either. That leaves the health status as it is, and raises no alert.</summary>
    public const string Pending = "pending";

    /// <summary>Empty if it concerns the cluster.</summary>
    public string Application { get; init; } = "";

    /// <summary>Why it is not good. Conditions with the same root cause have the same object.</summary>
    [JsonIgnore]
    public IReadOnlyList<Problem> Causes { get => field ?? []; init; }

    /// <summary>Whether it is bad or unknown.</summary>
    [JsonIgnore]
    public bool AffectsHealth => State is Bad or Unknown;

    /// <summary>Bad if there are causes; otherwise unknown if there is a doubt.</summary>
    /// <param name="doubt">Why there is no evidence that it is good; null if there is.</param>
    internal static Condition Of(
        string kind, string subject, string application, IReadOnlyList<Problem> causes, string? doubt, string evidence,
            DateTimeOffset? at) =>
        new(kind, subject, causes.Count > 0 ? Bad : doubt is null ? Good : Unknown, causes.Count > 0 ? causes[0].Summary : doubt
            ?? evidence, at)
        {
            Application = application,
            Causes = causes,
        };
}
