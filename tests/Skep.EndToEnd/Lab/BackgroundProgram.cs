using System.Diagnostics;
using System.Text;

namespace Skep.EndToEnd.Lab;

/// <summary>A program that runs beside a test until it is disposed.</summary>
public sealed class BackgroundProgram : IDisposable
{
    private readonly StringBuilder _said = new();
    private readonly Process _process;
    private bool _isOver;

    public BackgroundProgram(string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardError = true, RedirectStandardOutput = true };
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
            start.Environment[name] = value;
        _process = Process.Start(start)!;
        _process.ErrorDataReceived += (_, line) => Keep(line.Data);
        _process.OutputDataReceived += (_, line) => Keep(line.Data);
        _process.BeginErrorReadLine();
        _process.BeginOutputReadLine();
    }

    /// <summary>All that it has printed.</summary>
    public string Said
    {
        get
        {
            lock (_said) return _said.ToString();
        }
    }

    /// <summary>Throws with what it said when it has ended by itself.</summary>
    public void MustRun()
    {
        if (_process.HasExited)
            throw new InvalidOperationException($"{_process.StartInfo.FileName} ended with {_process.ExitCode}:\n{Said}");
    }

    /// <param name="signal">Such as STOP.</param>
    public async Task SignalAsync(string signal) =>
        (await Command.Run("sh", ["-c", $"kill -{signal} {_process.Id}"], TimeSpan.FromSeconds(10))).OrFail();

    public async Task<int> ExitCodeAsync(TimeSpan timeout)
    {
        await _process.WaitForExitAsync().WaitAsync(timeout);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        if (_isOver)
            return;
        _isOver = true;
        if (!_process.HasExited)
        {
            _process.Kill();
            _process.WaitForExit();
        }
        _process.Dispose();
    }

    private void Keep(string? line)
    {
        lock (_said) _said.AppendLine(line);
    }
}
