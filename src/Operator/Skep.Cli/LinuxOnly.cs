using System.CommandLine;
using Skep.Client;

namespace Skep.Cli;

/// <summary>Stands for the commands that need Linux, on other systems.</summary>
internal static class LinuxOnly
{
    public static Command Command(string name) =>
        new Command(name, "Available only on Linux.") { TreatUnmatchedTokensAsErrors = false }
            .Does(_ => throw new CommandException($"'{name}' is available only on Linux. Run it on a manager"));
}
