using System.Text;
using Skep.Client;
using Skep.Client.Objects;
using Skep.Dashboard;

namespace Skep.Operations.Containers;

/// <summary>Opens shells in containers for the page of skep dashboard, as skep exec does for terminals.</summary>
/// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
public sealed class ContainerShells(DockerApi api, string? host) : IShells
{
    public async Task<IShell> OpenAsync(string task, int columns, int rows, CancellationToken cancellation)
    {
        var ssh = new Ssh(identity: null, acceptsNewHosts: false);
        try
        {
            var container = await TaskContainer.FindAsync(ssh, api, await TaskChoice.FindAsync(api, task, cancellation), host, given: null, cancellation);
            return await container.OpenShellAsync(columns, rows, cancellation);
        }
        catch
        {
            ssh.Dispose();
            throw;
        }
    }
}

/// <summary>A shell with a terminal, over the API of the container's engine.</summary>
public sealed class ContainerShell : IShell
{
    /// <summary>Bash where the image has it.</summary>
    private const string Command = "exec $(command -v bash || echo sh)";

    /// <summary>Interrupts a program, and ends the shell. Engines let it run on when their client goes.</summary>
    private static readonly byte[] Farewell = [3, 3, 4];

    private const int LongestHead = 16 << 10;
    private static readonly TimeSpan FarewellLimit = TimeSpan.FromSeconds(2);

    private readonly TaskContainer _container;
    private readonly DockerApi _engine;
    private readonly ExecClient _exec;

    private ContainerShell(TaskContainer container, DockerApi engine, ExecClient exec, Stream terminal) =>
        (_container, _engine, _exec, Terminal) = (container, engine, exec, terminal);

    public Stream Terminal { get; }

    public static async Task<ContainerShell> OpenAsync(TaskContainer container, DockerApi engine, int columns, int rows, CancellationToken cancellation)
    {
        var request = new Types.ExecConfig { AttachStdin = true, AttachStdout = true, AttachStderr = true, Tty = true, Env = ["TERM=xterm"], Cmd = ["sh", "-c", Command] };
        var exec = await engine.Containers.CreateExecAsync(container.Id, request, cancellation);
        var terminal = await StartAsync(await container.OpenEngineAsync(cancellation), exec.Id, cancellation);
        var shell = new ContainerShell(container, engine, exec, terminal);
        await shell.ResizeAsync(columns, rows, cancellation);
        return shell;
    }

    public Task ResizeAsync(int columns, int rows, CancellationToken cancellation) => _exec.ResizeAsync(columns, rows, cancellation);

    public async ValueTask DisposeAsync()
    {
        try
        {
            using var limit = new CancellationTokenSource(FarewellLimit);
            await Terminal.WriteAsync(Farewell, limit.Token);
            await Terminal.FlushAsync(limit.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // It has ended already.
        }
        await Terminal.DisposeAsync();
        _engine.Dispose();
        _container.Dispose();
    }

    /// <summary>Starts the shell. From then on the connection is its terminal.</summary>
    private static async Task<Stream> StartAsync(Stream engine, string id, CancellationToken cancellation)
    {
        const string Body = """{"Detach":false,"Tty":true}""";
        await engine.WriteAsync(Encoding.ASCII.GetBytes($"POST /exec/{id}/start HTTP/1.1\r\nHost: docker\r\nContent-Type: application/json\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: {Body.Length}\r\n\r\n{Body}"), cancellation);
        await engine.FlushAsync(cancellation);
        var head = new StringBuilder();
        var letter = new byte[1];
        // What follows the head is the shell's already, so nothing may be read ahead.
        while (head.Length < LongestHead && !head.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal) && await engine.ReadAsync(letter, cancellation) > 0)
            head.Append((char)letter[0]);
        if (head.ToString().Split(' ') is [_, "101" or "200", ..])
            return engine;
        await engine.DisposeAsync();
        throw new CommandException($"Docker on the task's node cannot start a shell ({head.ToString().Split('\r')[0]}). "
            + "The container may have stopped or be paused. Open a shell in a running task");
    }
}
