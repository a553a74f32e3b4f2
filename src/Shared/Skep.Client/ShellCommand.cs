using System.ComponentModel;
using System.Diagnostics;

namespace Skep.Client;

/// <summary>A program, or a command line of the operator's own, on this machine. Values reach it as environment variables, so no value can become a command.</summary>
public static class ShellCommand
{
    private const int MostLetters = 16 << 20;

    /// <returns>What it printed.</returns>
    /// <exception cref="CommandException">It failed, took too long or printed too much.</exception>
    public static Task<string> RunAsync(string command, IEnumerable<KeyValuePair<string, string>> variables, TimeSpan limit, CancellationToken cancellation)
    {
        var start = new ProcessStartInfo("sh", ["-c", command]);
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        return RunAsync(start, Short(command), limit, cancellation);
    }

    /// <param name="what">The words before the reason of a failure.</param>
    public static async Task<string> RunAsync(ProcessStartInfo start, string what, TimeSpan limit, CancellationToken cancellation, string input = "")
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var timer = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timer.CancelAfter(limit);
        using var process = Start(start, what);
        try
        {
            await process.StandardInput.WriteAsync(input.AsMemory(), timer.Token);
            process.StandardInput.Close();
            var errors = ReadAsync(process.StandardError, timer.Token);
            var output = await ReadAsync(process.StandardOutput, timer.Token);
            var said = await errors;
            await process.WaitForExitAsync(timer.Token);
            return process.ExitCode == 0 ? output : throw new CommandException($"{what}: {ReasonIn(said) ?? $"exited with code {process.ExitCode} and no error message"}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new CommandException($"{what}: timed out after {limit.TotalMinutes:0.#} min");
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
        }
    }

    private static Process Start(ProcessStartInfo start, string what)
    {
        try
        {
            return ChildProcess.Start(start);
        }
        catch (Win32Exception)
        {
            throw new CommandException($"{what}: the program {start.FileName} is not installed");
        }
    }

    private static async Task<string> ReadAsync(StreamReader reader, CancellationToken cancellation)
    {
        var text = new StringBuilder();
        var buffer = new char[1 << 14];
        while (await reader.ReadAsync(buffer, cancellation) is > 0 and var read)
        {
            if (text.Length + read > MostLetters)
                throw new CommandException("a command printed more than 16 MB: it must print only what skep needs");
            text.Append(buffer, 0, read);
        }
        return text.ToString();
    }

    private static string Short(string command) => command.Split('\n', 2)[0] is { Length: > 60 } line ? line[..60] + "…" : command.Split('\n', 2)[0];

    /// <summary>The last line, except for git, sops and skep, which go on with advice.</summary>
    private static string? ReasonIn(string text)
    {
        var lines = text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return lines.Select(line => line.Split(' ', 2) switch { ["fatal:" or "skep:", var reason] => reason, ["Failed", _] => line, _ => null }).FirstOrDefault(reason => reason is not null) ?? lines.LastOrDefault();
    }
}
