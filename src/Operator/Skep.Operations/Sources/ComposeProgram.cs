using System.ComponentModel;
using System.Diagnostics;
using Skep.Client;

namespace Skep.Operations.Sources;

/// <summary>Docker Compose on this machine: the plugin of the docker command, or else docker-compose.</summary>
internal sealed class ComposeProgram
{
    private const string InstallAdvice =
        "Install Docker's package docker-compose-plugin (https://docs.docker.com/compose/install/linux/), "
        + "docker-compose-v2 on Ubuntu, or docker-compose on Debian 13 and later";

    private static readonly Version s_oldestSupported = new(2, 20);
    private static ComposeProgram? s_found;

    private readonly string[] _command;

    /// <summary>Null for builds that only say "dev".</summary>
    private readonly Version? _version;

    private ComposeProgram(string[] command, string version)
    {
        _command = command;
        _version = Version.TryParse(version.Trim().TrimStart('v').Split('-', '+', '~')[0], out var parsed) ? parsed : null;
    }

    /// <summary>A sentence to append to an error if the version is older than those that are supported.</summary>
    public string UpgradeAdvice => _version is { } version && version < s_oldestSupported
        ? $". Docker Compose {version} is older than {s_oldestSupported}. {InstallAdvice}"
        : "";

    /// <exception cref="CommandException">There is none, or only version 1.</exception>
    public static async Task<ComposeProgram> FindAsync(CancellationToken cancellation) =>
        s_found ??= await SearchAsync(cancellation);

    /// <param name="input">Its standard input; null for that of skep.</param>
    public Task<(int Code, string Output, string Errors)> RunAsync(
        IEnumerable<string> arguments, string? input, CancellationToken cancellation) =>
        RunAsync(StartInfo(arguments), input, cancellation);

    public ProcessStartInfo StartInfo(IEnumerable<string> arguments) => new(_command[0], [.. _command[1..], .. arguments]);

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

    private static async Task<ComposeProgram> SearchAsync(CancellationToken cancellation)
    {
        var problem = "it is not installed";
        foreach (var command in (string[][])[["docker", "compose"], ["docker-compose"]])
        {
            var start = new ProcessStartInfo(command[0], [.. command[1..], "version", "--short"]);
            var (code, output, _) = await RunAsync(start, input: null, cancellation);
            if (code != 0)
                continue;
            var program = new ComposeProgram(command, output);
            if (program._version is not { Major: 1 })
                return program;
            problem = $"{string.Join(' ', command)} is version {program._version}";
        }
        throw new CommandException(
            $"skep needs Docker Compose {s_oldestSupported} or newer on this machine, but {problem}. {InstallAdvice}");
    }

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
