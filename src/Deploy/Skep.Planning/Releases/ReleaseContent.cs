using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Docker.Json;

namespace Skep.Planning.Releases;

/// <summary>
/// The data of a release's config: gzipped JSON, with specs as in the Docker API. Later formats only add fields.
/// </summary>
public static class ReleaseContent
{
    /// <summary>Stock managers accept no larger config.</summary>
    public const int MaxBytes = 500 * 1024;

    private const int Format = 1;
    private const int MaxExpandedBytes = 64 << 20;

    /// <summary>
    /// A release up to this size includes its configs' content, so that it can restore them after docker stack rm.
    /// </summary>
    private const int MaxBytesWithConfigs = 100 * 1024;

    /// <param name="journal">It loses its changes if they do not fit.</param>
    public static byte[] Write(Deployment deployment, ReleaseJournal? journal = null)
    {
        var json = ToJson(deployment);
        // Outside ToJson, because another node alone makes no new release.
        json["bindNodes"] = new JsonObject(deployment.Services.Where(service => service.BindNode is not null)
            .Select(service => KeyValuePair.Create(service.Key, (JsonNode?)service.BindNode)));
        json["configData"] = new JsonObject(deployment.Configs.Where(config => config.Content.Length > 0)
            .Select(config => KeyValuePair.Create(config.Name, (JsonNode?)Convert.ToBase64String(config.Content))));
        var packed = Pack(json);
        if (packed.Length > MaxBytesWithConfigs)
        {
            json.Remove("configData");
            packed = Pack(json);
        }
        ReleaseJournal[] choices = journal is null ? [] : [journal, new(journal.Began, RecoveryDoubt.TooLarge, [])];
        foreach (var choice in choices)
        {
            json["undo"] = ToJson(choice);
            if (Pack(json) is { Length: <= MaxBytes } withJournal)
                return withJournal;
        }
        return packed;
    }

    /// <returns>Null if the data has none, or is damaged.</returns>
    public static ReleaseJournal? ReadJournal(byte[] data) => Read(data, json => json["undo"] is not { } undo ? null : new ReleaseJournal(
        (long?)undo["began"] ?? throw new JsonException(),
        Enum.Parse<RecoveryDoubt>(Text(undo["doubt"])),
        List(undo["changes"], change => (SpecIn(change["former"]), SpecIn(change["wanted"])) is var (former, wanted) and not (null, null)
            ? new ServiceChange(former, wanted)
            : throw new JsonException())));

    public static bool AreEqual(Deployment? first, Deployment second) =>
        first is not null && second is not null && JsonNode.DeepEquals(ToJson(first), ToJson(second));

    private static byte[] Pack(JsonObject json)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal))
        using (var writer = new Utf8JsonWriter(gzip))
            json.WriteTo(writer);
        return packed.ToArray();
    }

    /// <returns>Null if the data is damaged.</returns>
    internal static Deployment? Read(string project, byte[] data) => Read(data, json => FromJson(project, json));

    private static T? Read<T>(byte[] data, Func<JsonNode, T?> convert)
        where T : class
    {
        try
        {
            using var gzip = new GZipStream(new MemoryStream(data), CompressionMode.Decompress);
            using var expanded = new MemoryStream();
            var buffer = new byte[16 * 1024];
            for (int count; expanded.Length < MaxExpandedBytes && (count = gzip.Read(buffer)) > 0;)
                expanded.Write(buffer, 0, count);
            expanded.Position = 0;
            return convert(JsonNode.Parse(expanded) ?? throw new JsonException());
        }
        catch (Exception e) when (e is InvalidDataException or JsonException or InvalidOperationException
            or ArgumentException or FormatException)
        {
            return null;
        }
    }

    private static JsonObject ToJson(Deployment deployment) => new()
    {
        ["format"] = Format,
        ["addon"] = deployment.IsAddon,
        ["hasRoutes"] = deployment.HasAddresses,
        ["inactive"] = Array(deployment.Inactive.Order(StringComparer.Ordinal), name => name),
        ["networks"] = Array(deployment.Networks.OrderBy(network => network.Name, StringComparer.Ordinal), Serialize),
        ["configs"] = Array(deployment.Configs.Select(config => config.Name).Order(StringComparer.Ordinal), name => name),
        ["secrets"] = Array(deployment.Secrets.Select(secret => secret.Name).Order(StringComparer.Ordinal), name => name),
        ["services"] = Array(deployment.Services, service => new JsonObject
        {
            ["key"] = service.Key,
            ["spec"] = Serialize(service.Spec),
            ["after"] = new JsonObject(
                service.After.Select(after => KeyValuePair.Create(after.Key, (JsonNode?)after.Value.ToString()))),
            ["restartsWith"] = Array(service.RestartsWith, key => key),
            ["data"] = Array(service.Data, source => source),
        }),
    };

    private static JsonObject ToJson(ReleaseJournal journal) => new()
    {
        ["began"] = journal.Began,
        ["doubt"] = $"{journal.Doubt}",
        ["changes"] = Array(journal.Changes, change =>
            new JsonObject { ["former"] = Serialize(change.Former), ["wanted"] = Serialize(change.Wanted) }),
    };

    private static ServiceSpec? SpecIn(JsonNode? node) => node is null ? null : Deserialize<ServiceSpec>(node);

    private static Deployment FromJson(string project, JsonNode json) => new()
    {
        Name = project,
        IsAddon = (bool?)json["addon"] == true,
        HasAddresses = (bool?)json["hasRoutes"] == true,
        Inactive = List(json["inactive"], Text),
        Networks = List(json["networks"], Deserialize<NetworkCreateRequest>),
        Configs = List(json["configs"], name => new WantedFile(
            Text(name), Convert.FromBase64String((string?)json["configData"]?[Text(name)] ?? ""), Labels.Of(project))),
        Secrets = List(json["secrets"], name => new WantedFile(Text(name), [], Labels.Of(project))),
        Services = List(json["services"], service => new WantedService(
            Text(service["key"]),
            Deserialize<ServiceSpec>(service["spec"]),
            (service["after"]?.AsObject() ?? [])
                .ToDictionary(after => after.Key, after => Enum.Parse<Readiness>(Text(after.Value))),
            List(service["data"], Text))
        {
            BindNode = (string?)json["bindNodes"]?[Text(service["key"])],
            RestartsWith = List(service["restartsWith"], Text),
        }),
        Findings = [],
    };

    private static string Text(JsonNode? node) => (string?)node ?? throw new JsonException();

    private static JsonArray Array<T>(IEnumerable<T> items, Func<T, JsonNode?> convert) => new([.. items.Select(convert)]);

    private static List<T> List<T>(JsonNode? array, Func<JsonNode, T> convert) =>
        [.. (array?.AsArray() ?? []).OfType<JsonNode>().Select(convert)];

    private static JsonNode? Serialize<T>(T value) => JsonSerializer.SerializeToNode(value, GoJson.TypeOf<T>());

    private static T Deserialize<T>(JsonNode? node) => node.Deserialize(GoJson.TypeOf<T>()) ?? throw new JsonException();
}
