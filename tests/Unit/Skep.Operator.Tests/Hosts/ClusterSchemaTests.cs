using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Skep.Client;
using Skep.Hosts;
using Xunit;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Skep.UnitTests.Hosts;

/// <summary>Editors check cluster.yaml by docs/cluster.schema.json, and skep by its own reader. Both must say the same.</summary>
public sealed class ClusterSchemaTests
{
    private static readonly JsonNode Schema = JsonNode.Parse(File.ReadAllText(Path.Combine(SourceTree.Root, "docs/cluster.schema.json")))!;

    [Theory]
    [InlineData("version: 1\nname: prod", true)]
    [InlineData("version: 2", false)]
    [InlineData("name: x", false)]
    [InlineData("name: ${NAME}", true)]
    [InlineData("stock: true", true)]
    [InlineData("stock: True", true)]
    [InlineData("stock: 'false'", true)]
    [InlineData("stock: yes", false)]
    [InlineData("engine: 28", true)]
    [InlineData("engine: 26.1\nskep: 0.1.0", true)]
    [InlineData("engine: [28]", false)]
    [InlineData("settings: {log-level: debug, tlsverify: true, port: 7}", true)]
    [InlineData("settings: debug", false)]
    [InlineData("tls: all", true)]
    [InlineData("tls: some", false)]
    [InlineData("tls: ${NAME:-all}", true)]
    [InlineData("workers: {driver: local, count: 3, disk: ssd, site: ams}", true)]
    [InlineData("workers:\n  driver: local\n  count: ${N}", true)]
    [InlineData("workers: {driver: local, count: many}", false)]
    [InlineData("workers: {driver: local, count: 20001}", false)]
    [InlineData("workers: [{driver: local, count: 3}, {driver: ssh, count: 3, name: db}]", true)]
    [InlineData("workers: {count: 3}", false)]
    [InlineData("hosts:", true)]
    [InlineData("hosts: [a, {ssh: b, role: manager, availability: drain, labels: {rack: 7, ssd: true}}]", true)]
    [InlineData("hosts:\n  - ssh: b\n    role: ${ROLE:-worker}", true)]
    [InlineData("hosts: [{ssh: b, role: boss}]", false)]
    [InlineData("hosts: [{role: manager}]", false)]
    [InlineData("hosts: [{ssh: b, rolle: manager}]", false)]
    [InlineData("hosts: a", false)]
    [InlineData("addons: {registry: true, edge: {email: a@b.test, constraint: [a==b]}, monitor: false}", true)]
    [InlineData("addons: {registry: false}", false)]
    [InlineData("addons: {edge: maybe}", false)]
    [InlineData("addons: {proxy: true}", false)]
    [InlineData("workres: 1", false)]
    public void The_schema_and_the_reader_agree(string text, bool isValid)
    {
        Assert.Equal(isValid, Fits(Schema, Read(text)));
        Assert.Equal(isValid, Record.Exception(() => ClusterFile.Parse(text, "cluster.yaml", name => name == "N" ? "3" : name == "NAME" ? "all" : null)) is null);
    }

    [Fact]
    public void Both_know_the_same_keys()
    {
        Assert.Equal(Keys("nothing: 1"), Schema["properties"]!.AsObject().Select(key => key.Key).Order());
        Assert.Equal(Keys("hosts: [{nothing: 1}]"), Schema["properties"]!["hosts"]!["items"]!["anyOf"]![1]!["properties"]!.AsObject().Select(key => key.Key).Order());

        static IEnumerable<string> Keys(string wrong) => Assert.Throws<CommandException>(() => ClusterFile.Parse(wrong, "cluster.yaml", _ => null)).Message.Split("Valid keys: ")[1].Split(", ").Order();
    }

    /// <summary>As much of JSON Schema as the file uses.</summary>
    private static bool Fits(JsonNode schema, JsonNode? value) => schema.AsObject().All(rule => rule.Key switch
    {
        "$ref" => Fits(rule.Value!.GetValue<string>().Split('/')[1..].Aggregate(Schema, (node, key) => node[key]!), value),
        "anyOf" => rule.Value!.AsArray().Any(other => Fits(other!, value)),
        "const" => JsonNode.DeepEquals(rule.Value, value),
        "enum" => rule.Value!.AsArray().Any(other => JsonNode.DeepEquals(other, value)),
        "type" => (rule.Value is JsonArray types ? types.Select(type => type!.GetValue<string>()) : [rule.Value!.GetValue<string>()]).Any(type => IsOf(type, value)),
        "pattern" => Regex.IsMatch(value!.GetValue<string>(), rule.Value!.GetValue<string>()),
        "minimum" => value!.GetValue<double>() >= rule.Value!.GetValue<double>(),
        "maximum" => value!.GetValue<double>() <= rule.Value!.GetValue<double>(),
        "required" => value is not JsonObject given || rule.Value!.AsArray().All(key => given.ContainsKey(key!.GetValue<string>())),
        "items" => value is not JsonArray list || list.All(item => Fits(rule.Value!, item)),
        "properties" => value is not JsonObject given || given.All(pair => rule.Value![pair.Key] is not { } property || Fits(property, pair.Value)),
        "additionalProperties" => value is not JsonObject given || given.Where(pair => schema["properties"]?[pair.Key] is null).All(pair => rule.Value is JsonObject other && Fits(other, pair.Value)),
        "$schema" or "$defs" or "title" or "description" or "default" => true,
        var key => throw new NotSupportedException(key),
    });

    private static bool IsOf(string type, JsonNode? value) => type switch
    {
        "null" => value is null,
        "object" => value is JsonObject,
        "array" => value is JsonArray,
        "string" => value is JsonValue text && text.TryGetValue<string>(out _),
        "boolean" => value is JsonValue flag && flag.TryGetValue<bool>(out _),
        "number" => value is JsonValue number && number.TryGetValue<double>(out _),
        "integer" => value is JsonValue whole && whole.TryGetValue<double>(out var amount) && amount == Math.Truncate(amount),
        _ => throw new NotSupportedException(type),
    };

    /// <summary>YAML as editors read it.</summary>
    private static JsonNode? Read(string text)
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(text));
        return Of(yaml.Documents[0].RootNode);

        static JsonNode? Of(YamlNode node) => node switch
        {
            YamlMappingNode mapping => new JsonObject(mapping.Children.Select(pair => KeyValuePair.Create(((YamlScalarNode)pair.Key).Value!, Of(pair.Value)))),
            YamlSequenceNode list => new JsonArray([.. list.Children.Select(Of)]),
            YamlScalarNode { Style: ScalarStyle.Plain, Value: var plain } => plain switch
            {
                null or "" or "~" or "null" => null,
                "true" or "True" or "TRUE" => JsonValue.Create(true),
                "false" or "False" or "FALSE" => JsonValue.Create(false),
                _ when double.TryParse(plain, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) => JsonValue.Create(number),
                _ => JsonValue.Create(plain),
            },
            _ => JsonValue.Create(((YamlScalarNode)node).Value),
        };
    }
}
