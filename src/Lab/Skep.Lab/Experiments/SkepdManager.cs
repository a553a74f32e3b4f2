using System.Net;
using System.Net.Sockets;

namespace Skep.Lab.Experiments;

/// <summary>A skepd without an engine.</summary>
internal sealed class SkepdManager : LabManager
{
    private const int MetricsPort = 9323;
    private static readonly TimeSpan MetricsLimit = TimeSpan.FromSeconds(2);

    private readonly string _program;
    private readonly HttpClient _metrics;
    private double _snapshots, _snapshotBytes;

    public SkepdManager(LabAddress own, string folder, int number, string program) : base(own, folder, number)
    {
        _program = program;
        var address = new IPEndPoint(IPAddress.Parse(Ip), MetricsPort);
        _metrics = new HttpClient(new SocketsHttpHandler { ConnectCallback = async (_, _) => new NetworkStream(await Network.ConnectAsync(address), ownsSocket: true) })
        {
            BaseAddress = new Uri($"http://{address}"),
            Timeout = MetricsLimit,
        };
    }

    public override void Dispose()
    {
        _metrics.Dispose();
        base.Dispose();
    }

    protected override LabProcess Launch()
    {
        (_snapshots, _snapshotBytes) = (0, 0);
        return LabProcess.Start(Name, Network, Path.Combine(Folder, "skepd.log"),
            [.. Limit, _program, .. LabSkepd.OptionsIn(Folder, Socket), "--metrics-addr", $"{Ip}:{MetricsPort}"]);
    }

    protected override async Task<(double Log, double Snapshots)?> WrittenAsync(LabProcess process, CancellationToken cancellation)
    {
        try
        {
            var metrics = await _metrics.GetStringAsync("/metrics", cancellation);
            // skepd reports only the size of the newest snapshot, so a snapshot is added when its number has grown.
            var snapshots = Value(metrics, "skep_log_snapshot_seconds_count");
            _snapshotBytes += (snapshots - _snapshots) * Value(metrics, "skep_log_snapshot_bytes");
            _snapshots = snapshots;
            return (Value(metrics, "skep_log_appended_bytes_total"), _snapshotBytes);
        }
        catch (Exception e) when (e is HttpRequestException or IOException || e is OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Reads a metric without labels from Prometheus' text; 0 when it is not there.</summary>
    internal static double Value(string metrics, string name)
    {
        foreach (var line in metrics.AsSpan().EnumerateLines())
        {
            if (line.StartsWith(name, StringComparison.Ordinal) && line.Length > name.Length && line[name.Length] == ' ')
                return double.Parse(line[(name.Length + 1)..], CultureInfo.InvariantCulture);
        }
        return 0;
    }
}
