namespace Skep.EndToEnd.Compose;

public enum Support
{
    /// <summary>The container sees what it sees with docker compose up.</summary>
    Same,

    /// <summary>The plan asks for a host with the runtime wrapper. lab/host-access compares these with Compose.</summary>
    Granted,

    /// <summary>It runs, and the plan has a note that names the key.</summary>
    Noted,

    /// <summary>The plan refuses it, and names the key.</summary>
    Refused,
}

/// <summary>One use of a service key of the Compose Specification.</summary>
/// <param name="Value">As YAML on one line.</param>
/// <param name="Probe">A shell command whose output must be the same, or after "inspect" a format for docker inspect.</param>
/// <param name="Variant">What this use is, if the key has several.</param>
public sealed record KeyCase(string Key, string Value, Support Support = Support.Same, string Probe = "", string Variant = "")
{
    /// <summary>More keys that this one needs.</summary>
    public string With { get; init; } = "";

    /// <summary>A shell command that changes the container's files before the project is edited.</summary>
    public string Write { get; init; } = "";

    public string Service => string.Concat($"{Key}{(Variant.Length > 0 ? "-" : "")}{Variant}".Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-'))
        .ToLowerInvariant().Trim('-');

    public string Title => $"`{Key}`{(Variant.Length > 0 ? $" ({Variant})" : "")}";

    public string Yaml(string round)
    {
        List<string> keys = [$"{Key}: {Value}", .. With.Length > 0 ? [With] : Array.Empty<string>()];
        bool Has(string key) => keys.Exists(line => line.StartsWith($"{key}:", StringComparison.Ordinal));
        // The label makes both replace each container when the project is edited.
        (string Key, string Value)[] defaults = [("image", "probe:1"), ("labels", $"{{ round: '{round}' }}"), ("stop_signal", "SIGKILL")];
        keys.AddRange(defaults.Where(pair => !Has(pair.Key)).Select(pair => $"{pair.Key}: {pair.Value}"));
        return $"  {Service}:\n{string.Concat(keys.Select(line => $"    {line}\n"))}";
    }
}
