using System.Text.Json.Nodes;
using YamlDotNet.RepresentationModel;

namespace Skep.Hosts;

/// <summary>The key "settings". skepd validates them again before it gets them, but cannot name the line.</summary>
public static partial class ClusterFile
{
    private static readonly string[] ReceiverKeys = ["url", "format", "projects", "severity"];

    private static Dictionary<string, string> SettingsOf(YamlNode node, Reader reader) =>
        reader.Mapping(node, "settings").ToDictionary(setting => setting.Key, setting =>
            setting.Key == AlertSettings.Receivers ? ReceiversOf(setting.Value, reader).ToJsonString()
            : setting.Value is YamlMappingNode
                ? throw reader.Wrong(setting.Value, $"the setting '{setting.Key}' cannot have keys. Only '{AlertSettings.Receivers}' has")
            : reader.Text(setting.Value));

    private static JsonObject ReceiversOf(YamlNode node, Reader reader)
    {
        var receivers = new JsonObject();
        foreach (var (name, settings) in reader.Mapping(node, AlertSettings.Receivers))
        {
            var values = reader.Mapping(settings, "a receiver", ReceiverKeys);
            var url = values.GetValueOrDefault("url") ?? throw reader.Wrong(settings, "a receiver needs a url");
            var receiver = new JsonObject { ["url"] = SecretUrlOf(url, reader) };
            if (reader.OneOf(values, "format", "webhook", "alertmanager", "heartbeat") is { } format)
                receiver["format"] = format;
            if (reader.OneOf(values, "severity", "warning", "critical") is { } severity)
                receiver["severity"] = severity;
            if (values.GetValueOrDefault("projects") is { } projects)
            {
                receiver["projects"] = projects is YamlSequenceNode { Children: [_, ..] names }
                    ? new JsonArray([.. names.Select(project => (JsonNode)reader.Text(project))])
                    : throw reader.Wrong(projects, "projects must be a list of one or more names, such as [shop, blog]");
            }
            receivers[name] = receiver;
        }
        return receivers;
    }

    /// <summary>The error does not quote the value.</summary>
    private static string SecretUrlOf(YamlNode node, Reader reader) =>
        Uri.TryCreate(reader.Text(node), UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? url.OriginalString
            : throw reader.Wrong(node, "url must be an http:// or https:// URL");
}
