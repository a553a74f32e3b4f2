using Skep.Client;

namespace Skep.Cli;

/// <summary>Asks the user whether to go on.</summary>
internal static class Agreement
{
    /// <exception cref="CommandException">The user does not agree, or nobody can be asked.</exception>
    public static void Ask()
    {
        if (Console.IsInputRedirected)
            throw new CommandException("cannot ask for confirmation: stdin is not a terminal. Use --yes");
        Console.Error.Write("Continue? [y/N] ");
        if (Console.ReadLine()?.Trim().ToUpperInvariant() is not ("Y" or "YES"))
            throw new CommandException("canceled, nothing was changed");
    }
}
