using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Skep.Stacks;

namespace Skep.Volumes;

/// <summary>Measures the link between two nodes by TCP handshakes, because firewalls may drop pings.</summary>
public static class RoundTrip
{
    /// <summary>Every node's engine listens there, and firewalls admit the other nodes.</summary>
    private const int EnginePort = 7946;

    private const int Samples = 20;
    private const string Name = "ping-";

    /// <summary>It only serves a warning, so the plan does not wait long.</summary>
    private static readonly TimeSpan s_jobTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs <see cref="MeasureAsync"/> in the network of the node's host.</summary>
    /// <exception cref="CommandException">It has no result.</exception>
    internal static async Task<TimeSpan> FromAsync(
        VolumeContext context, VolumeProgram program, Types.Node node, string address, CancellationToken cancellation)
    {
        await NodeJob.RemoveLeftoversAsync(context.Api, $"{VolumeLabels.Stack}_{Name}", context.Now - (10 * s_jobTimeout), cancellation);
        var spec = program.Once(["volume", "ping", address], [], new() { GlobalJob = new() }, [NodeConstraint.Pin(node.ID)]);
        spec.TaskTemplate.Networks = [new() { Target = "host" }];
        context.Show($"measuring the link from {node.Description.Hostname} to its standby");
        await using var job = await NodeJob.StartAsync(
            context.Api, VolumeLabels.Stack, Name + context.Deploy.NewId(), spec, program.Credentials);
        var ended = await job.WaitAsync(one => one.ID == node.ID, new(context.Deploy, s_jobTimeout), cancellation);
        return ended[node.ID].Any(task => task.Status.State == TaskState.Complete)
            && TimeSpan.TryParse((await job.ReadOutputAsync(_ => { }, cancellation))[node.ID].LastOrDefault(),
                CultureInfo.InvariantCulture, out var time)
                ? time
                : throw new CommandException(job.State);
    }

    /// <returns>The shortest, which a busy CPU has delayed least.</returns>
    /// <exception cref="IOException">It does not answer.</exception>
    public static async Task<TimeSpan> MeasureAsync(string address)
    {
        var peer = new IPEndPoint(IPAddress.Parse(address), EnginePort);
        using var timeout = new CancellationTokenSource(s_timeout);
        var shortest = TimeSpan.MaxValue;
        try
        {
            for (var count = 0; count < Samples; count++)
            {
                using var socket = new Socket(peer.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                var began = Stopwatch.GetTimestamp();
                await socket.ConnectAsync(peer, timeout.Token);
                shortest = TimeSpan.FromTicks(Math.Min(shortest.Ticks, Stopwatch.GetElapsedTime(began).Ticks));
            }
            return shortest;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return shortest < s_timeout ? shortest : throw new IOException($"{peer} does not answer", e);
        }
    }
}
