using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;

namespace Skep.EndToEnd.Lab;

/// <param name="Number">From 1.</param>
/// <param name="Line">Its method and path.</param>
public sealed record RelayedWrite(string Manager, int Number, string Line, bool IsAnswered);

/// <summary>
/// A port on loopback for each manager, which leads to its TLS port with one user's certificate. So a test sees a
/// command's requests, and can hold one of them, or its answer, while it strikes the manager.
/// </summary>
public sealed partial class ManagerRelays : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly Dictionary<string, int> _ports = [];
    private readonly List<(string Manager, string Line)> _requests = [];
    private readonly List<Task> _work = [];
    private readonly X509Certificate2 _certificate, _authority;
    private int _writes;

    /// <param name="pemFolder">As skep access grant --pem writes it.</param>
    public ManagerRelays(Machines machines, IEnumerable<string> managers, string pemFolder)
    {
        _certificate = X509Certificate2.CreateFromPemFile($"{pemFolder}/cert.pem", $"{pemFolder}/key.pem");
        _authority = X509Certificate2.CreateFromPem(File.ReadAllText($"{pemFolder}/ca.pem"));
        foreach (var manager in managers)
        {
            var listener = new TcpListener(IPAddress.Loopback, _ports[manager] = TestPort.Take());
            listener.Start();
            Track(AcceptAsync(listener, manager, machines.Address(manager)));
        }
    }

    /// <summary>Gets each write before it is sent, and before its answer is. Null lets it pass.</summary>
    /// <remarks>Otherwise the request or answer is held until the task has ended, and is never delivered.</remarks>
    public Func<RelayedWrite, Task?>? OnWrite { get; init; }

    /// <summary>The first line of each request so far, without the API version.</summary>
    public IReadOnlyList<(string Manager, string Line)> Requests
    {
        get
        {
            lock (_requests)
                return [.. _requests];
        }
    }

    public IReadOnlyList<string> Writes => [.. Requests.Select(request => request.Line).Where(IsWrite)];

    public string AddressOf(string manager) => $"tcp://127.0.0.1:{_ports[manager]}";

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        Task[] work;
        lock (_work)
            work = [.. _work];
        await Task.WhenAll(work);
        _certificate.Dispose();
        _authority.Dispose();
    }

    private static bool IsWrite(string line) => line.Split(' ')[0] is "POST" or "PUT" or "DELETE";

    /// <summary>Shutting down a TLS connection that has broken throws a <see cref="CryptographicException"/>.</summary>
    private static bool IsClosed(Exception e) => e is IOException or SocketException or OperationCanceledException
        or ObjectDisposedException or AuthenticationException or CryptographicException;

    [GeneratedRegex(@"^(GET|HEAD|POST|PUT|DELETE) (?:/v1\.[0-9]+)?(/\S*) HTTP/1\.1\r\n")]
    private static partial Regex RequestLine();

    private void Track(Task work)
    {
        lock (_work)
            _work.Add(work);
    }

    private async Task AcceptAsync(TcpListener listener, string manager, string address)
    {
        using (listener)
        {
            try
            {
                while (true)
                    Track(RelayAsync(await listener.AcceptTcpClientAsync(_end.Token), manager, address));
            }
            catch (OperationCanceledException)
            {
                // The test is over.
            }
        }
    }

    private async Task RelayAsync(TcpClient client, string manager, string address)
    {
        using var command = client;
        using var server = new TcpClient { NoDelay = true };
        command.NoDelay = true;
        try
        {
            await server.ConnectAsync(address, 2376, _end.Token);
            await using var secure = new SslStream(server.GetStream());
            await secure.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = address,
                ClientCertificates = [_certificate],
                CertificateChainPolicy = TestAuthority.Trusting(_authority),
            }, _end.Token);
            await ExchangeAsync(command.GetStream(), secure, manager);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.HostUnreachable or SocketError.TimedOut)
        {
            // Only a neighbour learns that a host has no network. A command that is further away hears nothing.
            await Task.WhenAny(Task.Delay(Timeout.Infinite, _end.Token));
        }
        catch (Exception e) when (IsClosed(e))
        {
            // The other side is closed too.
        }
    }

    private async Task ExchangeAsync(NetworkStream command, SslStream server, string manager)
    {
        var (unanswered, isStruck) = (0, false);
        // The answers go on after the requests have ended, as with an attached container.
        Track(CopyAsync(command, server, async bytes =>
        {
            if (RequestLine().Match(Encoding.Latin1.GetString(bytes.Span[..Math.Min(bytes.Length, 4096)])) is not { Success: true } request)
                return;
            var line = $"{request.Groups[1]} {request.Groups[2]}";
            lock (_requests)
            {
                _requests.Add((manager, line));
                unanswered = IsWrite(line) ? ++_writes : 0;
            }
            await HoldAsync(unanswered, isAnswered: false);
        }, server.ShutdownAsync));
        await CopyAsync(server, command, _ => HoldAsync(Interlocked.Exchange(ref unanswered, 0), isAnswered: true),
            () => Task.CompletedTask);

        async Task HoldAsync(int write, bool isAnswered)
        {
            if (write == 0 || OnWrite?.Invoke(new(manager, write, Writes[write - 1], isAnswered)) is not { } strike)
                return;
            isStruck = true;
            await Task.WhenAny(strike);
        }

        async Task CopyAsync(Stream from, Stream to, Func<ReadOnlyMemory<byte>, Task> look, Func<Task> end)
        {
            var buffer = new byte[64 << 10];
            try
            {
                for (int count; (count = await from.ReadAsync(buffer, _end.Token)) > 0;)
                {
                    await look(buffer.AsMemory(0, count));
                    if (!isStruck)
                        await to.WriteAsync(buffer.AsMemory(0, count), _end.Token);
                }
                await end();
            }
            catch (Exception e) when (IsClosed(e))
            {
                // One of the two has gone.
            }
        }
    }
}
