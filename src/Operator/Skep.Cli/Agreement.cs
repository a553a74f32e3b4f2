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
        if (!IsGiven("Continue?"))
            throw new CommandException("canceled, nothing was changed");
    }

    /// <summary>For offers, which the user may decline without an error.</summary>
    public static bool IsGiven(string question)
    {
        Console.Error.Write($"{question} [y/N] ");
        return Console.ReadLine()?.Trim().ToUpperInvariant() is "Y" or "YES";
    }
}
