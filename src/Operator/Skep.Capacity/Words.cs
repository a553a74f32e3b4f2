namespace Skep.Capacity;

/// <summary>Writes the planner's quantities as text.</summary>
internal static class Words
{
    public static string Of(FailureKind kind) => kind switch
    {
        FailureKind.Manager => "one manager",
        FailureKind.TwoManagers => "two managers",
        FailureKind.Site => "one site",
        FailureKind.SiteAndManager => "site and manager",
        FailureKind.TwoSites => "two sites",
        _ => throw new ArgumentOutOfRangeException(nameof(kind)),
    };

    /// <summary>Returns yes, no, "some of all", or a dash when there is nothing to fail.</summary>
    public static string Of(Survival survival) => survival switch
    {
        { Cases: 0 } => "-",
        { Always: true } => "yes",
        { Survived: 0 } => "no",
        _ => $"{survival.Survived} of {survival.Cases}",
    };

    /// <summary>A rate in the unit in which it is at least one.</summary>
    public static string Starts(double perSecond)
    {
        (double Seconds, string Unit)[] units = [(1, "second"), (60, "minute"), (3_600, "hour"), (86_400, "day")];
        var (seconds, unit) = units.FirstOrDefault(unit => perSecond * unit.Seconds >= 0.995, perSecond > 0 ? units[^1] : units[0]);
        return $"{Number(perSecond * seconds)} task starts {(unit == "hour" ? "an" : "a")} {unit}";
    }

    public static string Milliseconds(TimeSpan time) => Number(time.TotalMilliseconds, time.TotalMilliseconds < 10 ? "0.0#" : "0") + " ms";

    public static string P50AndP99(CommitLatency? latency) => latency is { } l ? $"{Number(l.P50.TotalMilliseconds, "0.0")}/{Number(l.P99.TotalMilliseconds, "0.0")}" : "-";

    public static string Seconds(double seconds) => Number(seconds, seconds < 1 ? "0.00" : seconds < 10 ? "0.0" : "0") + " s";

    /// <summary>Uses decimal units, as disks and links are sold.</summary>
    public static string Bytes(double bytes) => bytes switch
    {
        >= 1e9 => Number(bytes / 1e9, "0.0") + " GB",
        >= 1e6 => Number(bytes / 1e6, "0") + " MB",
        >= 1e3 => Number(bytes / 1e3, "0") + " kB",
        _ => Number(bytes, "0") + " B",
    };

    public static string Cores(double cores) => Number(cores, cores < 10 ? "0.00" : "0.0");

    public static string Number(double value, string format = "#,##0.##") => value.ToString(format, CultureInfo.InvariantCulture);
}
