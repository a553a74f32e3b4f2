namespace Skep.Api.Routing;

/// <summary>
/// A path without version, such as "/services/{id}/update". A part in braces matches one non-empty segment. A last part such as "{id...}" matches the rest of the path.
/// Literal parts take precedence over parameters.
/// </summary>
internal sealed class RouteTemplate
{
    private readonly string[] _parts;

    public RouteTemplate(string text)
    {
        if (!text.StartsWith('/') || text.Contains('?')) throw new ArgumentException($"'{text}' is no route template", nameof(text));
        Text = text;
        _parts = text[1..].Split('/');
    }

    public string Text { get; }

    /// <summary>The sort key that puts the more exact template first: literals before parameters, from the left.</summary>
    public string Rank => string.Concat(_parts.Select(p => !p.StartsWith('{') ? '0' : p.EndsWith("...}", StringComparison.Ordinal) ? '2' : '1'));

    /// <summary>Returns the parameters' values if <paramref name="segments"/> match; else null.</summary>
    public IReadOnlyDictionary<string, string>? Match(string[] segments)
    {
        Dictionary<string, string>? values = null;
        for (var i = 0; i < _parts.Length; i++)
        {
            var part = _parts[i];
            if (i >= segments.Length || (segments[i].Length == 0 && part.Length > 0)) return null;
            if (part.Length == 0 || part[0] != '{')
            {
                if (part != segments[i]) return null;
                continue;
            }
            values ??= [];
            if (part.EndsWith("...}", StringComparison.Ordinal))
            {
                values[part[1..^4]] = string.Join('/', segments[i..]);
                return values;
            }
            values[part[1..^1]] = segments[i];
        }
        if (segments.Length != _parts.Length) return null;
        return values ?? (IReadOnlyDictionary<string, string>)System.Collections.ObjectModel.ReadOnlyDictionary<string, string>.Empty;
    }
}
