using System.CommandLine;
using System.CommandLine.Parsing;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Skep.Client;

namespace Skep.Cli;

/// <summary>skep-lab has the simulated engines and the experiments, so that skep and the system image do not.</summary>
internal static class LabProgram
{
    public const string Command = "lab";
    public const string Description = "Run scale experiments with simulated engines. Example: skep lab swarm2k --help";

    /// <summary>The hidden subcommand behind <c>skep cluster adopt --rehearse</c>.</summary>
    public const string Rehearse = "rehearse";

    private const string FileName = "skep-lab";

    /// <summary>Whether the arguments call <c>skep lab</c>, or ask to complete a command line that does.</summary>
    public static bool IsCalled(RootCommand root, string[] arguments)
    {
        var words = arguments is [['[', ..], var line] ? line.Split(' ') : arguments;
        return words.Contains(Command)
            && root.Parse(words).RootCommandResult.Children.Any(child => child is CommandResult { Command.Name: Command });
    }

    /// <summary>Replaces this process with skep-lab, which gets its signals and its standard streams.</summary>
    /// <returns>The error, if it cannot be started.</returns>
    public static CommandException Exec(IEnumerable<string> arguments)
    {
        if (!OperatingSystem.IsLinux())
            return new("simulated engines are available only on Linux. Run this command on a manager");
        var path = Path.Combine(AppContext.BaseDirectory, FileName);
        if (!File.Exists(path))
        {
            return new($"{path} is missing. The package skep and the release archive have it beside skep; "
                + "the system image does not. Copy it there, or in a checkout run: ./build quick");
        }
        Libc.Exec(path, [path, .. arguments, null]);
        return new($"cannot start {path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [SupportedOSPlatform("linux")]
    private static class Libc
    {
        public static void Exec(string path, string?[] arguments) =>
            _ = execv(Marshal.StringToCoTaskMemUTF8(path), [.. arguments.Select(Marshal.StringToCoTaskMemUTF8)]);

        [DllImport("libc", SetLastError = true)]
        private static extern int execv(nint path, nint[] arguments);
    }
}
