using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Docker.Json;

namespace Skep.Client.Objects;

/// <summary>What a write changes in a spec. It tells from the stored spec whether a write without an answer has taken effect.</summary>
/// <remarks>
/// Managers add defaults, labels and replicas, and hide the data of secrets, so whole specs cannot be compared. They do
/// keep the labels that were sent, by which Skep marks what it writes.
/// </remarks>
internal sealed class SpecChange
{
    private readonly Dictionary<string, string> _before;
    private readonly Dictionary<string, string> _sent;
    private readonly List<string> _changed;

    /// <param name="before">Null for a new object.</param>
    public SpecChange(JsonNode? before, JsonNode sent)
    {
        (_before, _sent) = (FieldsOf(before), FieldsOf(sent));
        _changed = [.. _before.Keys.Union(_sent.Keys).Where(field => Differ(_before, _sent, field))];
    }

    /// <summary>By way of text, because a node with <see cref="GoJson"/>'s options takes labels that differ in case for one.</summary>
    public static JsonNode JsonOf<T>(T spec) => JsonNode.Parse(JsonSerializer.SerializeToUtf8Bytes(spec, GoJson.TypeOf<T>()))!;

    public bool IsIn(JsonNode? stored)
    {
        var now = FieldsOf(stored);
        bool IsKeptAsSent(string field) =>
            field.StartsWith("/Labels/", StringComparison.Ordinal) || (field == "/Data" && now.ContainsKey(field));
        // Managers replace a network's name by its ID.
        bool HasChanged(string field) =>
            field.EndsWith("/Target", StringComparison.Ordinal) ? Differ(now, _before, field) : !Differ(now, _sent, field);
        return _changed.Count == 0 || (_changed.Exists(HasChanged)
            && !_changed.Exists(field => _sent.ContainsKey(field) && IsKeptAsSent(field) && Differ(now, _sent, field)));
    }

    /// <summary>Whether all fields of the change are as before. Otherwise somebody may have overwritten it.</summary>
    public bool IsAbsentFrom(JsonNode? stored)
    {
        var now = FieldsOf(stored);
        return !_changed.Exists(field => Differ(now, _before, field));
    }

    private static bool Differ(Dictionary<string, string> one, Dictionary<string, string> other, string field) =>
        one.GetValueOrDefault(field) != other.GetValueOrDefault(field);

    /// <summary>The values by their paths. Go's zero values count as missing.</summary>
    private static Dictionary<string, string> FieldsOf(JsonNode? spec)
    {
        var fields = new Dictionary<string, string>();
        Add("", spec);
        return fields;

        void Add(string path, JsonNode? node)
        {
            var parts = node switch
            {
                JsonObject members => members.Select(member => (member.Key, member.Value)),
                JsonArray items => items.Select((item, index) => ($"{index}", item)),
                _ => [],
            };
            foreach (var (name, part) in parts)
                Add($"{path}/{name}", part);
            if (node is JsonValue value && value.ToJsonString() is var text and not ("0" or "false" or "\"\""))
                fields[path] = text;
        }
    }
}
