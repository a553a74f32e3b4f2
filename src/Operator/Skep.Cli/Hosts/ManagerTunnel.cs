using System.Net.Sockets;
using Skep.Client;

namespace Skep.Cli.Hosts;

/// <summary>A manager's API at a local socket, so that docker and other runs of skep share this run's ssh options and connection.</summary>
internal sealed class ManagerTunnel : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = SocketFolder.Create();
    private readonly CancellationTokenSource _end = new();
    private readonly Relay _relay;
    private readonly Task _running;

    public ManagerTunnel(Ssh ssh, SshTarget manager, string socket)
    {
        // Whoever uses the connection reports its failure.
        _relay = new(_ => ValueTask.FromResult(ssh.OpenSocket(manager, socket)), _ => { });
        _relay.Listen(new UnixDomainSocketEndPoint($"{_folder.FullName}/api"));
        _running = _relay.RunAsync(_end.Token);
    }

    /// <summary>For -H.</summary>
    public string Address => $"unix://{_folder.FullName}/api";

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _relay.Dispose();
        _end.Dispose();
        _folder.Delete(recursive: true);
    }
}
