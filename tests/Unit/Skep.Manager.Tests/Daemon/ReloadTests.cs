using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Skep.Api.Logging;
using Skep.Daemon;
using Skep.UnitTests.Log;
using Xunit;
using Options = Skep.Daemon.Options;

namespace Skep.UnitTests.Daemon;

public sealed class ReloadTests : IDisposable
{
    private readonly RecordingLogger _log = new();
    private readonly LogLevelSwitch _level = new(LogLevel.Information);

    [Fact]
    public async Task A_new_log_level_counts_at_once_and_other_changes_wait_for_a_restart()
    {
        var started = await OptionsOf("--data-dir", "/a");
        var changed = await OptionsOf("--data-dir", "/b", "-D", "--log-format", "json");
        new Reload(started, () => changed, _level, null, _log).Run();
        Assert.Equal(LogLevel.Debug, _level.Level);
        Assert.Equal(["restart skepd to apply these settings: data-dir, log-format"], _log.Warnings);
    }

    [Fact]
    public async Task Wrong_settings_change_nothing()
    {
        new Reload(await OptionsOf(), () => throw new OptionsException("unknown log level 'loud'"), _level, null, _log).Run();
        Assert.Equal(LogLevel.Information, _level.Level);
        Assert.Contains("unknown log level 'loud'", Assert.Single(_log.Warnings));
    }

    [Fact]
    public void Loggers_that_exist_follow_the_switch()
    {
        using var services = new ServiceCollection().AddLogging(logging => logging.AddProvider(new Sink()))
            .AddSingleton<IConfigureOptions<LoggerFilterOptions>>(_level).AddSingleton<IOptionsChangeTokenSource<LoggerFilterOptions>>(_level).BuildServiceProvider();
        var ours = services.GetRequiredService<ILoggerFactory>().CreateLogger("skepd");
        var theirs = services.GetRequiredService<ILoggerFactory>().CreateLogger("Microsoft.AspNetCore.Server");
        Assert.Equal((false, false), (ours.IsEnabled(LogLevel.Debug), theirs.IsEnabled(LogLevel.Information)));
        _level.Set(LogLevel.Debug);
        Assert.Equal((true, false), (ours.IsEnabled(LogLevel.Debug), theirs.IsEnabled(LogLevel.Information)));
        _level.Set(LogLevel.Error);
        Assert.Equal((false, false), (ours.IsEnabled(LogLevel.Warning), theirs.IsEnabled(LogLevel.Warning)));
    }

    public void Dispose() => _level.Dispose();

    private static async Task<Options> OptionsOf(params string[] args)
    {
        Options? seen = null;
        await new CommandLine(_ => null).RunAsync(args, (options, _) =>
        {
            seen = options;
            return Task.FromResult(0);
        }, TextWriter.Null, TextWriter.Null);
        return seen!;
    }

    /// <summary>Takes every line, so that only the switch decides.</summary>
    private sealed class Sink : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => new RecordingLogger();

        public void Dispose()
        {
        }
    }
}
