using System.Diagnostics;

namespace Skep.Lab.Experiments;

/// <summary>One manager of the experiment. Its process may be killed and started again, and the costs of all its runs are added up.</summary>
/// <param name="folder">The folder with all files of this manager.</param>
/// <param name="number">The manager's number, from 1.</param>
internal abstract class LabManager(LabAddress address, string folder, int number) : IDisposable
{
    private const int Port = 2377;

    /// <summary>On a busy machine, a manager needs a minute to load two million tasks.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(5);

    private readonly SemaphoreSlim _sampling = new(1);
    private LabProcess? _process;
    private DockerApi? _connection;
    private ManagerCosts _before;
    private ManagerCosts _present;

    public int Number => number;

    public string Name { get; } = $"manager {number}";

    /// <summary>The IP:PORT for engines and other managers.</summary>
    public string Address => string.Create(CultureInfo.InvariantCulture, $"{Ip}:{Port}");

    public SwarmApi Api => new(_connection ?? throw new InvalidOperationException($"{Name} was not started"));

    /// <summary>The costs of all runs, up to the last <see cref="SampleAsync"/>.</summary>
    public ManagerCosts Costs => _before + _present;

    /// <summary>The last lines of its log, each with its name.</summary>
    public IEnumerable<string> LogTail => _process?.LastLines(15).Select(line => $"{Name}: {line}") ?? [];

    /// <summary>The words before its command, see <see cref="CpuLimits"/>.</summary>
    public string[] Limit { get; init; } = [];

    protected LabNetwork Network { get; } = address.Network;

    protected string Folder { get; } = folder;

    protected string Ip { get; } = address.Ip;

    protected string Socket => Path.Combine(Folder, "api.sock");

    /// <summary>Starts the manager, and returns when it answers.</summary>
    /// <exception cref="CommandException">The manager ended or does not answer.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        Directory.CreateDirectory(Folder);
        await _sampling.WaitAsync(cancellation);
        try
        {
            _process?.Dispose();
            (_before, _present) = (Costs, default);
            _process = Launch();
        }
        finally
        {
            _sampling.Release();
        }
        _connection ??= DockerApi.Connect("unix://" + Socket, retry: RetryPolicy.NoWait);
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(20, cancellation))
        {
            MustRun();
            try
            {
                await Api.InfoAsync(cancellation);
                return;
            }
            catch (CommandException) when (clock.Elapsed < StartLimit)
            {
                // The manager does not answer yet.
            }
        }
    }

    /// <exception cref="CommandException">The manager has ended by itself.</exception>
    public virtual void MustRun() => _process?.MustRun();

    /// <summary>Kills the manager with SIGKILL.</summary>
    public async Task KillAsync(CancellationToken cancellation)
    {
        await SampleAsync(cancellation);
        _process!.Kill();
    }

    /// <summary>Asks the kernel, and the manager itself, for the costs so far. Without an answer the last figures stay.</summary>
    public async Task SampleAsync(CancellationToken cancellation)
    {
        // Only one sample runs at a time, so that no sample of an earlier run comes after the next run has begun.
        await _sampling.WaitAsync(cancellation);
        try
        {
            if (_process is not { HasEnded: false } process)
                return;
            var (log, snapshots) = await WrittenAsync(process, cancellation) ?? (_present.LogBytes, _present.SnapshotBytes);
            // A process that ends meanwhile has no figures any more, so the larger value counts.
            _present = new ManagerCosts(Math.Max(_present.CpuSeconds, process.CpuSeconds), Math.Max(_present.PeakRssMegabytes, process.PeakRssMegabytes), log, snapshots);
        }
        finally
        {
            _sampling.Release();
        }
    }

    public virtual void Dispose()
    {
        _process?.Dispose();
        _connection?.Dispose();
        _sampling.Dispose();
    }

    /// <summary>Starts the manager's program.</summary>
    protected abstract LabProcess Launch();

    /// <summary>The bytes that this run has written to the log and to snapshots; null when they are not available now.</summary>
    protected abstract Task<(double Log, double Snapshots)?> WrittenAsync(LabProcess process, CancellationToken cancellation);
}

/// <param name="CpuSeconds">User and system time.</param>
internal readonly record struct ManagerCosts(double CpuSeconds, double PeakRssMegabytes, double LogBytes, double SnapshotBytes)
{
    public static ManagerCosts operator +(ManagerCosts a, ManagerCosts b) => new(
        a.CpuSeconds + b.CpuSeconds, Math.Max(a.PeakRssMegabytes, b.PeakRssMegabytes), a.LogBytes + b.LogBytes, a.SnapshotBytes + b.SnapshotBytes);
}
