using Google.Protobuf.WellKnownTypes;

namespace Skep.Leader.Orchestration;

/// <summary>The defaults for a service's spec (SwarmKit's api/defaults).</summary>
internal static class ServiceDefaults
{
    /// <summary>The number of tasks kept per slot, including the running one, if the cluster's spec does not say.</summary>
    public const long TaskHistory = 5;

    private const long SecondsPerCentury = 3_155_760_000;

    public static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(5);

    public static readonly TimeSpan UpdateMonitor = TimeSpan.FromSeconds(5);

    /// <summary>The default for updates and rollbacks: one task at a time, stop-first, pause at the first failure.</summary>
    public static readonly Wire.UpdateConfig Update = new() { Parallelism = 1, FailureAction = Wire.UpdateConfig.Types.FailureAction.Pause };

    public static Wire.RestartPolicy.Types.RestartCondition RestartConditionOf(Wire.TaskSpec spec) =>
        spec.Restart?.Condition ?? Wire.RestartPolicy.Types.RestartCondition.Any;

    public static TimeSpan RestartDelayOf(Wire.TaskSpec spec) => Positive(spec.Restart?.Delay) ?? RestartDelay;

    public static TimeSpan MonitorOf(Wire.UpdateConfig config) => Positive(config.Monitor) ?? UpdateMonitor;

    /// <summary>
    /// A duration from a spec; null if it is not set. Validation refuses invalid durations, but a rule must not fail if the state has one: it counts as 0, or as a century.
    /// </summary>
    public static TimeSpan? Positive(Duration? duration)
    {
        if (duration is null)
            return null;
        var seconds = Math.Clamp(duration.Seconds, 0, SecondsPerCentury);
        return TimeSpan.FromSeconds(seconds) + TimeSpan.FromTicks(Math.Clamp(duration.Nanos, 0, 999_999_999) / 100);
    }
}
