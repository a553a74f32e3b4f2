using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Skep.Lab.Experiments;

/// <summary>A network namespace with only a loopback device. Every manager has its own address there with the usual port, apart from this machine's network.</summary>
internal sealed partial class LabNetwork : IAsyncDisposable
{
    private const string Prefix = "skep-lab-";
    private const string Namespaces = "/run/netns";

    /// <summary>CLONE_NEWNET of setns(2).</summary>
    private const int NetworkNamespace = 0x40000000;

    private const int SignalKill = 9;

    private LabNetwork(string name) => Name = name;

    /// <summary>The name of this process's first namespace. Those of sites have a suffix.</summary>
    public static string OwnName => Prefix + Environment.ProcessId.ToString(CultureInfo.InvariantCulture);

    public string Name { get; }

    /// <exception cref="CommandException">The namespace cannot be made here. The message says why.</exception>
    public static async Task<LabNetwork> CreateAsync(string suffix = "")
    {
        if (!Environment.IsPrivilegedProcess)
            throw new CommandException("experiments need a network namespace of their own: run as root");
        var network = new LabNetwork(OwnName + suffix);
        await SystemCommand.RunAsync("ip", "netns", "add", network.Name);
        try
        {
            await SystemCommand.RunAsync("ip", "-n", network.Name, "link", "set", "lo", "up");
            return network;
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the command line that runs another one inside the namespace. The programs replace each other, so the process id stays. A session of its own
    /// keeps the terminal's Ctrl-C from the process, so that the experiment ends its processes in order. It also gives each process the same share of the
    /// processors, if the kernel divides them among sessions (its autogroups, the default of most distributions). Niceness would count only within a session.</summary>
    public string[] Inside(params string[] command) => ["setsid", "nsenter", $"--net={Namespaces}/{Name}", "--", .. command];

    /// <summary>Connects from inside the namespace.</summary>
    /// <exception cref="SocketException">Nothing listens there.</exception>
    public Task<Socket> ConnectAsync(IPEndPoint to) => RunInsideAsync(() => Connect(to));

    /// <summary>Creates a socket or a device inside the namespace.</summary>
    public Task<T> RunInsideAsync<T>(Func<T> create)
    {
        var created = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        // A socket always belongs to the namespace of the thread that made it. This thread ends, so no other work is ever done inside.
        var thread = new Thread(() =>
        {
            try
            {
                Enter();
                created.SetResult(create());
            }
            catch (Exception e) when (e is IOException or SocketException)
            {
                created.SetException(e);
            }
        });
        thread.IsBackground = true;
        thread.Start();
        return created.Task;
    }

    /// <summary>Kills all processes that still run inside, and removes the namespace.</summary>
    public async ValueTask DisposeAsync() => await RemoveAsync(Name);

    /// <summary>Removes the networks of experiments whose own process was killed, and returns their names.</summary>
    public static async Task<IReadOnlyList<string>> RemoveLeftAsync()
    {
        var removed = new List<string>();
        if (!Directory.Exists(Namespaces))
            return removed;
        foreach (var name in Directory.EnumerateFiles(Namespaces, Prefix + "*").Select(path => Path.GetFileName(path)!).ToList())
        {
            if (!int.TryParse(name[Prefix.Length..].Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var owner) || Directory.Exists($"/proc/{owner}"))
                continue;
            await RemoveAsync(name);
            removed.Add(name);
        }
        return removed;
    }

    private static async Task RemoveAsync(string name)
    {
        var inside = await SystemCommand.RunAsync("ip", "netns", "pids", name);
        foreach (var process in inside.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            _ = kill(int.Parse(process, CultureInfo.InvariantCulture), SignalKill);
        await SystemCommand.RunAsync("ip", "netns", "del", name);
    }

    private void Enter()
    {
        using var handle = File.OpenHandle($"{Namespaces}/{Name}");
        if (setns(handle, NetworkNamespace) != 0)
            throw new IOException($"cannot enter the network namespace {Name}");
    }

    private static Socket Connect(IPEndPoint to)
    {
        var socket = new Socket(to.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.Connect(to);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int setns(SafeFileHandle handle, int kind);

    [LibraryImport("libc")]
    private static partial int kill(int process, int signal);
}

/// <summary>A manager's IP address, and the namespace that has it.</summary>
internal sealed record LabAddress(LabNetwork Network, string Ip);
