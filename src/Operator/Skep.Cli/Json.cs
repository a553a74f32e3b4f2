using System.Text.Json.Nodes;
using Skep.Operations.Clusters;

namespace Skep.Cli;

/// <summary>Parts of --json output that several commands have.</summary>
internal static class Json
{
    public static JsonArray Array(IEnumerable<string> items) => new([.. items.Select(item => (JsonNode)item)]);

    public static JsonArray Array(IEnumerable<JsonNode> items) => new([.. items]);

    public static JsonObject Object(IEnumerable<KeyValuePair<string, string>> pairs) =>
        new(pairs.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));

    /// <summary>For commands whose only result is what they changed, or would change in a dry run.</summary>
    public static JsonObject Changes(IEnumerable<string> changes) =>
        new() { ["changes"] = Array(changes.Select(change => new JsonObject { ["change"] = change })) };

    public static JsonObject HostChanges(IEnumerable<PlannedChange> changes) =>
        new() { ["changes"] = Array(changes.Select(change => new JsonObject { ["host"] = change.Subject, ["change"] = change.Text })) };

    public static double Seconds(TimeSpan time) => Math.Round(time.TotalSeconds, 1);
}
