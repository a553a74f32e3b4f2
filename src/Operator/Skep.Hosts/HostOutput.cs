namespace Skep.Hosts;

/// <summary>The KEY=VALUE lines of a host's inspection. They are shown on a terminal, so they lose their control characters.</summary>
internal sealed class HostOutput(string text, char separator = '\n')
{
    private readonly ILookup<string, string> _values = text.Split(separator)
        .Select(line => string.Concat(line.Where(letter => !char.IsControl(letter))).Split('=', 2, StringSplitOptions.TrimEntries))
        .Where(parts => parts is [_, [_, ..]])
        .ToLookup(parts => parts[0], parts => parts[1]);

    /// <summary>The first value that is not empty; null if there is none.</summary>
    public string? this[string key] => _values[key].FirstOrDefault();

    /// <returns>0 for anything but a number.</returns>
    public static long Number(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <returns>Null for anything but digits.</returns>
    public static int? Count(string? text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n) ? n : null;

    public bool Has(string key) => _values.Contains(key);

    /// <summary>The distinct values of a key that is printed many times, in order.</summary>
    public List<string> All(string key) => [.. _values[key].Distinct().Order(StringComparer.Ordinal)];

    public string[] Items(string key, char between = ' ') =>
        this[key]?.Split(between, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];

    /// <summary>The lines that the shell function "list" has numbered.</summary>
    public IEnumerable<string> List(string key) => _values
        .Where(values => values.Key.StartsWith($"{key}.", StringComparison.Ordinal))
        .OrderBy(values => values.Key, StringComparer.Ordinal)
        .Select(values => values.First());
}
