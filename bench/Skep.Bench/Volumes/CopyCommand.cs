using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Skep.Volumes.Copying;

namespace Skep.Bench.Volumes;

/// <summary>The driver of bench/volume-copy: both sides of a copy, connected over loopback without TLS.</summary>
internal static class CopyCommand
{
    /// <summary>As the helpers have it.</summary>
    private const int BufferSize = 64 << 10;

    public static Command Create()
    {
        var (from, to) = (new Argument<string>("FROM"), new Argument<string>("TO"));
        var command = new Command(
            "copy", "Run a pass for each line on stdin ('live' or 'last'), and print its seconds, CPU seconds and bytes.")
        {
            from, to,
        };
        command.SetAction(arguments => Run(arguments.GetRequiredValue(from), arguments.GetRequiredValue(to)));
        return command;
    }

    private static void Run(string from, string to)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var near = new TcpClient { NoDelay = true };
        near.Connect((IPEndPoint)listener.LocalEndpoint);
        using var far = listener.AcceptTcpClient();
        far.NoDelay = true;
        var source = new CopySource(Folders(from), Reader(far), Writer(far));
        var target = new CopyTarget(Folders(to), Reader(near), Writer(near));
        var serving = Task.Factory.StartNew(source.Run, TaskCreationOptions.LongRunning);

        while (Console.ReadLine() is { } pass)
        {
            var (clock, cpu, bytes) = (Stopwatch.StartNew(), Environment.CpuUsage.TotalTime, Received(near) + Received(far));
            target.Pass(isLast: pass == "last", (_, _) => { });
            cpu = Environment.CpuUsage.TotalTime - cpu;
            Console.WriteLine($"{clock.Elapsed.TotalSeconds:F3} {cpu.TotalSeconds:F3} {Received(near) + Received(far) - bytes}");
        }
        near.Client.Shutdown(SocketShutdown.Send);
        serving.Wait();
    }

    /// <summary>The kernel's own count: tcpi_bytes_received in TCP_INFO.</summary>
    private static long Received(TcpClient client)
    {
        Span<byte> info = stackalloc byte[136];
        client.Client.GetRawSocketOption((int)ProtocolType.Tcp, 11, info);
        return BitConverter.ToInt64(info[128..]);
    }

    private static Dictionary<string, string> Folders(string folder) => new() { ["volume"] = folder };

    private static BinaryReader Reader(TcpClient client) => new(new BufferedStream(client.GetStream(), BufferSize));

    private static BinaryWriter Writer(TcpClient client) => new(new BufferedStream(client.GetStream(), BufferSize));
}
