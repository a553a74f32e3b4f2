using System.Globalization;

namespace Skep.View;

/// <summary>Says sizes and times as people do.</summary>
public static class Quantities
{
    private const double Megabyte = 1 << 20;

    public static string Size(double bytes) => (bytes / Megabyte) switch
    {
        >= 1 << 20 and var megabytes => Number(megabytes / (1 << 20), "TB"),
        >= 1 << 10 and var megabytes => Number(megabytes / (1 << 10), "GB"),
        var megabytes => Number(megabytes, "MB"),
    };

    /// <param name="nanoseconds">As the Docker API has all times.</param>
    public static string Time(long nanoseconds) => TimeSpan.FromTicks(nanoseconds / 100) switch
    {
        { TotalSeconds: < 1 } time => Number(time.TotalMilliseconds, "ms"),
        { TotalMinutes: < 2 } time => Number(time.TotalSeconds, "s"),
        { TotalHours: < 2 } time => Number(time.TotalMinutes, "min"),
        var time => Number(time.TotalHours, "h"),
    };

    private static string Number(double value, string unit) => $"{value.ToString(value < 10 ? "0.#" : "0", CultureInfo.InvariantCulture)} {unit}";
}
