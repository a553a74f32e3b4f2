using System.ComponentModel;
using System.Diagnostics;

namespace Skep.Lab.Experiments;

/// <summary>A process of the experiment. It runs inside the experiment's network, with a log file, and the kernel counts what it uses.</summary>
internal sealed class LabProcess : IDisposable
{
    /// <summary>USER_HZ. Linux shows it to programs as 100 on every processor.</summary>
    private const double TicksPerSecond = 100;

    /// <summary>A process that does not end this long after SIGTERM gets SIGKILL.</summary>
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(15);

    private readonly Process _process;
    private readonly string _log;

    private LabProcess(string name, Process process, string log)
    {
        Name = name;
        _process = process;
        _log = log;
    }

    public string Name { get; }

    public bool HasEnded => _process.HasExited;

    /// <summary>The user and system time so far; 0 when the process has ended.</summary>
    public double CpuSeconds
    {
        get
        {
            // These are the fields after the name in brackets. User and system time are the 14th and 15th of all fields.
            var fields = (Read("stat") ?? "").Split(')')[^1].Split(' ', StringSplitOptions.RemoveEmptyEntries);
            return fields.Length < 13 ? 0 : (Number(fields[11]) + Number(fields[12])) / TicksPerSecond;
        }
    }

    /// <summary>The most memory that the process ever had, in MB of 2^20 bytes.</summary>
    public double PeakRssMegabytes => Field("status", "VmHWM:") / 1024;

    /// <summary>How many bytes the kernel has written to disks for the process.</summary>
    public double BytesToDisk => Field("io", "write_bytes:");

    /// <param name="network">Null for this machine's own.</param>
    /// <param name="log">The file to which its output is appended.</param>
    /// <exception cref="CommandException">A program is missing on this system.</exception>
    public static LabProcess Start(string name, LabNetwork? network, string log, params string[] command)
    {
        var start = new ProcessStartInfo("sh", ["-c", """log=$1; shift; exec "$@" >>"$log" 2>&1 </dev/null""", "sh", log, .. network?.Inside(command) ?? ["setsid", .. command]]);
        try
        {
            return new LabProcess(name, ChildProcess.Start(start), log);
        }
        catch (Win32Exception e)
        {
            throw new CommandException($"{name} cannot be started: {e.Message}");
        }
    }

    /// <exception cref="CommandException">The process has ended. The message has the last line of its output.</exception>
    public void MustRun()
    {
        if (_process.HasExited)
        {
            var last = LastLines(1).FirstOrDefault("nothing");
            throw new CommandException($"{Name} ended with exit code {_process.ExitCode}; its last line: {last}");
        }
    }

    public IEnumerable<string> LastLines(int count) =>
        File.Exists(_log) ? File.ReadLines(_log).Where(line => line.Length > 0).TakeLast(count) : [];

    /// <summary>Sends SIGKILL and does not wait for the end: with much memory that takes a while, and the moment of the signal counts.</summary>
    public void Kill() => _process.Kill();

    /// <summary>Sends SIGHUP, for processes that then read their settings again.</summary>
    public Task ReloadAsync() => SystemCommand.RunAsync("kill", "-HUP", _process.Id.ToString(CultureInfo.InvariantCulture));

    /// <summary>Sends SIGTERM, for processes that write something at the end, and waits.</summary>
    public async Task StopAsync()
    {
        if (_process.HasExited)
            return;
        await SystemCommand.RunAsync("kill", _process.Id.ToString(CultureInfo.InvariantCulture));
        using var limit = new CancellationTokenSource(StopLimit);
        try
        {
            await _process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            Kill();
            await _process.WaitForExitAsync(CancellationToken.None);
        }
    }

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            _process.WaitForExit();
        }
        _process.Dispose();
    }

    private double Field(string file, string name)
    {
        var line = (Read(file) ?? "").Split('\n').FirstOrDefault(l => l.StartsWith(name, StringComparison.Ordinal));
        return line is null ? 0 : Number(line[name.Length..].Trim().Split(' ')[0]);
    }

    /// <summary>Reads a file of /proc; null when the process has ended.</summary>
    private string? Read(string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{_process.Id}/{file}");
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static double Number(string text) => double.Parse(text, CultureInfo.InvariantCulture);
}
