using System.Text.RegularExpressions;

namespace Skep.Hosts;

public static partial class ClusterFile
{
    /// <summary>Text that was copied from a web page has such spaces. YAML takes them for letters, and fails elsewhere or never.</summary>
    /// <exception cref="CommandException">One is where YAML needs an ordinary space, or at the end of a value.</exception>
    private static void CheckSpaces(string text, string name)
    {
        foreach (var (index, line) in text.Split('\n').Index())
        {
            if (MisplacedSpace().Match(QuoteOrComment().Replace(line, "")) is not { Success: true, Value: [var space] })
                continue;
            var kind = space is '\u00A0' or '\u202F' ? "a no-break space" : "an invisible character";
            throw new CommandException($"{name}:{index + 1}: this line has {kind} (U+{(int)space:X4}). Replace it with an ordinary space");
        }
    }

    [GeneratedRegex("""
        (?<=")[^"]*(?=")|(?<=')[^']*(?=')|(^|[ \t])#.*
        """)]
    private static partial Regex QuoteOrComment();

    [GeneratedRegex(@"(?<=^[ -]*|[:,] *)[\p{Zs}\u200B-[ ]]|[\p{Zs}\u200B-[ ]](?=\s*($|#))")]
    private static partial Regex MisplacedSpace();
}
