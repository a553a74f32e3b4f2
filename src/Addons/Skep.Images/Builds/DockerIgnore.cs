namespace Skep.Images.Builds;

/// <summary>The rules of a .dockerignore file. The last one that matches a path decides.</summary>
internal sealed class DockerIgnore(string text)
{
    private readonly List<(bool IsException, PathPattern Pattern)> _rules =
    [
        .. text.Split('\n')
            .Where(line => !line.StartsWith('#'))
            .Select(line => line.Trim())
            .Select(line => line is ['!', .. var rest] ? (true, new PathPattern(rest.Trim())) : (false, new PathPattern(line)))
            .Where(rule => rule.Item2.Text.Length > 0),
    ];

    public bool Ignores(string path) =>
        _rules.FindLast(rule => rule.Pattern.Matches(path)) is { Pattern: not null, IsException: false };

    /// <summary>Whether no exception can bring back anything in the folder.</summary>
    public bool IgnoresAllOf(string folder) =>
        Ignores(folder) && !_rules.Exists(rule => rule.IsException && rule.Pattern.MayMatchBelow(folder));
}
