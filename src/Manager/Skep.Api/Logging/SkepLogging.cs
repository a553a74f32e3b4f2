using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace Skep.Api.Logging;

/// <summary>Creates the log of a Skep program. A background thread writes the lines to stderr.</summary>
public static class SkepLogging
{
    /// <summary>Creates the log. Disposing the factory writes the lines that still wait.</summary>
    public static ILoggerFactory CreateFactory(LogLevelSwitch level, LogFormat format, TimeProvider? time = null) => LoggerFactory.Create(builder =>
    {
        builder.Services.AddSingleton<IConfigureOptions<LoggerFilterOptions>>(level);
        builder.Services.AddSingleton<IOptionsChangeTokenSource<LoggerFilterOptions>>(level);
        builder.Services.AddSingleton<ConsoleFormatter>(new LineFormatter(format, time ?? TimeProvider.System));
        builder.AddConsole(o =>
        {
            o.FormatterName = LineFormatter.NameOf(format);
            o.LogToStandardErrorThreshold = LogLevel.Trace;
            o.MaxQueueLength = 4096;
            // A blocked terminal or pipe must not block the daemon, so lines are dropped instead.
            o.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite;
        });
    });
}
