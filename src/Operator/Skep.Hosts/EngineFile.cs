using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Skep.Hosts;

/// <summary>A host's /etc/docker/daemon.json.</summary>
internal static class EngineFile
{
    public const string LogSize = "20m";
    public const string LogFiles = "3";

    public static Task<string> ReadAsync(ISsh ssh, SshTarget host, CancellationToken cancellation) =>
        ssh.RunAsync(host, "cat /etc/docker/daemon.json 2>/dev/null || true", cancellation: cancellation);

    /// <exception cref="CommandException">The present text is no JSON object.</exception>
    public static string Edit(string present, Action<JsonObject> change)
    {
        var settings = Parse(present);
        change(settings);
        return Format(settings);
    }

    /// <exception cref="CommandException">The text is no JSON object.</exception>
    public static JsonObject Parse(string text)
    {
        try
        {
            // Engines accept a byte order mark.
            text = text.TrimStart('\uFEFF');
            return string.IsNullOrWhiteSpace(text)
                ? []
                : JsonNode.Parse(text, documentOptions: new() { AllowDuplicateProperties = false })?.AsObject() ?? [];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            var cause = e is JsonException { LineNumber: { } line } ? $"the JSON has an error in line {line + 1}" : e.Message;
            throw new CommandException($"its /etc/docker/daemon.json is invalid: {cause}");
        }
    }

    /// <summary>For the engines of new hosts. By default, Docker keeps a container's whole log.</summary>
    public static void RotateLogs(JsonObject settings)
    {
        if (settings["log-opts"] is not JsonObject options)
            settings["log-opts"] = options = [];
        options["max-size"] = LogSize;
        options.TryAdd("max-file", LogFiles);
    }

    public static string Format(JsonObject settings) =>
        settings.ToJsonString(new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }) + "\n";
}
