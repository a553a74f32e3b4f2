namespace Skep.Client;

/// <summary>How long a <see cref="DockerApi"/> repeats requests while a manager is down, or the managers elect a leader.</summary>
/// <param name="Report">Gets a line every few seconds of an outage.</param>
public sealed record RetryPolicy(TimeProvider Clock, TimeSpan Timeout, Action<string> Report)
{
    /// <summary>Longer than an election of stock managers, and than one request to a host that has lost power.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(60);

    public static RetryPolicy Default { get; } =
        new(TimeProvider.System, DefaultTimeout, line => Console.Error.WriteLine($"skep: {line}"));

    /// <summary>Tries one other manager, but never waits. It is for programs that diagnose an outage, or poll anyway.</summary>
    public static RetryPolicy NoWait { get; } = Default with { Timeout = TimeSpan.Zero };

    /// <summary>Whether a failure says nothing about the request, so that the same request may succeed later.</summary>
    public static bool IsOutage(Exception failure) => failure
        is DockerConnectionException or SshException or DockerException { Error: DockerError.NotManager or DockerError.Interrupted };

    /// <summary>Whether a request that has failed in an outage has certainly changed nothing.</summary>
    internal static bool IsUnsent(Exception failure) =>
        failure is DockerConnectionException { IsUnsent: true } or DockerException { Error: DockerError.NotManager };
}
