using System.Globalization;
using System.Text.RegularExpressions;

namespace Skep.Compose;

/// <summary>Finds in the files of a project what editors, chats and web pages make of them. A reader of YAML says something else about it, or takes it for text.</summary>
public static partial class SourceFaults
{
    /// <summary>Quotes that mark no text, so that they become part of it.</summary>
    /// <returns>Like compose.yaml:7: and what is wrong there; null if nothing is.</returns>
    public static string? Silent(string name, string text) => Find(name, text, line =>
        TypographicQuotes().Match(line) is { Success: true } match ? $"{match.Groups["value"].Value} has typographic quotes, which would be part of the value: write \"…\" (or \"“…”\" if they belong to it)" : null);

    /// <summary>What a reader refuses without a word of the cause.</summary>
    /// <inheritdoc cref="Silent"/>
    public static string? Loud(string name, string text) => Find(name, text, line => line.TrimStart(' ') switch
    {
        ['\t', .. var rest] when rest.Trim().Length > 0 && rest.TrimStart()[0] != '#' =>
            "a tab indents this line, but YAML allows only spaces",
        ['`', '`', '`', ..] => "``` is a Markdown code fence, not YAML: remove the line",
        ['–' or '—', ..] => "a typographic dash begins this line, but a YAML list needs a hyphen (-)",
        var content when content.Contains('\u00a0', StringComparison.Ordinal) =>
            "this line has a no-break space, as in text copied from a web page. Replace it with an ordinary space",
        _ => null,
    });

    private static string? Find(string name, string text, Func<string, string?> fault)
    {
        foreach (var (index, line) in text.Split('\n').Index())
        {
            if (fault(line) is { } found)
                return string.Create(CultureInfo.InvariantCulture, $"{name}:{index + 1}: {found}");
        }
        return null;
    }

    [GeneratedRegex("(^\\s*- +|: +|=)(?<value>[“”„‘’‚][^“”„‘’‚]*[“”‘’])\\s*(#.*)?$")]
    private static partial Regex TypographicQuotes();
}
