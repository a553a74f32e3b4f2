namespace Skep.Wire;

/// <summary>The labels by which people ask the managers to act by themselves.</summary>
public static class AutomationLabels
{
    /// <summary>Of the cluster: stops all of it.</summary>
    public const string Paused = "skep.paused";

    /// <summary>Of a service, or of the cluster for all services.</summary>
    public const string Rebalance = "skep.rebalance";

    /// <summary>Of a node: why its machine was made, or is destroyed.</summary>
    public const string Decision = "skep.decision";

    /// <summary>Of the cluster: fills nodes instead of spreading tasks.</summary>
    public const string Packing = "skep.packing";

    public const string Schedule = "skep.schedule";
    public const string Scale = "skep.scale";
    public const string Cronjob = "swarm.cronjob";

    public static bool IsPaused(this Cluster? cluster) => (cluster?.Spec?.Annotations).Flag(Paused) == true;

    public static bool IsPacking(this Cluster? cluster) => (cluster?.Spec?.Annotations).Flag(Packing) == true;

    public static bool HasSchedule(this Annotations? of) => of.HasOwnSchedule() || of.Flag($"{Cronjob}.enable") == true;

    /// <summary>Whether the schedule is in Skep's labels, and not in those of swarm-cronjob.</summary>
    public static bool HasOwnSchedule(this Annotations? of) => (of.Label(Schedule) ?? of.Label($"{Schedule}.cron")) is not null;

    /// <returns>Null if there is no such label.</returns>
    public static string? Label(this Annotations? of, string name) => of is { Labels.Count: > 0 } && of.Labels.TryGetValue(name, out var value) ? value.Trim() : null;

    /// <returns>Null if there is no such label, or if it says neither yes nor no.</returns>
    public static bool? Flag(this Annotations? of, string name) => FlagOf(of.Label(name));

    public static bool? FlagOf(string? value) => value?.ToUpperInvariant() switch
    {
        "TRUE" or "T" or "1" or "YES" or "ON" or "AUTO" => true,
        "FALSE" or "F" or "0" or "NO" or "OFF" or "NEVER" => false,
        _ => null,
    };
}
