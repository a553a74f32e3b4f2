namespace Skep.View;

/// <summary>The words that a person types to find something in a list.</summary>
public sealed class RowFilter
{
    private readonly string[] _wanted;
    private readonly string[] _unwanted;

    /// <param name="text">See <see cref="RowQuery"/>.</param>
    public RowFilter(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        _unwanted = [.. words.Where(word => word.Length > 1 && word[0] == '-').Select(word => word[1..])];
        _wanted = [.. words.Where(word => word[0] != '-')];
    }

    public bool IsEmpty => _wanted.Length + _unwanted.Length == 0;

    public bool Passes(params ReadOnlySpan<string> columns)
    {
        foreach (var word in _wanted)
        {
            if (!IsIn(word, columns))
                return false;
        }
        foreach (var word in _unwanted)
        {
            if (IsIn(word, columns))
                return false;
        }
        return true;
    }

    private static bool IsIn(string word, ReadOnlySpan<string> columns)
    {
        foreach (var column in columns)
        {
            if (column.Contains(word, StringComparison.OrdinalIgnoreCase))
                return true;
        }
        return false;
    }
}
