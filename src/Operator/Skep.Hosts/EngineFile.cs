using System.Text.Json;
using System.Text.Json.Nodes;

namespace Skep.Hosts;

/// <summary>A host's /etc/docker/daemon.json.</summary>
internal static class EngineFile
{
    public const string Read = "cat /etc/docker/daemon.json 2>/dev/null || true";

    /// <exception cref="CommandException">The present text is no JSON object.</exception>
    public static string Edit(string present, Action<JsonObject> change)
    {
        JsonObject settings;
        try
        {
            settings = string.IsNullOrWhiteSpace(present) ? [] : JsonNode.Parse(present)!.AsObject();
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new CommandException($"its /etc/docker/daemon.json is invalid: {e.Message}");
        }
        change(settings);
        return settings.ToJsonString(new JsonSerializerOptions { WriteIndented = true }) + "\n";
    }
}
