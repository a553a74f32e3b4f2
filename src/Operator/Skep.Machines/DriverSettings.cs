namespace Skep.Machines;

/// <summary>A setting that a driver knows.</summary>
/// <param name="Default">Its value where nobody has set it; null for none.</param>
public sealed record MachineSetting(string Key, string? Default = null)
{
    /// <summary>Whether it must not be shown, nor written to a file unless somebody asks for it.</summary>
    public bool IsSecret { get; init; }
}

/// <summary>The values that hold for a driver: first the environment's, then the template's, then the defaults.</summary>
internal sealed class DriverSettings
{
    private readonly string _driver;
    private readonly Dictionary<string, string?> _values;

    /// <exception cref="CommandException">The template has a key that the driver does not know.</exception>
    public DriverSettings(string driver, IReadOnlyList<MachineSetting> known, MachineTemplate template, Func<string, string?> environment)
    {
        _driver = driver;
        var unknown = template.Settings.Keys.Where(key => !known.Any(setting => Variable(setting.Key) == Variable(key))).ToList();
        if (unknown.Count > 0)
            throw new CommandException($"the driver {driver} has no setting '{unknown[0]}'. Its settings are {string.Join(", ", known.Select(setting => setting.Key))}");
        _values = known.ToDictionary(setting => setting.Key, setting => environment(Variable(setting.Key)) is { Length: > 0 } value ? value : template.Settings.GetValueOrDefault(setting.Key) ?? setting.Default);
    }

    /// <summary>The value; null if it is not set.</summary>
    public string? Find(string key) => _values[key] is { Length: > 0 } value ? value : null;

    /// <exception cref="CommandException">It is not set.</exception>
    public string this[string key] => Find(key) ?? throw new CommandException($"the driver {_driver} needs the setting {key}: set it in the template, or in the environment as {Variable(key)}");

    /// <exception cref="CommandException">It is no port.</exception>
    public int? Port(string key) => Find(key) switch
    {
        null => null,
        var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and <= 65535 => port,
        var text => throw new CommandException(
            $"invalid {key} '{text}' for the {_driver} driver: use a port from 1 to 65535"),
    };

    private string Variable(string key) => $"{_driver}_{key}".Replace('-', '_').ToUpperInvariant();
}
