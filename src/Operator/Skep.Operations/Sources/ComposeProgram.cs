using System.ComponentModel;
using System.Diagnostics;
using Skep.Client;

namespace Skep.Operations.Sources;

/// <summary>Docker Compose on this machine: the plugin of the docker command, or else docker-compose.</summary>
internal static class ComposeProgram
{
    private const string InstallAdvice =
        "Install Docker's package docker-compose-plugin (https://docs.docker.com/compose/install/linux/), "
        + "docker-compose-v2 on Ubuntu, or docker-compose on Debian 13 and later";

    private static readonly Version s_oldestSupported = new(2, 20);
    private static readonly string[] s_plugin = ["docker", "compose"];
    private static string[] s_command = s_plugin;

    /// <summary>Assumes the plugin, and looks for another program only after a failure.</summary>
    /// <param name="input">Its standard input; null for that of skep.</param>
    /// <returns>Its errors end with advice if its version is not supported.</returns>
    /// <exception cref="CommandException">There is no Compose, or only version 1.</exception>
    public static async Task<(int Code, string Output, string Errors)> RunAsync(
        IReadOnlyList<string> arguments, string? input, CancellationToken cancellation)
    {
        var command = s_command;
        var result = await RunAsync(StartInfo(command, arguments), input, cancellation);
        if (result.Code == 0)
            return result;
        var (code, output, _) = await RunAsync(StartInfo(command, ["version", "--short"]), input: null, cancellation);
        if (code != 0 && command == s_plugin)
        {
            s_command = ["docker-compose"];
            return await RunAsync(arguments, input, cancellation);
        }
        // Some builds only say "dev".
        var version = Version.TryParse(output.Trim().TrimStart('v').Split('-', '+', '~')[0], out var parsed) ? parsed : s_oldestSupported;
        if (code != 0 || version.Major == 1)
        {
            var problem = code != 0 ? "it is not installed" : $"{string.Join(' ', command)} is version {version}";
            throw new CommandException(
                $"skep needs Docker Compose {s_oldestSupported} or newer on this machine, but {problem}. {InstallAdvice}");
        }
        if (version < s_oldestSupported)
            result.Errors = $"{result.Errors.TrimEnd()}. Docker Compose {version} is older than {s_oldestSupported}. {InstallAdvice}";
        return result;
    }

    /// <summary>For the program that has read the project.</summary>
    public static ProcessStartInfo StartInfo(IEnumerable<string> arguments) => StartInfo(s_command, arguments);

    /// <summary>Writes a process's whole input. One that exits without reading it says why itself.</summary>
    public static async Task WriteInputAsync(Process process, string? input, CancellationToken cancellation)
    {
        if (input is null)
            return;
        try
        {
            await process.StandardInput.WriteAsync(input.AsMemory(), cancellation);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // Its exit code follows.
        }
    }

    private static ProcessStartInfo StartInfo(string[] command, IEnumerable<string> arguments) =>
        new(command[0], [.. command[1..], .. arguments]);

    /// <returns>The code -1 if there is no such program.</returns>
    private static async Task<(int Code, string Output, string Errors)> RunAsync(
        ProcessStartInfo start, string? input, CancellationToken cancellation)
    {
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.RedirectStandardInput = input is not null;
        try
        {
            using var process = ChildProcess.Start(start);
            var output = process.StandardOutput.ReadToEndAsync(cancellation);
            var errors = process.StandardError.ReadToEndAsync(cancellation);
            await WriteInputAsync(process, input, cancellation);
            await process.WaitForExitAsync(cancellation);
            return (process.ExitCode, await output, await errors);
        }
        catch (Win32Exception)
        {
            return (-1, "", "");
        }
    }
}
