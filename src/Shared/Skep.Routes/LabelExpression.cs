using System.Text.RegularExpressions;

namespace Skep.Routes;

/// <summary>Regular expressions in labels, as Go writes them. Whatever they are, they take time in proportion to the text.</summary>
internal static class LabelExpression
{
    private const int LargestAutomaton = 5_000;

    // Otherwise (a{1000}){1000} fills the memory.
    static LabelExpression() => AppContext.SetData("REGEX_NONBACKTRACKING_MAX_AUTOMATA_SIZE", LargestAutomaton);

    /// <exception cref="FormatException">It is none, or has what cannot be found in such time.</exception>
    public static Regex Read(string text, RegexOptions options = RegexOptions.None)
    {
        if (text.Contains("[[:", StringComparison.Ordinal))
            throw new FormatException($"'{text}' has an unsupported class such as [:alpha:]: write [a-zA-Z]");
        try
        {
            return new Regex(text.Replace("(?P<", "(?<", StringComparison.Ordinal), RegexOptions.NonBacktracking | RegexOptions.CultureInvariant | options);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new FormatException($"invalid or unsupported regular expression '{text}': {e.Message}", e);
        }
    }
}
