using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace Skep.Api.Logging;

/// <summary>The level of a program's log. It can be changed while the program runs.</summary>
public sealed class LogLevelSwitch(LogLevel level) : IConfigureOptions<LoggerFilterOptions>, IOptionsChangeTokenSource<LoggerFilterOptions>, IDisposable
{
    private CancellationTokenSource _changed = new();

    public LogLevel Level { get; private set; } = level;

    public string? Name => Options.DefaultName;

    /// <summary>All loggers follow at once.</summary>
    public void Set(LogLevel level)
    {
        if (level == Level) return;
        Level = level;
        using var changed = Interlocked.Exchange(ref _changed, new CancellationTokenSource());
        changed.Cancel();
    }

    public IChangeToken GetChangeToken() => new CancellationChangeToken(_changed.Token);

    public void Configure(LoggerFilterOptions options)
    {
        options.MinLevel = Level;
        options.Rules.Clear();
        // The frameworks log only warnings and errors, because Skep logs the normal events itself.
        AtLeast("Microsoft", LogLevel.Warning);
        // If this category may log anything, ASP.NET creates an Activity for every call, and engines make very many calls. Kestrel logs the failures.
        AtLeast("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
        AtLeast("Yarp", LogLevel.Error);
        AtLeast("Grpc", LogLevel.Warning);

        void AtLeast(string category, LogLevel least) => options.Rules.Add(new LoggerFilterRule(null, category, Level > least ? Level : least, null));
    }

    public void Dispose() => _changed.Dispose();
}
