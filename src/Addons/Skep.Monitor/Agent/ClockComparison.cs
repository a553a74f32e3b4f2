using System.Net;
using System.Net.Sockets;

namespace Skep.Monitor.Agent;

/// <summary>
/// Compares this node's clock with that of one node, which is the same for all: the agent with the lowest address. What counts in a cluster is that its clocks agree, even where no time server
/// can be reached.
/// </summary>
/// <param name="url">Where the agents tell their time; null if there are no others.</param>
internal sealed class ClockComparison(string? url) : IDisposable
{
    private const int Samples = 5;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly HttpClient _client = new() { Timeout = TimeSpan.FromSeconds(2) };

    /// <summary>Seconds since 1970.</summary>
    public static double Now => (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).TotalSeconds;

    /// <summary>How many seconds this clock is ahead; null while it is unknown.</summary>
    public double? Offset { get; private set; }

    public async Task RunAsync(CancellationToken cancellation)
    {
        if (url is null)
            return;
        using var timer = new PeriodicTimer(Interval);
        try
        {
            do
                Offset = await CompareAsync(new Uri(url), cancellation);
            while (await timer.WaitForNextTickAsync(cancellation));
        }
        catch (OperationCanceledException)
        {
            // The agent ends.
        }
    }

    public void Dispose() => _client.Dispose();

    /// <summary>The other clock was read at some moment between question and answer, so the fastest answer tells the most.</summary>
    internal static double Best(IEnumerable<(double Asked, double There, double Answered)> samples)
    {
        var best = samples.MinBy(sample => sample.Answered - sample.Asked);
        return ((best.Asked + best.Answered) / 2) - best.There;
    }

    private async Task<double?> CompareAsync(Uri agents, CancellationToken cancellation)
    {
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(agents.Host, AddressFamily.InterNetwork, cancellation);
            var reference = new UriBuilder(agents) { Host = addresses.MinBy(address => BitConverter.ToUInt32([.. address.GetAddressBytes().Reverse()]))!.ToString() }.Uri;
            var samples = new List<(double, double, double)>();
            for (var i = 0; i < Samples; i++)
            {
                var asked = Now;
                var there = double.Parse(await _client.GetStringAsync(reference, cancellation), CultureInfo.InvariantCulture);
                samples.Add((asked, there, Now));
            }
            return Best(samples);
        }
        catch (Exception e) when (e is HttpRequestException or SocketException or FormatException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }
}
