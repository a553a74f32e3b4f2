using System.Diagnostics.Metrics;

namespace Skep.Daemon;

/// <summary>The metrics of the disk that has the data directory.</summary>
internal sealed class DiskMetrics : IDisposable
{
    private readonly Meter _meter = new("Skep.Daemon");

    public DiskMetrics(string dataDirectory)
    {
        var disk = new DriveInfo(dataDirectory);
        _meter.CreateObservableGauge("skep_disk_bytes", () => disk.TotalSize, description: "Size of the disk that has the data directory.");
        _meter.CreateObservableGauge("skep_disk_free_bytes", () => disk.AvailableFreeSpace, description: "Free space on the disk that has the data directory.");
    }

    public void Dispose() => _meter.Dispose();
}
