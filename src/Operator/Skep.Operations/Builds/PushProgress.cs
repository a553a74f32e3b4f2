using System.Diagnostics;
using System.Globalization;

namespace Skep.Operations.Builds;

/// <summary>Tells every two seconds how far a push is.</summary>
public sealed class PushProgress(string name, TextWriter output) : IProgress<long>
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private long _told = Stopwatch.GetTimestamp();

    public void Report(long value)
    {
        if (Stopwatch.GetElapsedTime(_told) < Pause)
            return;
        _told = Stopwatch.GetTimestamp();
        output.WriteLine($"{name}: {Megabytes(value)} uploaded");
    }

    public static string Megabytes(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e6:0.0} MB");

    internal static string Size(long bytes) => bytes < 999_000 ? $"{(bytes + 999) / 1000} kB" : Megabytes(bytes);
}
