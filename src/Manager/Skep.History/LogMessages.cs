namespace Skep.History;

/// <summary>All log lines of this project.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(LogLevel.Warning,
        "cannot write the history: {Reason}; the cluster keeps working, but skep history will have a gap")]
    public static partial void HistoryNotWritten(this ILogger logger, string reason);
}
