using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Skep.Api.Swarm.Requests;

/// <summary>Finds what a request asks for and skepd does not know: a setting of a newer API, or a slip of the pen.</summary>
internal static class UnknownFields
{
    /// <summary>A request may have thousands.</summary>
    private const int Most = 5;

    /// <summary>A warning for each.</summary>
    public static IEnumerable<string> WarningsOf<T>(ReadOnlyMemory<byte> json) => Of(json, GoJson.TypeOf<T>()).Select(field => $"{field} has no effect: this manager does not know it");

    /// <summary>Where they are, such as "TaskTemplate.ContainerSpec.Colour". Empty values ask for nothing, so they do not count.</summary>
    private static List<string> Of(ReadOnlyMemory<byte> json, JsonTypeInfo type)
    {
        var found = new List<string>();
        if (json.IsEmpty)
            return found;
        // Names may have bytes that are no text, and cannot be read as they are.
        using var document = JsonDocument.Parse(Encoding.UTF8.GetString(json.Span));
        Look(document.RootElement, type, "", found);
        return found;
    }

    private static void Look(JsonElement value, JsonTypeInfo type, string path, List<string> found)
    {
        if (value.ValueKind == JsonValueKind.Array && type is { Kind: JsonTypeInfoKind.Enumerable, ElementType: { } element })
        {
            foreach (var item in value.EnumerateArray())
                Look(item, type.Options.GetTypeInfo(element), path, found);
        }
        if (value.ValueKind != JsonValueKind.Object || type.Kind != JsonTypeInfoKind.Object)
            return;
        foreach (var field in value.EnumerateObject())
        {
            if (found.Count >= Most || IsEmpty(field.Value))
                continue;
            var place = path.Length == 0 ? field.Name : $"{path}.{field.Name}";
            if (type.Properties.FirstOrDefault(property => property.Name.Equals(field.Name, StringComparison.OrdinalIgnoreCase)) is { } known)
                Look(field.Value, type.Options.GetTypeInfo(known.PropertyType), place, found);
            else if (!found.Contains(place))
                found.Add(place);
        }
    }

    private static bool IsEmpty(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null or JsonValueKind.False => true,
        JsonValueKind.String => value.ValueEquals(""),
        JsonValueKind.Number => value.TryGetInt64(out var number) && number == 0,
        JsonValueKind.Array => value.GetArrayLength() == 0,
        JsonValueKind.Object => !value.EnumerateObject().Any(),
        _ => false,
    };
}
