namespace Skep.Api.Logging;

/// <summary>The format of the log's lines.</summary>
public enum LogFormat
{
    /// <summary>"2026-11-24T06:03:02.123Z INF ApiHost message key=value".</summary>
    Text,

    /// <summary>One JSON object per line.</summary>
    Json,
}

/// <summary>The log levels, with dockerd's names.</summary>
public static class LogLevels
{
    public static readonly IReadOnlyList<string> Names = ["debug", "info", "warn", "error", "fatal"];

    /// <summary>Returns the level with this name; null when there is none.</summary>
    public static LogLevel? Find(string name) => name switch
    {
        "debug" => LogLevel.Debug,
        "info" => LogLevel.Information,
        "warn" => LogLevel.Warning,
        "error" => LogLevel.Error,
        "fatal" => LogLevel.Critical,
        _ => null,
    };

    /// <summary>The name of a level, as <see cref="Find"/> takes it.</summary>
    public static string NameOf(LogLevel level) => Names.First(name => Find(name) == level);
}
