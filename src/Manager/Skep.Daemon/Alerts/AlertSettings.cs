using System.Text.Json;
using System.Text.RegularExpressions;
using Skep.Errands.Faults;

namespace Skep.Daemon.Alerts;

/// <summary>A receiver in skepd's settings.</summary>
public sealed record ReceiverSettings(Subscription Subscription, Uri Url)
{
    public bool IsSameAs(ReceiverSettings other) => Url.AbsoluteUri == other.Url.AbsoluteUri
        && Subscription with { Projects = other.Subscription.Projects } == other.Subscription
        && Subscription.Projects.SequenceEqual(other.Subscription.Projects);

    /// <summary>The URL is a secret.</summary>
    public override string ToString() => Subscription.Name;
}

/// <summary>Reads the settings webhook and receivers. No error quotes a value, which may be a misplaced URL.</summary>
internal static partial class AlertSettings
{
    public const string Receivers = "receivers";

    private const int MaxReceivers = 20;
    private const string Shape = """receivers must be a JSON object, such as {"ops": {"url": "https://…"}}""";

    private static readonly string[] s_keys = ["url", "format", "projects", "severity"];

    public static bool IsSecret(string setting) => setting is Subscription.Webhook or Receivers;

    /// <param name="setting">Finds a setting by its name.</param>
    /// <exception cref="OptionsException">A setting is wrong.</exception>
    public static IReadOnlyList<ReceiverSettings> Read(Func<string, string?> setting)
    {
        var receivers = new List<ReceiverSettings>();
        if (setting(Subscription.Webhook) is { } webhook)
            receivers.Add(new(new(Subscription.Webhook), UrlOf(webhook, "the webhook")));
        if (setting(Receivers) is { } json)
            receivers.AddRange(Parse(json));
        return receivers.CountBy(receiver => receiver.Subscription.Name).FirstOrDefault(name => name.Value > 1).Key is { } taken
            ? throw new OptionsException($"the receiver '{taken}' has the name of the setting {taken}. Rename the receiver")
            : receivers;
    }

    private static List<ReceiverSettings> Parse(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json, new JsonDocumentOptions { AllowDuplicateProperties = false });
            if (document.RootElement.ValueKind != JsonValueKind.Object)
                throw new OptionsException(Shape);
            return document.RootElement.GetPropertyCount() <= MaxReceivers
                ? [.. document.RootElement.EnumerateObject().Select(receiver => ReceiverOf(receiver.Name, receiver.Value))]
                : throw new OptionsException($"there can be at most {MaxReceivers} receivers. For more, route alerts in Alertmanager");
        }
        catch (JsonException)
        {
            throw new OptionsException(Shape);
        }
    }

    private static ReceiverSettings ReceiverOf(string name, JsonElement settings)
    {
        if (!Name().IsMatch(name))
            throw new OptionsException("the name of a receiver must be 1 to 40 letters, digits, dashes and underscores");
        OptionsException Wrong(string rule) => new($"the receiver '{name}': {rule}");
        if (settings.ValueKind != JsonValueKind.Object)
            throw new OptionsException(Shape);
        var values = settings.EnumerateObject().ToDictionary(property => property.Name, property => property.Value);
        if (values.Keys.Except(s_keys).FirstOrDefault() is { } unknown)
            throw Wrong($"unknown key{(Name().IsMatch(unknown) ? $" '{unknown}'" : "")}. Valid keys: {string.Join(", ", s_keys)}");
        string? Text(string key) => values.TryGetValue(key, out var value) ? value.ToString() : null;

        var format = Text("format") switch
        {
            null or "webhook" => ReceiverFormat.Webhook,
            "alertmanager" => ReceiverFormat.Alertmanager,
            "heartbeat" => ReceiverFormat.Heartbeat,
            _ => throw Wrong("format must be webhook, alertmanager or heartbeat"),
        };
        if (format == ReceiverFormat.Heartbeat && (Text("projects") ?? Text("severity")) is not null)
            throw Wrong("a heartbeat gets no alerts. Remove projects and severity");
        var severity = Text("severity") switch
        {
            null or "warning" => AlertSeverity.Warning,
            "critical" => AlertSeverity.Critical,
            _ => throw Wrong("severity must be warning or critical"),
        };
        List<string> projects = !values.TryGetValue("projects", out var list) ? []
            : list.ValueKind == JsonValueKind.Array && list.GetArrayLength() > 0 && list.EnumerateArray().All(IsProject)
                ? [.. list.EnumerateArray().Select(project => project.ToString())]
                : throw Wrong("projects must be a list of one or more project names, without patterns");
        return new(new(name, format) { Projects = projects, Severity = severity }, UrlOf(Text("url"), $"the receiver '{name}': url"));
    }

    private static bool IsProject(JsonElement name) => name.ValueKind == JsonValueKind.String && Project().IsMatch(name.ToString());

    private static Uri UrlOf(string? text, string what) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? url
            : throw new OptionsException($"{what} must be an http:// or https:// URL");

    [GeneratedRegex(@"^[A-Za-z0-9_-]{1,40}\z")]
    private static partial Regex Name();

    [GeneratedRegex(@"^[A-Za-z0-9_.@-]+\z")]
    private static partial Regex Project();
}
