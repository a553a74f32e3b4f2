using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Skep.Errands.Faults;

/// <summary>Many chat programs accept a body of one form only, and the host of the URL tells which.</summary>
internal static class ChatFormats
{
    /// <summary>Discord refuses longer messages, and Google Chat takes twice as much.</summary>
    private const int LongestMessage = 2000;

    public static byte[] BodyOf(FaultReport report, Uri url)
    {
        var text = FaultReport.Shorten(report.Text, LongestMessage);
        var message = url.Host switch
        {
            // Both read angle brackets as links and mentions, and a task's log may quote a stranger.
            "hooks.slack.com" => new JsonObject
            {
                ["text"] = new StringBuilder(text).Replace("&", "&amp;").Replace("<", "&lt;").Replace(">", "&gt;").ToString(),
            },
            "chat.googleapis.com" => new JsonObject { ["text"] = text.Replace('<', '‹').Replace('>', '›') },
            var host when IsOf($".{host}", "discord.com") || IsOf($".{host}", "discordapp.com") =>
                new JsonObject { ["content"] = text, ["allowed_mentions"] = new JsonObject { ["parse"] = new JsonArray() } },
            var host when IsOf(host, "logic.azure.com") || IsOf(host, "powerplatform.com") || IsOf(host, "webhook.office.com") =>
                Card(text),
            _ => null,
        };
        return message is null
            ? JsonSerializer.SerializeToUtf8Bytes(report, FaultJson.Default.FaultReport)
            : Encoding.UTF8.GetBytes(message.ToJsonString());
    }

    private static bool IsOf(string host, string domain) => host.EndsWith($".{domain}", StringComparison.Ordinal);

    /// <summary>What Microsoft Teams shows. A workflow answers with success to any other body too, and shows nothing.</summary>
    private static JsonObject Card(string text) => new()
    {
        ["type"] = "message",
        ["attachments"] = new JsonArray(new JsonObject
        {
            ["contentType"] = "application/vnd.microsoft.card.adaptive",
            ["content"] = new JsonObject
            {
                ["type"] = "AdaptiveCard",
                ["version"] = "1.4",
                // A single line break is none in a card.
                ["body"] = new JsonArray(
                    [.. text.Split('\n').Select(line => new JsonObject { ["type"] = "TextBlock", ["text"] = line, ["wrap"] = true })]),
            },
        }),
    };
}
