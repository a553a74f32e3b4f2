using System.Text.Json;
using System.Text.Json.Nodes;

namespace Skep.Docker.Json;

/// <summary>JSON that is sent back to where it came from. It may have fields that its type here does not have, and must keep them.</summary>
public static class GoDocument
{
    /// <summary>Changes what the type has, and nothing else.</summary>
    public static void Edit<T>(JsonNode document, Action<T> change)
    {
        ArgumentNullException.ThrowIfNull(document);
        ArgumentNullException.ThrowIfNull(change);
        var value = document.Deserialize(GoJson.TypeOf<T>())!;
        var before = ToObject(value);
        change(value);
        Apply(document.AsObject(), before, ToObject(value));
    }

    /// <summary>By way of text, because a node with <see cref="GoJson"/>'s options takes labels that differ in case for one.</summary>
    private static JsonObject ToObject<T>(T value) => JsonNode.Parse(JsonSerializer.SerializeToUtf8Bytes(value, GoJson.TypeOf<T>()))!.AsObject();

    private static void Apply(JsonObject document, JsonObject before, JsonObject after)
    {
        foreach (var (name, _) in before.Where(field => !after.ContainsKey(field.Key)))
            document.Remove(name);
        foreach (var (name, value) in after.Where(field => !JsonNode.DeepEquals(before[field.Key], field.Value)))
        {
            if (document[name] is JsonObject part && before[name] is JsonObject partBefore && value is JsonObject partAfter)
                Apply(part, partBefore, partAfter);
            else
                document[name] = value?.DeepClone();
        }
    }
}
