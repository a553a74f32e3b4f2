namespace Skep.View;

/// <summary>Shows as much of a command as cannot be secret: the program and the names of options.</summary>
internal static class CommandWords
{
    private const string Hidden = "…";

    /// <summary>Programs have short names with hardly a digit. Passwords and tokens have not.</summary>
    private const int LongestProgram = 24;
    private const int MostDigits = 2;

    public static string Of(IReadOnlyList<string> words)
    {
        var shown = new List<string>();
        foreach (var word in words.Select((word, index) => index == 0 && IsProgram(word) ? word : OptionOf(word)))
        {
            if (word != Hidden || shown is not [.., Hidden])
                shown.Add(word);
        }
        return string.Join(' ', shown);
    }

    private static bool IsProgram(string word) =>
        word.StartsWith('/') ? !word.Contains('=', StringComparison.Ordinal)
        : word.Length <= LongestProgram && word.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter is '.' or '_' or '-' or '/') && !word.StartsWith('-') && word.Count(char.IsAsciiDigit) <= MostDigits;

    private static string OptionOf(string word)
    {
        if (!word.StartsWith('-') || word.Length < 2)
            return Hidden;
        // What follows a short option may be its value: -psecret.
        if (word[1] != '-')
            return word.Length == 2 ? word : word[..2] + Hidden;
        var equals = word.IndexOf('=', StringComparison.Ordinal);
        return equals < 0 ? word : word[..(equals + 1)] + Hidden;
    }
}
