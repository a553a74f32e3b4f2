namespace Skep.Compose;

/// <summary>Finds where something stands in Compose files. The keys alone are read, which is enough for a place.</summary>
public static class SourcePlace
{
    /// <param name="files">The names and the texts of the files, as they are merged.</param>
    /// <param name="place">See <see cref="Finding.Place"/>.</param>
    /// <returns>Like compose.yaml:7. What stands nowhere, because it was merged from elsewhere, is found at what holds it; null if nothing of it is there.</returns>
    public static string? Of(IReadOnlyList<(string Name, string Text)> files, string place)
    {
        var (found, length) = ((string?)null, 0);
        foreach (var (name, text) in files)
        {
            var above = new Stack<(int Indent, string Path)>();
            foreach (var (index, line) in text.Split('\n').Index())
            {
                var content = line.TrimStart(' ');
                var end = content.IndexOf(':', StringComparison.Ordinal);
                if (end <= 0 || content[0] is '#' or '-')
                    continue;
                var indent = line.Length - content.Length;
                while (above.TryPeek(out var last) && last.Indent >= indent)
                    above.Pop();
                var key = content[..end].Trim().Trim('"', '\'');
                var path = above.TryPeek(out var parent) ? $"{parent.Path}.{key}" : key;
                above.Push((indent, path));
                // A later file counts more, as in the merge.
                if (path.Length >= length && (place == path || place.StartsWith(path + ".", StringComparison.Ordinal)))
                    (found, length) = (string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{name}:{index + 1}"), path.Length);
            }
        }
        return found;
    }
}
