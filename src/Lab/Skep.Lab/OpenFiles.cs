using Skep.Work;

namespace Skep.Lab;

/// <summary>Raises the limit on open files. Each agent holds a connection, and common limits are far below thousands.</summary>
internal static class OpenFiles
{
    /// <summary>Raises the limit to at least this number.</summary>
    /// <exception cref="CommandException">The limit cannot be raised. The message says what to do.</exception>
    public static void Allow(int files)
    {
        OpenFileLimit.Raise();
        if (!OpenFileLimit.TryRaiseTo((ulong)files))
        {
            throw new CommandException($"{files} open files are needed and {OpenFileLimit.Current} allowed; "
                + $"run as root, or raise the limit first: ulimit -n {files}");
        }
    }
}
