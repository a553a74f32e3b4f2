using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Text;

namespace Skep.Lab.Cloud;

/// <summary>Takes what the folder's ssh program hands over, and lets the hosts answer it. Nothing is encrypted, and nobody else on this machine can open its socket.</summary>
internal sealed class SshRelay : IDisposable
{
    private const int MostBytes = 1 << 20;
    private const int SshFailed = 255;

    private readonly SimulatedHosts _hosts;
    private readonly Func<string, string, Task<string>> _order;
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    /// <param name="folder">Gets the ssh program, which belongs first in PATH.</param>
    /// <param name="order">Does what another <c>skep lab cloud</c> asks for, and returns what it should say.</param>
    public SshRelay(SimulatedHosts hosts, string folder, string socket, Func<string, string, Task<string>> order)
    {
        (_hosts, _order) = (hosts, order);
        _listener.Bind(new UnixDomainSocketEndPoint(socket));
        _listener.Listen(1024);
        Directory.CreateDirectory(folder);
        using var program = new StreamReader(typeof(SshRelay).Assembly.GetManifestResourceStream("ssh.pl")!);
        var path = Path.Combine(folder, "ssh");
        File.WriteAllText(path, program.ReadToEnd().Replace("@LAB@", socket, StringComparison.Ordinal).Replace("@FOLDER@", folder, StringComparison.Ordinal).Replace("@NETWORK@", hosts.Network, StringComparison.Ordinal));
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptAsync(cancellation));
    }

    public void Dispose() => _listener.Dispose();

    /// <summary>Gives an order to a running lab, and returns its answer.</summary>
    /// <exception cref="CommandException">There is none, or it refuses.</exception>
    public static async Task<string> OrderAsync(string socket, string verb, string argument, CancellationToken cancellation)
    {
        try
        {
            await using var lab = await SocketStream.OpenAsync(new UnixDomainSocketEndPoint(socket), cancellation);
            var order = Encoding.UTF8.GetBytes($"{verb}\0\0{argument}");
            var length = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32BigEndian(length, order.Length);
            await lab.WriteAsync((byte[])[.. length, .. order], cancellation);
            using var answer = new MemoryStream();
            await lab.CopyToAsync(answer, cancellation);
            var text = Encoding.UTF8.GetString(answer.ToArray().AsSpan(SshCall.HeadBytes));
            return answer.ToArray()[0] == 0 ? text : throw new CommandException(text);
        }
        catch (Exception e) when (e is SocketException or IOException or ArgumentOutOfRangeException)
        {
            throw new CommandException("no simulated cloud is running. To start one: skep lab cloud");
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        await using var connection = new NetworkStream(socket, ownsSocket: true);
        var input = PipeReader.Create(connection);
        var call = new SshCall(input, connection);
        try
        {
            if (await ReadAsync(input) is not [var verb, var address, var text])
                return;
            if (verb is "run" or "connect")
                await AnswerAsync(verb, address, text, call);
            else
                await call.EndAsync(await _order(verb, text));
        }
        catch (CommandException e)
        {
            await call.EndAsync(e.Message, exitCode: 1);
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The caller has gone, or the host has lost its power.
        }
    }

    private async Task AnswerAsync(string verb, string address, string text, SshCall call)
    {
        if (_hosts.Find(address) is not { IsOn: true } host)
        {
            await call.FailAsync($"ssh: connect to host {address} port 22: Connection timed out", SshFailed);
            return;
        }
        await using var _ = host.Power.Register(call.Cut);
        var shell = new SimulatedHostShell(host, _hosts, call);
        if (verb == "run")
            await shell.RunAsync(text);
        else
            await shell.ConnectAsync(text);
    }

    /// <summary>The verb, the host's address, and the command line.</summary>
    private static async Task<string[]?> ReadAsync(PipeReader input)
    {
        var head = await input.ReadAtLeastAsync(sizeof(int));
        if (head.Buffer.Length < sizeof(int))
            return null;
        var length = BinaryPrimitives.ReadInt32BigEndian(System.Buffers.BuffersExtensions.ToArray(head.Buffer.Slice(0, sizeof(int))));
        input.AdvanceTo(head.Buffer.GetPosition(sizeof(int)));
        if (length is < 0 or > MostBytes)
            return null;
        var body = await input.ReadAtLeastAsync(length);
        if (body.Buffer.Length < length)
            return null;
        var fields = Encoding.UTF8.GetString(body.Buffer.Slice(0, length)).Split('\0', 3);
        input.AdvanceTo(body.Buffer.GetPosition(length));
        return fields;
    }
}

/// <summary>One run of ssh: its standard input, and the way for the answer.</summary>
internal sealed class SshCall(PipeReader input, NetworkStream connection)
{
    /// <summary>The exit code and the length of the errors.</summary>
    public const int HeadBytes = 1 + sizeof(int);

    public PipeReader Input { get; } = input;

    /// <summary>Begins an answer. What is written to the result is the standard output.</summary>
    public async Task<Stream> BeginAsync(int exitCode = 0, string errors = "")
    {
        var text = Encoding.UTF8.GetBytes(errors);
        var head = new byte[HeadBytes + text.Length];
        head[0] = (byte)exitCode;
        BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(1), text.Length);
        text.CopyTo(head, HeadBytes);
        await connection.WriteAsync(head);
        return connection;
    }

    public async Task EndAsync(string output, int exitCode = 0) => await (await BeginAsync(exitCode)).WriteAsync(Encoding.UTF8.GetBytes(output));

    public Task FailAsync(string errors, int exitCode = 1) => BeginAsync(exitCode, errors + "\n");

    /// <summary>The host is gone in the middle of it.</summary>
    public void Cut() => connection.Close();
}
