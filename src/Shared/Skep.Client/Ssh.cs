using System.ComponentModel;
using System.Diagnostics;
using System.Net;

namespace Skep.Client;

/// <summary>
/// Runs commands on other hosts with this machine's ssh command. So whatever `ssh HOST` needs here (configuration, agent, jump hosts, known hosts) works for skep too,
/// and for docker's ssh:// contexts. Connections are kept open between commands.
/// </summary>
/// <param name="identity">The file with the private key; null for a remembered one, or else ssh's own choice.</param>
/// <param name="acceptsNewHosts">Whether hosts that ssh does not know yet are trusted at the first connection.</param>
public sealed class Ssh(string? identity = null, bool acceptsNewHosts = false) : ISsh
{
    /// <summary>Two threads for each of the hosts that are worked on at the same time, and some for the work itself.</summary>
    private const int Threads = 256;

    /// <summary>sshd drops connections at random while ten others are logging in (MaxStartups), as on a jump host.</summary>
    private const int MaxLoginAttempts = 10;

    private static readonly TimeSpan EndLimit = TimeSpan.FromSeconds(5);

    // This folder has the sockets of shared connections.
    private readonly DirectoryInfo _connections = SocketFolder.Create();
    private readonly SshKeys _keys = SshKeys.OfUser();

    static Ssh()
    {
        // The runtime reads the output of a process with a thread that waits. By itself it adds only one or two threads a second, and everything would wait for them.
        ThreadPool.GetMinThreads(out var workers, out var others);
        ThreadPool.SetMinThreads(Math.Max(workers, Threads), others);
    }

    public RetryPolicy Retry => RetryPolicy.Default;

    public async Task<string> RunAsync(SshTarget target, string script, IReadOnlyList<string>? arguments = null, Stream? input = null, CancellationToken cancellation = default)
    {
        var start = input is { CanSeek: true } ? input.Position : 0;
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await RunOnceAsync(target, AsRoot(script, arguments ?? []), input, cancellation);
            }
            catch (SshException e) when (e.WasDroppedBeforeLogin && attempt < MaxLoginAttempts && input?.CanSeek != false)
            {
                input?.Position = start;
                await Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(100, 400) * attempt), cancellation);
            }
        }
    }

    private async Task<string> RunOnceAsync(SshTarget target, string command, Stream? input, CancellationToken cancellation)
    {
        using var process = Start(target, command);
        try
        {
            var output = ProcessText.ReadAsync(process, process.StandardOutput, cancellation);
            var errors = ProcessText.ReadAsync(process, process.StandardError, cancellation);
            try
            {
                if (input is not null)
                    await input.CopyToAsync(process.StandardInput.BaseStream, cancellation);
                process.StandardInput.Close();
            }
            catch (IOException)
            {
                // The command has ended before it read all; its exit code and its errors say why.
            }
            await process.WaitForExitAsync(cancellation);
            var printed = await output;
            return process.ExitCode == 0 ? printed : throw SshException.From(target, process.ExitCode, await errors, printed);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw;
        }
    }

    /// <summary>Opens a connection to a unix socket of a host, such as its Docker API.</summary>
    public Stream OpenSocket(SshTarget target, string path) => Open(target, AsRoot("""exec docker -H "unix://$1" system dial-stdio""", [path], unless: $"[ -w {Quote(path)} ]"));

    /// <summary>Opens a connection to the Docker API that the user's docker command uses there, as docker's ssh:// contexts do.</summary>
    public Stream OpenDocker(SshTarget target) => Open(target, "docker system dial-stdio");

    /// <summary>Opens a connection from a host to a TCP port that it reaches.</summary>
    public Stream OpenTcp(SshTarget target, IPEndPoint port) => Open(target, command: null, "-W", $"{port}");

    /// <summary>Starts a script with root's rights, and connects to its standard input and output.</summary>
    internal ProcessStream OpenScript(SshTarget target, string script, IReadOnlyList<string> arguments) =>
        Open(target, AsRoot(script, arguments));

    public DockerApi Connect(SshTarget target, string socket) => DockerApi.Connect(this, target, socket);

    public ISshTunnel Forward(SshTarget target, string socket) => new SshTunnel(this, target, socket);

    public async Task ForgetAsync(IEnumerable<SshTarget> machines, CancellationToken cancellation)
    {
        // One by one, since each writes the whole file.
        foreach (var machine in machines)
        {
            using var forget = ChildProcess.Start(new ProcessStartInfo("ssh-keygen", ["-R", machine.KnownHost]) { RedirectStandardError = true, RedirectStandardOutput = true });
            if (forget is not null)
                await forget.WaitForExitAsync(cancellation);
        }
    }

    public void Dispose()
    {
        // Each shared connection is a process that would wait for further commands.
        Parallel.ForEach(_connections.EnumerateFiles(), connection =>
        {
            using var end = ChildProcess.Start(new ProcessStartInfo("ssh", ["-O", "exit", "-o", $"ControlPath={connection.FullName}", "none"]) { RedirectStandardError = true, RedirectStandardOutput = true });
            if (!end.WaitForExit(EndLimit))
                end.Kill();
        });
        _connections.Delete(recursive: true);
    }

    private ProcessStream Open(SshTarget target, string? command, params string[] options) => new(Start(target, command, options), failure => SshException.From(target, failure.ExitCode, failure.Errors));

    private Process Start(SshTarget target, string? command, params string[] options)
    {
        List<string> arguments =
        [
            "-T", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=15", "-o", "ServerAliveCountMax=4",
            "-o", "ControlMaster=auto", "-o", "ControlPersist=60", "-o", $"ControlPath={_connections.FullName}/%C", .. options,
        ];
        if (acceptsNewHosts)
            arguments.AddRange(["-o", "StrictHostKeyChecking=accept-new"]);
        arguments.AddRange(identity is null ? _keys.OptionsFor(target) : ["-i", identity, "-o", "IdentitiesOnly=yes"]);
        if (target.User is { } user)
            arguments.AddRange(["-l", user]);
        if (target.Port is { } port)
            arguments.AddRange(["-p", $"{port}"]);
        try
        {
            return ChildProcess.Start(new ProcessStartInfo("ssh", [.. arguments, "--", target.Host, .. command is null ? [] : new[] { command }]) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true });
        }
        catch (Win32Exception)
        {
            throw new CommandException("the ssh command is not installed on this machine: install openssh-client");
        }
    }

    /// <summary>The command line for the login shell of the host, whichever it is. Without root's rights, sudo gives them.</summary>
    /// <param name="script">What to run.</param>
    /// <param name="arguments">Its $1, $2 and so on.</param>
    /// <param name="unless">A test of the shell: if it succeeds, the user's own rights are enough, such as those of the group docker.</param>
    internal static string AsRoot(string script, IReadOnlyList<string> arguments, string unless = "false")
    {
        // On RHEL and its relatives, sudo's secure_path lacks /usr/local/bin, where skepd is installed.
        const string WithSudo = """sudo -n sh -c "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:\$PATH; $script" """;
        var start = $"""script=$1; shift; if [ "$(id -u)" = 0 ] || {unless}; then exec sh -c "$script" sh "$@"; fi; """
            + $"""exec {WithSudo} sh "$@" """;
        return $"sh -c {Quote(start)} sh {string.Join(' ', arguments.Prepend(script).Select(Quote))}";
    }

    internal static string Quote(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
