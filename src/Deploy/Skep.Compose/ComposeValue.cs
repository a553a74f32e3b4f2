using Skep.Docker;

namespace Skep.Compose;

/// <summary>Reads durations and sizes as docker compose prints them.</summary>
internal static class ComposeValue
{
    /// <summary>Nanoseconds of 1m30s; null for null.</summary>
    /// <exception cref="FormatException">It is no duration.</exception>
    public static long? Duration(string? text)
    {
        if (string.IsNullOrEmpty(text))
            return null;
        return GoDuration.TryParse(text, out var nanoseconds) ? nanoseconds : throw new FormatException($"'{text}' is no duration such as 1m30s");
    }

    /// <summary>Bytes of 16m or 268435456; null for null.</summary>
    /// <exception cref="FormatException">It is no size.</exception>
    public static long? Size(string? text)
    {
        if (string.IsNullOrEmpty(text))
            return null;
        return DockerSize.TryParse(text, out var bytes) ? bytes : throw new FormatException($"'{text}' is no size such as 16m");
    }

    public static long Cpus(double? count) => (long)((count ?? 0) * 1e9);
}
