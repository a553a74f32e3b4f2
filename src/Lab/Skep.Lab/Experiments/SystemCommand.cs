using System.ComponentModel;
using System.Diagnostics;

namespace Skep.Lab.Experiments;

/// <summary>Runs programs of the system that end by themselves within moments.</summary>
internal static class SystemCommand
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    /// <summary>Runs a program, and returns its output.</summary>
    /// <exception cref="CommandException">The program is not installed, did not end, or failed (the message has its own words).</exception>
    public static async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var process = Start(program, arguments);
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(limit.Token);
            var errors = process.StandardError.ReadToEndAsync(limit.Token);
            await process.WaitForExitAsync(limit.Token);
            return process.ExitCode == 0 ? await output : throw new CommandException($"{program} {string.Join(' ', arguments)} failed: {(await errors).Trim().ReplaceLineEndings(" ")}");
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw new CommandException($"{program} {string.Join(' ', arguments)} did not end within {Limit.TotalSeconds:0} s");
        }
    }

    private static Process Start(string program, string[] arguments)
    {
        try
        {
            return ChildProcess.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true });
        }
        catch (Win32Exception e)
        {
            throw new CommandException($"{program} cannot be run: {e.Message}");
        }
    }
}
