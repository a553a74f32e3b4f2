namespace Skep.Hosts.Faults;

/// <summary>The KEY=VALUE lines of a host's script. They are shown on a terminal, so they lose their control characters.</summary>
internal sealed class HostOutput(IEnumerable<string> lines)
{
    /// <summary>A shell function that prints the lines of its input for <see cref="List"/>.</summary>
    public const string ListFunction = """
        list() { awk -v key="$1" 'NR < 1000 { printf "%s.%03d=%s\n", key, NR, substr($0, 1, 1000) }'; }
        """;

    private readonly Dictionary<string, string> _values = lines
        .Select(line => string.Concat(line.Where(letter => !char.IsControl(letter))).Split('=', 2, StringSplitOptions.TrimEntries))
        .Where(parts => parts is [_, [_, ..]])
        .DistinctBy(parts => parts[0])
        .ToDictionary(parts => parts[0], parts => parts[1]);

    /// <summary>Null if the value is missing or empty.</summary>
    public string? this[string key] => _values.GetValueOrDefault(key);

    /// <returns>0 for anything but a number.</returns>
    public static long Number(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;

    public bool Has(string key) => _values.ContainsKey(key);

    public IEnumerable<string> List(string key) => _values
        .Where(pair => pair.Key.StartsWith($"{key}.", StringComparison.Ordinal))
        .OrderBy(pair => pair.Key, StringComparer.Ordinal)
        .Select(pair => pair.Value);
}
