namespace Skep.History;

/// <summary>All log lines of this project.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(LogLevel.Warning, "the history cannot be written: {Reason}; the cluster works on, and skep history will not know what happens now")] public static partial void HistoryNotWritten(this ILogger logger, string reason);
}
