using System.Text;

namespace Skep.Cli;

/// <summary>Reads a secret from standard input, or from the terminal without showing it. Arguments would be seen by other users of the host.</summary>
internal static class HiddenInput
{
    /// <returns>Null if there is nothing.</returns>
    public static string? Ask(string prompt)
    {
        if (!Console.IsInputRedirected)
            Console.Error.Write(prompt);
        return (Console.IsInputRedirected ? Console.ReadLine() : ReadKeys())?.Trim() is { Length: > 0 } text ? text : null;
    }

    private static string ReadKeys()
    {
        var text = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key != ConsoleKey.Backspace)
                text.Append(key.KeyChar);
            else if (text.Length > 0)
                text.Length--;
        }
        Console.Error.WriteLine();
        return text.ToString();
    }
}
