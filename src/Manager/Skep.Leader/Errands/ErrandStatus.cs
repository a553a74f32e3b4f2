using System.Text.Json;
using System.Text.Json.Serialization;

namespace Skep.Leader.Errands;

/// <summary>What people see of an errand.</summary>
/// <param name="Progress">How far the present run is; empty if it has not said so, or none is under way.</param>
/// <param name="Failures">How often it has failed in a row.</param>
/// <param name="Reason">Why it failed last; empty if it did not.</param>
/// <param name="FailsSince">When the first of these failures was.</param>
public sealed record ErrandStatus(string Name, string Progress, int Failures, string Reason, DateTimeOffset? FailsSince)
{
    /// <summary>The words for a job in messages. Its name is stored, and is a metric label, so it cannot be reworded.</summary>
    public static string PurposeOf(string name) => name switch
    {
        "reporting faults" => "webhook alerts",
        "scaling" => "service autoscaling",
        "keeping the group of managers as the state has it" => "adding and removing managers",
        "following repositories" => "GitOps",
        "confirming volumes" => "checking which volume copies are current",
        Docker.RecoveryNote.Job => "cleaning up after interrupted commands",
        _ => name,
    };

    public static string ToJson(IReadOnlyList<ErrandStatus> errands) => JsonSerializer.Serialize(errands, ErrandJson.Default.IReadOnlyListErrandStatus);
}

[JsonSerializable(typeof(IReadOnlyList<ErrandStatus>))]
public sealed partial class ErrandJson : JsonSerializerContext;
