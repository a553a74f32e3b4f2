using System.ComponentModel;
using System.Diagnostics;

namespace Skep.Client;

/// <summary>
/// A temporary firewall rule that takes a promoted engine to the right manager. Until dockerd restarts, it looks for the
/// Raft group only at the address that was given to "docker swarm join" (SwarmKit's node.go, runManager). After a return
/// to stock, that is its own port or a demoted manager's, and an engine that fails there stays in the state "error".
/// </summary>
/// <remarks>A shell holds the rule until its input ends, so a crash or a lost ssh connection leaves none behind.</remarks>
public sealed class JoinRedirect : IAsyncDisposable
{
    private static readonly string Script = EmbeddedText.Read(typeof(JoinRedirect), "join-redirect.sh");

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private ProcessStream? _shell;

    private JoinRedirect(ProcessStream shell, string awaitedPeer) => (_shell, AwaitedPeer) = (shell, awaitedPeer);

    /// <summary>The IP address of the peer for which the engine waits until this is disposed; empty if there is none.</summary>
    public string AwaitedPeer { get; }

    /// <summary>Redirects the engine of this host.</summary>
    /// <param name="manager">The IP:PORT at which it must join.</param>
    /// <exception cref="CommandException">The rule cannot be added.</exception>
    public static Task<JoinRedirect> StartAsync(string manager, string swarmDirectory)
    {
        var start = new ProcessStartInfo("sh", ["-c", Script, "sh", manager, swarmDirectory, ""]);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        try
        {
            return StartAsync(new ProcessStream(ChildProcess.Start(start), failure => new CommandException(failure.Errors.Trim())));
        }
        catch (Win32Exception e)
        {
            throw new CommandException(e.Message);
        }
    }

    /// <summary>Redirects the engine of another host.</summary>
    /// <param name="manager">The IP:PORT at which it must join.</param>
    /// <param name="peers">The IP addresses of the other hosts that are about to be promoted.</param>
    /// <exception cref="CommandException">The rule cannot be added.</exception>
    public static Task<JoinRedirect> StartAsync(Ssh ssh, SshTarget host, string manager, IEnumerable<string> peers)
    {
        ArgumentNullException.ThrowIfNull(ssh);
        return StartAsync(ssh.OpenScript(host, Script, [manager, "", string.Join(' ', peers)]));
    }

    /// <summary>Removes the rule. Connections that it has redirected stay.</summary>
    public async ValueTask DisposeAsync()
    {
        await using var shell = Interlocked.Exchange(ref _shell, null);
        if (shell is null)
            return;
        shell.EndWrites();
        using var timeout = new CancellationTokenSource(Timeout);
        await shell.CopyToAsync(Stream.Null, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task<JoinRedirect> StartAsync(ProcessStream shell)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        using var lines = new StreamReader(shell, leaveOpen: true);
        try
        {
            return new(shell, await lines.ReadLineAsync(timeout.Token) ?? "");
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            await shell.DisposeAsync();
            throw e.InnerException as CommandException ?? new CommandException("iptables did not finish");
        }
    }
}
