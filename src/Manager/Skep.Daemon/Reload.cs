using Skep.Api.Hosting;
using Skep.Api.Logging;
using Skep.Daemon.Alerts;
using Skep.Errands.Faults;

namespace Skep.Daemon;

/// <summary>Reads the settings again while skepd runs (SIGHUP). The log level and the TLS files of the API can change; other settings wait for a restart.</summary>
/// <param name="started">The settings with which skepd was started.</param>
/// <param name="read">Reads them again. It throws an <see cref="OptionsException"/> if they are wrong.</param>
/// <param name="tls">The TLS settings that the API uses; null when it uses none.</param>
internal sealed class Reload(Options started, Func<Options> read, LogLevelSwitch level, ServerTls? tls, ILogger log)
{
    public void Run()
    {
        try
        {
            var now = read();
            if (now.Tls is { } files)
                tls?.Reload(files.CaCert, files.Cert, files.Key);
            level.Set(now.LogLevel);
            log.SettingsReadAgain(LogLevels.NameOf(now.LogLevel));
            if (NeedRestart(now) is { Count: > 0 } names)
                log.SettingsNeedRestart(string.Join(", ", names));
        }
        catch (Exception e) when (e is OptionsException or ListenException)
        {
            log.SettingsNotTaken(e.Message);
        }
    }

    private bool HasChanged(Options now, Func<ReceiverSettings, bool> which) => !now.Receivers.Where(which)
        .SequenceEqual(started.Receivers.Where(which), EqualityComparer<ReceiverSettings>.Create((one, other) => one!.IsSameAs(other!)));

    private List<string> NeedRestart(Options now) =>
    [
        .. new (string Name, bool HasChanged)[]
        {
            ("hosts", !now.Hosts.SequenceEqual(started.Hosts)),
            ("tlsverify", now.Tls is null != started.Tls is null),
            ("engine", now.Engine != started.Engine),
            ("data-dir", now.DataDir != started.DataDir),
            ("hook-addr", !Equals(now.HookAddress, started.HookAddress)),
            ("metrics-addr", !Equals(now.MetricsAddress, started.MetricsAddress)),
            ("dashboard", now.Dashboard != started.Dashboard),
            ("webhook", HasChanged(now, receiver => receiver.Subscription.Name == Subscription.Webhook)),
            ("receivers", HasChanged(now, receiver => receiver.Subscription.Name != Subscription.Webhook)),
            ("log-format", now.LogFormat != started.LogFormat),
        }.Where(setting => setting.HasChanged).Select(setting => setting.Name),
    ];
}
