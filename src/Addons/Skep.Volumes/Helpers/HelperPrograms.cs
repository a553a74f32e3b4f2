using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Skep.Volumes.Copying;
using Skep.Volumes.Files;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Helpers;

/// <summary>The programs beside the data. They end with their connection to the operator's skep, so nothing is left running when that is cut off.</summary>
public static class HelperPrograms
{
    public const int Port = 9327;

    /// <summary>What a program sees that stays in the folder with the volumes.</summary>
    internal const string Root = "/";

    private const byte Source = (byte)'s';
    private const byte Operator = (byte)'l';
    private const int BufferSize = 64 << 10;

    /// <summary>The other node may have to get this program first.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    /// <summary>The operator's skep comes as soon as this program runs.</summary>
    private static readonly TimeSpan OperatorPatience = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan HandshakeLimit = TimeSpan.FromSeconds(20);

    /// <summary>Runs beside the data.</summary>
    /// <param name="root">The folder with the volumes.</param>
    /// <param name="target">The name of the other program.</param>
    public static async Task SendAsync(HelperKey key, string root, string target, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(key);
        await using var connection = await key.ConnectAsync(await ReachAsync(target, cancellation), cancellation);
        await connection.WriteAsync(new[] { Source }, cancellation);
        // Links in the volumes lead nowhere else from now on.
        Disk.StayIn(root);
        await Task.Factory.StartNew(() => new CopySource(FoldersIn(Root), Reader(connection), Writer(connection)).Run(), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>Runs where the copy comes to be.</summary>
    /// <param name="root">The folder with the volumes.</param>
    public static async Task ReceiveAsync(HelperKey key, string root, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(key);
        using var listener = new TcpListener(IPAddress.Any, Port);
        listener.Start();
        await using var leader = await AcceptAsync(key, listener, Operator, OperatorPatience, cancellation);
        using var words = new StreamReader(leader, leaveOpen: true);
        var first = words.ReadLineAsync(cancellation).AsTask();
        var accepting = AcceptAsync(key, listener, Source, Patience, cancellation);
        // It may be cut off before the other side is there.
        if (await Task.WhenAny(first, accepting) == first && await first is null)
            return;
        await using var source = await accepting;
        Disk.StayIn(root);
        await new LedCopy(new CopyTarget(FoldersIn(Root), Reader(source), Writer(source)), leader).RunAsync(words, first, cancellation);
    }

    /// <summary>Runs beside volumes that are saved or restored.</summary>
    /// <param name="root">The folder with the volumes.</param>
    /// <param name="copies">A folder for copies of them.</param>
    public static async Task KeepAsync(HelperKey key, string root, string copies, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(key);
        using var listener = new TcpListener(IPAddress.Any, Port);
        listener.Start();
        await using var leader = await AcceptAsync(key, listener, Operator, OperatorPatience, cancellation);
        using var words = new StreamReader(leader, leaveOpen: true);
        var program = new LedRestic(root, copies, leader);
        try
        {
            await program.RunAsync(words, words.ReadLineAsync(cancellation).AsTask(), cancellation);
        }
        finally
        {
            program.DoLater();
        }
    }

    /// <summary>Opens the operator's side.</summary>
    /// <param name="connection">Leads to the program that gets the copy.</param>
    public static async Task<Leader> LeadAsync(HelperKey key, Stream connection, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(key);
        var secure = await key.ConnectAsync(connection, cancellation);
        await secure.WriteAsync(new[] { Operator }, cancellation);
        return new Leader(secure);
    }

    /// <summary>Opens the side with the data, outside a helper.</summary>
    internal static async Task<Stream> UploadAsync(HelperKey key, Stream connection, CancellationToken cancellation)
    {
        var secure = await key.ConnectAsync(connection, cancellation);
        await secure.WriteAsync(new[] { Source }, cancellation);
        return secure;
    }

    /// <summary>Connects to a program that has just started, for as long as it waits for the operator's skep.</summary>
    public static async Task<Stream> ReachAsync(string name, CancellationToken cancellation)
    {
        for (var began = TimeProvider.System.GetTimestamp(); ; await Task.Delay(Pause, cancellation))
        {
            var client = Watched(new TcpClient());
            try
            {
                await client.ConnectAsync(name, Port, cancellation);
                return client.GetStream();
            }
            catch (SocketException e)
            {
                // It has no address yet, or does not listen.
                client.Dispose();
                if (TimeProvider.System.GetElapsedTime(began) > OperatorPatience)
                    throw new CommandException($"{name} has ended, or is not reached over the cluster's network ({e.Message}). See: skep doctor");
            }
        }
    }

    /// <summary>Waits for one who has the key and this part. Strangers are sent away.</summary>
    private static async Task<SslStream> AcceptAsync(HelperKey key, TcpListener listener, byte part, TimeSpan patience, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(patience);
        while (true)
        {
            var client = Watched(await listener.AcceptTcpClientAsync(limit.Token));
            using var greeting = CancellationTokenSource.CreateLinkedTokenSource(limit.Token);
            greeting.CancelAfter(HandshakeLimit);
            try
            {
                var connection = await key.AcceptAsync(client.GetStream(), greeting.Token);
                var said = new byte[1];
                await connection.ReadExactlyAsync(said, greeting.Token);
                if (said[0] == part)
                    return connection;
            }
            catch (Exception e) when (e is AuthenticationException or IOException or OperationCanceledException && !limit.IsCancellationRequested)
            {
                // The next one may be the right one.
            }
            client.Dispose();
        }
    }

    /// <summary>A node that is lost says nothing. The kernel asks for it, and ends the connection within half a minute.</summary>
    private static TcpClient Watched(TcpClient client)
    {
        client.NoDelay = true;
        client.Client.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        client.Client.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 10);
        client.Client.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
        client.Client.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        return client;
    }

    internal static Dictionary<string, string> FoldersIn(string root, string? under = null) =>
        Disk.Names(root).ToDictionary(name => name, name => Directory.CreateDirectory($"{under ?? root}/{name}").FullName);

    private static BinaryReader Reader(Stream connection) => new(new BufferedStream(connection, BufferSize));

    private static BinaryWriter Writer(Stream connection) => new(new BufferedStream(connection, BufferSize));
}
