namespace Skep.Docker;

/// <summary>Keeps a value one argument in a command that is printed for a user to run.</summary>
public static class ShellWord
{
    /// <summary>Whether a shell leaves the word as it is. History expansion ignores a single exclamation mark.</summary>
    public static bool IsPlain(string word) =>
        word == "!" || (word.Length > 0 && word.All(letter => char.IsAsciiLetterOrDigit(letter) || "=,._-/:@".Contains(letter)));

    public static string Quote(string word) => IsPlain(word) ? word : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
