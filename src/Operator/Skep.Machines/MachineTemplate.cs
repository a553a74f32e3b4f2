using System.Text.Encodings.Web;
using System.Text.Json;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Skep.Machines;

/// <summary>What somebody has set for a driver, by key. Dashes and underscores in keys are the same.</summary>
public sealed class MachineTemplate
{
    public static readonly MachineTemplate Empty = new([]);

    private readonly Dictionary<string, string> _settings;

    private MachineTemplate(IEnumerable<KeyValuePair<string, string>> settings) => _settings = new Dictionary<string, string>(settings, new KeyComparer());

    /// <summary>The keys and values as they were written.</summary>
    public IReadOnlyDictionary<string, string> Settings => _settings;

    /// <summary>Reads the form <c>DRIVER: {key: value}</c>, which is also that of belt's <c>.belt/NAME/config.yaml</c>.</summary>
    /// <param name="name">The name of the file, for messages.</param>
    /// <returns>A template for each driver in the text.</returns>
    /// <exception cref="CommandException">The text has another form. The message names the line.</exception>
    public static IReadOnlyDictionary<string, MachineTemplate> Parse(string text, string name)
    {
        CommandException Wrong(Mark place, string message) => new($"{name}:{place.Line}: {message}");
        Dictionary<string, YamlNode> Mapping(YamlNode node, string what) => node switch
        {
            YamlMappingNode mapping => mapping.Children.ToDictionary(pair => (pair.Key as YamlScalarNode)?.Value ?? throw Wrong(pair.Key.Start,
                "a key must be a plain string"), pair => pair.Value),
            YamlScalarNode { Value: null or "" } => [],
            _ => throw Wrong(node.Start, $"{what} needs keys and values, as in digitalocean: {{region: nyc3}}"),
        };
        try
        {
            var yaml = new YamlStream();
            yaml.Load(new StringReader(text));
            var drivers = yaml.Documents.Count == 0 ? [] : Mapping(yaml.Documents[0].RootNode, "the file");
            return drivers.ToDictionary(driver => driver.Key, driver => new MachineTemplate(Mapping(driver.Value, driver.Key)
                .Select(pair => KeyValuePair.Create(pair.Key, (pair.Value as YamlScalarNode)?.Value ?? throw Wrong(pair.Value.Start, $"{pair.Key} needs one value")))));
        }
        catch (YamlException e)
        {
            throw Wrong(e.Start, e.Message);
        }
        catch (ArgumentException)
        {
            throw new CommandException($"{name}: duplicate key");
        }
    }

    /// <summary>The text that <see cref="Parse"/> reads.</summary>
    public string Write(string driver) =>
        $"{driver}:{(_settings.Count == 0 ? " {}" : "")}\n" + string.Concat(_settings.Select(pair => $"  {pair.Key}: \"{JsonEncodedText.Encode(pair.Value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"\n"));

    /// <summary>The same template with one value changed or added.</summary>
    public MachineTemplate With(string key, string value) => new([.. _settings.Where(pair => !_settings.Comparer.Equals(pair.Key, key)), KeyValuePair.Create(key, value)]);

    private sealed class KeyComparer : IEqualityComparer<string>
    {
        public bool Equals(string? x, string? y) => x?.Replace('-', '_') == y?.Replace('-', '_');

        public int GetHashCode(string key) => key.Replace('-', '_').GetHashCode(StringComparison.Ordinal);
    }
}
