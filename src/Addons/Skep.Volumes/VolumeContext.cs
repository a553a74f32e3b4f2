using Skep.Stacks.Engine;
using Skep.Volumes.Helpers;

namespace Skep.Volumes;

/// <summary>All that a move, backup or restore needs of its surroundings. A simulation replaces each part.</summary>
public sealed record VolumeContext
{
    /// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
    /// <param name="program">Called before the first helper or job starts.</param>
    public VolumeContext(DeployContext deploy, string? host, Func<CancellationToken, Task<VolumeProgram>> program)
        : this(deploy, new HelperServices(deploy, host, program)) => Program = program;

    internal VolumeContext(DeployContext deploy, IHelperHost helpers) => (Deploy, Helpers) = (deploy, helpers);

    public DeployContext Deploy { get; init; }

    /// <summary>How long to wait for a service to stop or start, and for another command on the same volumes.</summary>
    public TimeSpan Timeout { get; init; } = DeployOptions.DefaultTimeout;

    public DockerApi Api => Deploy.Api;

    public DateTimeOffset Now => Clock.GetUtcNow();

    internal TimeProvider Clock => Deploy.Clock;

    internal IHelperHost Helpers { get; }

    /// <summary>Null in a simulation.</summary>
    internal Func<CancellationToken, Task<VolumeProgram>>? Program { get; }

    /// <inheritdoc cref="IDeployProgress.Report"/>
    public void Report(string line) => Deploy.Progress.Report(line);

    /// <inheritdoc cref="IDeployProgress.Waiting"/>
    public void Show(string line) => Deploy.Progress.Waiting(line);
}
