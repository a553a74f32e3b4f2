using System.ComponentModel;
using System.Diagnostics;

namespace Skep.Client;

/// <summary>
/// Starts every other program. .NET alone would prefer a file of that name in the current folder, which may be
/// somebody else's checkout, and the one beside this program to the one in PATH.
/// </summary>
public static class ChildProcess
{
    private const int NoSuchFile = 2;
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <summary>Looks for a name without a slash in PATH, and then beside this program.</summary>
    /// <exception cref="Win32Exception">It is not installed, or cannot be started.</exception>
    public static Process Start(ProcessStartInfo start)
    {
        if (Path.GetFileName(start.FileName) is "docker" or "docker-compose")
            SshKeys.PassToDocker(start);
        if (!start.FileName.Contains('/'))
            start.FileName = Find(start.FileName) ?? throw new Win32Exception(NoSuchFile);
        return Process.Start(start)!;
    }

    /// <returns>The program's full path, or null if it is not installed.</returns>
    public static string? Find(string name) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Append(AppContext.BaseDirectory)
            .Select(folder => Path.Combine(folder, name))
            .FirstOrDefault(IsExecutable) is { } found ? Path.GetFullPath(found) : null;

    private static bool IsExecutable(string path)
    {
        try
        {
            return File.Exists(path) && (File.GetUnixFileMode(path) & Executable) != 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // a broken link
        }
    }
}
