namespace Skep.Client;

/// <summary>What operations need of other hosts. <see cref="Ssh"/> is the real one, and simulations have their own.</summary>
public interface ISsh : IDisposable
{
    /// <summary>How a command waits for the cluster's managers when it reaches them this way.</summary>
    RetryPolicy Retry { get; }

    /// <summary>Runs a script as root, and returns its output.</summary>
    /// <param name="arguments">The script's $1, $2 and so on.</param>
    /// <param name="input">The script's standard input; null for none.</param>
    /// <exception cref="SshException">The host cannot be reached, or the script has failed.</exception>
    Task<string> RunAsync(
        SshTarget target, string script, IReadOnlyList<string>? arguments = null, Stream? input = null,
        CancellationToken cancellation = default);

    /// <summary>The Docker API behind a unix socket of a host.</summary>
    DockerApi Connect(SshTarget target, string socket);

    /// <summary>The same API at a local address, so that the docker command can share this connection.</summary>
    ISshTunnel Forward(SshTarget target, string socket);

    /// <summary>Forgets the host keys of destroyed machines, because providers reuse their addresses.</summary>
    Task ForgetAsync(IEnumerable<SshTarget> machines, CancellationToken cancellation);
}

public interface ISshTunnel : IAsyncDisposable
{
    /// <summary>For -H.</summary>
    string Address { get; }
}

/// <param name="Identity">The file with the private key; null for ssh's own choice.</param>
/// <param name="AcceptsNewHosts">Whether unknown host keys are trusted at the first connection.</param>
public sealed record SshSettings(string? Identity = null, bool AcceptsNewHosts = false)
{
    /// <summary>For machines that a provider has created. The user's own key wins.</summary>
    public SshSettings ForMachines(string? identity) => new(Identity ?? identity, AcceptsNewHosts: true);

    public Ssh Open() => new(Identity, AcceptsNewHosts);
}
