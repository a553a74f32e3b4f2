using System.Text;
using System.Text.RegularExpressions;

namespace Skep.Images.Builds;

/// <summary>A pattern for paths in a build context, as in .dockerignore and in the sources of COPY.</summary>
internal sealed class PathPattern
{
    private static readonly char[] s_special = ['*', '?', '[', '\\'];

    private readonly Regex _regex;

    /// <summary>The names before the first one with a wildcard.</summary>
    private readonly string _prefix;

    /// <exception cref="ArgumentException">It has a malformed character class.</exception>
    public PathPattern(string pattern)
    {
        // No path leaves the context: a leading slash or .. stays at its root.
        Text = Path.GetFullPath($"/{pattern}").Trim('/');
        _prefix = string.Join('/', Text.Split('/').TakeWhile(name => name.IndexOfAny(s_special) < 0));
        _regex = new(Text.Length == 0 ? "" : $@"\A{ToRegex(Text)}(/|\z)", RegexOptions.Singleline);
    }

    /// <summary>Empty for the whole context.</summary>
    public string Text { get; }

    /// <summary>Whether it matches the path, or a folder above it.</summary>
    public bool Matches(string path) => _regex.IsMatch(path);

    /// <summary>Whether it may match something in the folder, without matching the folder.</summary>
    public bool MayMatchBelow(string folder) =>
        _prefix.StartsWith($"{folder}/", StringComparison.Ordinal)
        || (_prefix != Text && (_prefix.Length == 0 || $"{folder}/".StartsWith($"{_prefix}/", StringComparison.Ordinal))
            && (Text.Contains("**", StringComparison.Ordinal) || Text.Split('/').Length > folder.Split('/').Length));

    private static string ToRegex(string pattern)
    {
        var regex = new StringBuilder();
        for (var at = 0; at < pattern.Length;)
        {
            var (part, length) = pattern[at..] switch
            {
                ['*', '*'] => (".*", 2),
                ['*', '*', '/', ..] => ("(.*/)?", 3),
                ['*', '*', ..] => (at == 0 ? ".*" : "(.*/)?", 2),
                ['*', ..] => ("[^/]*", 1),
                ['?', ..] => ("[^/]", 1),
                ['\\', var escaped, ..] => (Regex.Escape($"{escaped}"), 2),
                ['[', ..] rest when rest.IndexOf(']', StringComparison.Ordinal) is > 0 and var end => (rest[..(end + 1)], end + 1),
                var rest => (Regex.Escape(rest[..1]), 1),
            };
            regex.Append(part);
            at += length;
        }
        return regex.ToString();
    }
}
