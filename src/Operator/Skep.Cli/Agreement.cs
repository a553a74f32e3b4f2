using Skep.Client;

namespace Skep.Cli;

/// <summary>Asks the user whether to go on.</summary>
internal static class Agreement
{
    /// <exception cref="CommandException">The user does not agree, or nobody can be asked.</exception>
    public static void Ask()
    {
        if (Console.IsInputRedirected)
            throw new CommandException("nobody can be asked here. If you agree, add --yes");
        Console.Error.Write("Go on? [y/N] ");
        if (Console.ReadLine()?.Trim().ToUpperInvariant() is not ("Y" or "YES"))
            throw new CommandException("nothing was changed");
    }
}
