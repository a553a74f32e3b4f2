using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Skep.View;

/// <summary>A published port of a service. Lists and the API show it like *:80->8080/tcp.</summary>
/// <param name="IsHost">Whether it is published on the task's host, and not through the routing mesh.</param>
/// <param name="Published">0 if the engine chooses it.</param>
[JsonConverter(typeof(PublishedPortConverter))]
public sealed record PublishedPort(bool IsHost, long Published, long Target, string Protocol)
{
    public bool IsTcp => Protocol == "tcp";

    /// <summary>Reads the form that the API has.</summary>
    public static PublishedPort Parse(string text) => text.Split([":", "->", "/"], StringSplitOptions.None)
        is [var mode, var published, var target, var protocol]
        ? new(mode == "host", long.Parse(published, CultureInfo.InvariantCulture),
            long.Parse(target, CultureInfo.InvariantCulture), protocol)
        : throw new FormatException($"'{text}' is not a published port");

    public override string ToString() => $"{(IsHost ? "host" : "*")}:{Published}->{Target}/{Protocol}";
}

public sealed class PublishedPortConverter : JsonConverter<PublishedPort>
{
    public override PublishedPort Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        PublishedPort.Parse(reader.GetString()!);

    public override void Write(Utf8JsonWriter writer, PublishedPort value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}
