namespace Skep.Capacity;

/// <summary>The load of one manager.</summary>
/// <param name="Cores">The average number of cores, including the demand's churn.</param>
/// <param name="MemoryBytes">The resident memory.</param>
/// <param name="NetworkBytesPerSecond">The traffic in both directions together.</param>
internal readonly record struct ManagerLoad(double Cores, double MemoryBytes, double NetworkBytesPerSecond);

/// <summary>What every manager writes to its disk.</summary>
/// <param name="SnapshotsPerDay">The upper limit: a busy loop puts many changes into one entry.</param>
/// <param name="DiskBytes">The most that is on the disk at a time.</param>
internal readonly record struct DiskLoad(double LogBytesPerDay, double SnapshotBytes, double SnapshotsPerDay, double DiskBytes);
