using System.Text;
using Skep.Web;

namespace Skep.Monitor.Agent;

/// <summary>Serves an agent's figures at /metrics, and its time at /time for the other agents. It also writes them down (<see cref="UsageLog"/>).</summary>
public static class AgentServer
{
    public const int Port = 9324;

    /// <param name="host">Where the host's folders are mounted.</param>
    /// <param name="dockerRoot">The engine's data folder, as the host calls it.</param>
    /// <param name="peers">The DNS name of all agents; null if there are no others.</param>
    public static async Task RunAsync(string host, string dockerRoot, string? peers, CancellationToken cancellation)
    {
        using var clock = new ClockComparison(peers is null ? null : $"http://{peers}:{Port}/time");
        // The service gives the container its node's name.
        var metrics = new AgentMetrics(host, Environment.MachineName, dockerRoot, () => clock.Offset);
        var comparing = Task.WhenAll(clock.RunAsync(cancellation), UsageLog.RunAsync(new UsageMeter(host, TimeProvider.System), Console.Out, cancellation));
        await MetricsServer.ServeAsync(Port, path => path switch
        {
            "/metrics" => (MetricsText.Type, Encoding.UTF8.GetBytes(metrics.Export())),
            "/time" => ("text/plain", Encoding.UTF8.GetBytes(ClockComparison.Now.ToString("F6", CultureInfo.InvariantCulture))),
            _ => null,
        }, cancellation);
        await comparing;
    }
}
