using System.Text.RegularExpressions;

namespace Skep.Leader.Control.Templates;

/// <summary>One part of a template's action: a string, a number, a word, a field, a variable or a symbol.</summary>
internal readonly partial record struct TemplateToken(string Text, int At)
{
    /// <summary>What may stand directly after a word, a field or a variable, besides space and the closing braces.</summary>
    private const string Terminators = ".,|:()";

    public bool IsField => Text.Length > 1 && Text[0] == '.' && !char.IsAsciiDigit(Text[1]);

    public bool IsVariable => Text[0] == '$';

    public bool IsWord => char.IsLetter(Text[0]) || Text[0] == '_';

    public bool IsText => Text[0] is '"' or '`';

    /// <summary>Go's type of a constant; null for all else.</summary>
    public string? ConstantType => Text switch
    {
        ['"' or '`', ..] => "string",
        ['\'', ..] => "int",
        "true" or "false" => "bool",
        _ when !Text.Any(char.IsAsciiDigit) || IsWord || IsField || IsVariable => null,
        _ => Text.AsSpan().ContainsAny(".eEpP") && !Text.Contains('x', StringComparison.OrdinalIgnoreCase) ? "float64" : "int",
    };

    /// <summary>As Go names it in messages.</summary>
    public string Shown => Text == "." ? "<.>" : $"\"{Text.Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    /// <summary>True if there is no space between the two tokens, as in a field of a field.</summary>
    public bool Follows(TemplateToken other) => At == other.At + other.Text.Length;

    /// <summary>Reads the tokens up to the closing braces. Returns the position after them.</summary>
    /// <exception cref="FormatException">Go's message.</exception>
    public static int ReadAction(string text, int at, List<TemplateToken> tokens)
    {
        tokens.Clear();
        if (at + 1 < text.Length && text[at] == '-' && char.IsWhiteSpace(text[at + 1]))
            at++;
        while (true)
        {
            var part = Part().Match(text, at);
            if (!part.Success)
                throw TemplateCheck.Fault(text, at, MistakeAt(text, at));
            at += part.Length;
            if (part.Groups["end"].Success)
                return at;
            if (string.IsNullOrWhiteSpace(part.Value))
                continue;
            if (part.Groups["name"].Success && at < text.Length && !IsTerminated(text, at))
                throw TemplateCheck.Fault(text, at, $"bad character U+{(int)text[at]:X4} '{text[at]}'");
            tokens.Add(new TemplateToken(part.Value, part.Index));
        }
    }

    private static bool IsTerminated(string text, int at) =>
        char.IsWhiteSpace(text[at]) || Terminators.Contains(text[at], StringComparison.Ordinal) || string.CompareOrdinal(text, at, "}}", 0, 2) == 0;

    private static string MistakeAt(string text, int at) => at == text.Length ? "unclosed action" : text[at] switch
    {
        '"' => "unterminated quoted string, or one with an unknown escape",
        '`' => "unterminated raw quoted string",
        '\'' => "malformed character constant",
        >= '0' and <= '9' or '+' or '-' => $"bad number syntax: \"{text[at..Math.Min(at + 2, text.Length)]}\"",
        '/' when string.CompareOrdinal(text, at, "/*", 0, 2) == 0 => "unclosed comment",
        var c => $"unexpected \"{c}\" in command",
    };

    [GeneratedRegex("""
        \G(?>
          (?<end>(?:\s+-)?}})
        | \s+
        | "(?>[^"\\\n]|\\(?:[abfnrtv\\"]|x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}|[0-7]{3}))*"
        | `[^`]*`
        | '(?:[^'\\\n]|[\uD800-\uDBFF][\uDC00-\uDFFF]|\\(?:[abfnrtv\\']|x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}|[0-7]{3}))'
        | [+-]?(?:0[xX][0-9a-fA-F_]+(?:\.[0-9a-fA-F_]*)?(?:[pP][+-]?[0-9_]+)?|0[bBoO][0-7_]+|(?:[0-9][0-9_]*(?:\.[0-9_]*)?|\.[0-9][0-9_]*)(?:[eE][+-]?[0-9_]+)?)i?(?!\w)
        | (?<name>[.$]?[\p{L}_]\w*)
        | :=|[$.,|()=]
        )
        """, RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Part();
}
