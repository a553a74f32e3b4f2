using Skep.Api.Engine;
using Skep.Api.Hosting;
using Skep.Api.Logging;
using Skep.Daemon.Alerts;

namespace Skep.Daemon;

/// <summary>The settings from the command line and the configuration file, checked and with defaults filled in.</summary>
public sealed record Options
{
    public required IReadOnlyList<ListenAddress> Hosts { get; init; }

    /// <summary>The TLS files for TCP addresses; null without --tlsverify.</summary>
    public TlsFiles? Tls { get; init; }

    public required EngineAddress Engine { get; init; }

    /// <summary>Absolute path of the folder that holds all of skepd's state.</summary>
    public required string DataDir { get; init; }

    /// <summary>Where Prometheus' /metrics is served; null when it is not.</summary>
    public IPEndPoint? MetricsAddress { get; init; }

    /// <summary>Where webhooks of repositories are taken; null when they are not.</summary>
    public IPEndPoint? HookAddress { get; init; }

    /// <summary>Where alerts are sent.</summary>
    public IReadOnlyList<ReceiverSettings> Receivers { get; init; } = [];

    /// <summary>The page for people; null when it is not served.</summary>
    public DashboardSettings? Dashboard { get; init; }

    public required LogLevel LogLevel { get; init; }

    public required LogFormat LogFormat { get; init; }
}

/// <param name="CaCert">The path of the PEM file with the CA that signs client certificates.</param>
/// <param name="Cert">The path of the PEM file with the server's certificate.</param>
/// <param name="Key">The path of the PEM file with the server's private key.</param>
public sealed record TlsFiles(string CaCert, string Cert, string Key)
{
    /// <exception cref="ListenException">A file is missing or has the wrong content.</exception>
    public ServerTls Load() => ServerTls.Load(CaCert, Cert, Key);
}

/// <summary>The flags or the configuration file are wrong. The message is one line for the operator.</summary>
public sealed class OptionsException : Exception
{
    public OptionsException(string message) : base(message)
    {
    }
}
