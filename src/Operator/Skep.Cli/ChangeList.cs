using System.Text.Json.Nodes;

namespace Skep.Cli;

/// <summary>The --json output of commands whose only result is what they changed, or would change in a dry run.</summary>
internal static class ChangeList
{
    public static string ToJson(IEnumerable<string> changes) =>
        new JsonObject { ["changes"] = new JsonArray([.. changes.Select(change => new JsonObject { ["change"] = change })]) }.ToJsonString();
}
