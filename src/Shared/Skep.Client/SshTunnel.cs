using System.Net.Sockets;

namespace Skep.Client;

/// <summary>A unix socket of another host, at a local one.</summary>
internal sealed class SshTunnel : ISshTunnel
{
    private readonly DirectoryInfo _folder = SocketFolder.Create();
    private readonly CancellationTokenSource _end = new();
    private readonly Relay _relay;
    private readonly Task _running;

    public SshTunnel(Ssh ssh, SshTarget host, string socket)
    {
        // Whoever uses the connection reports its failure.
        _relay = new(_ => ValueTask.FromResult(ssh.OpenSocket(host, socket)), _ => { });
        _relay.Listen(new UnixDomainSocketEndPoint($"{_folder.FullName}/api"));
        _running = _relay.RunAsync(_end.Token);
    }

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
