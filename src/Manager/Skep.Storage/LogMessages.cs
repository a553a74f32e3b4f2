using Microsoft.Extensions.Logging;

namespace Skep.Storage;

/// <summary>All log lines of this project.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(LogLevel.Information, "read the cluster's state up to log entry {Index}")] public static partial void StateRead(this ILogger logger, ulong index);
}
