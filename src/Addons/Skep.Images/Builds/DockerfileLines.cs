using System.Text.RegularExpressions;

namespace Skep.Images.Builds;

/// <summary>An instruction of a Dockerfile.</summary>
/// <param name="Name">In upper case.</param>
/// <param name="Flags">The leading words that begin with --.</param>
internal sealed record Instruction(string Name, IReadOnlyList<string> Flags, IReadOnlyList<string> Words)
{
    public IEnumerable<string> Flag(string name) => Flags
        .Where(flag => flag.StartsWith($"--{name}=", StringComparison.Ordinal))
        .Select(flag => flag[(name.Length + 3)..].Replace("\"", "", StringComparison.Ordinal));
}

/// <summary>Splits a Dockerfile into instructions, without comments, line continuations and here-documents.</summary>
internal static partial class DockerfileLines
{
    public static IEnumerable<Instruction> Parse(string text)
    {
        var escape = Directive(text, "escape") is [var chosen] ? chosen : '\\';
        var lines = text.ReplaceLineEndings("\n").Split('\n');
        var joined = "";
        for (var at = 0; at < lines.Length; at++)
        {
            var line = lines[at].TrimEnd();
            if (line.TrimStart() is "" or ['#', ..])
                continue;
            if (line.EndsWith(escape))
            {
                joined += line[..^1];
                continue;
            }
            var instruction = InstructionOf(joined + line);
            joined = "";
            yield return instruction;
            if (instruction.Name is "RUN" or "COPY" or "ADD" or "ONBUILD")
                at = EndOfHereDocuments(instruction, lines, at);
        }
        if (joined.Trim().Length > 0)
            yield return InstructionOf(joined);
    }

    /// <summary>The value of a parser directive, such as # syntax=…; null if there is none.</summary>
    public static string? Directive(string text, string name) => text.Split('\n')
        .Select(line => DirectiveLine().Match(line))
        .TakeWhile(match => match.Success)
        .FirstOrDefault(match => match.Groups["name"].Value.Equals(name, StringComparison.OrdinalIgnoreCase))?
        .Groups["value"].Value;

    private static Instruction InstructionOf(string line)
    {
        var words = Word().Matches(line).Select(word => word.Value).ToList();
        var flags = words.Skip(1).TakeWhile(word => word.StartsWith("--", StringComparison.Ordinal)).ToList();
        return new(words[0].ToUpperInvariant(), flags, words[(1 + flags.Count)..]);
    }

    private static int EndOfHereDocuments(Instruction instruction, string[] lines, int at)
    {
        foreach (var start in instruction.Words.Select(word => HereDocument().Match(word)).Where(match => match.Success))
            at = Math.Max(at, Array.FindIndex(lines, at + 1, line => line.TrimStart('\t') == start.Groups["end"].Value));
        return at;
    }

    [GeneratedRegex(@"^\s*#\s*(?<name>[a-zA-Z]\w*)\s*=\s*(?<value>.+?)\s*$")]
    private static partial Regex DirectiveLine();

    [GeneratedRegex("""("(\\.|[^"\\])*"|'[^']*'|\S)+""")]
    private static partial Regex Word();

    [GeneratedRegex("""^\d*<<-?["']?(?<end>[^<"']+)["']?$""")]
    private static partial Regex HereDocument();
}
