using System.Text.Json;
using System.Text.Json.Serialization;
using Skep.Docker.Access;

namespace Skep.View.Health;

/// <summary>A <see cref="Problem"/> in the API. Managers of 0.3.0 do not send its cause, steps, nodes and peer.</summary>
/// <param name="Remedy">The steps as one text.</param>
public sealed record ProblemJson(
    string Severity, string Kind, string Id, string Name, string Text, string? Remedy, string? LogOf, DateTimeOffset? Since,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] Problem? Earlier,
    IReadOnlyList<string>? LastWords,
    IReadOnlyList<string>? Applications,
    IReadOnlyList<string>? Conditions,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool IsAboutData,
    string? Cause,
    IReadOnlyList<RemedyStepJson>? Steps,
    IReadOnlyList<string>? Nodes,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Peer,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] PlaceJson? Place,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool IsSingledOut);

public sealed record PlaceJson(string Step, string Name, IReadOnlyList<string> Path);

public sealed record RemedyStepJson(string Text, IReadOnlyList<RemedyCommandJson> Commands);

public sealed record RemedyCommandJson(string Line, string Role, string Kind);

/// <summary>Names the values of health's enums as the API does, such as critical or log-viewer.</summary>
public static class HealthNames
{
    public static string Name<T>(this T value)
        where T : struct, Enum => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    /// <param name="fallback">For a value that only a newer version has.</param>
    public static T Parse<T>(string name, T fallback)
        where T : struct, Enum =>
        Enum.TryParse<T>(name.Replace("-", "", StringComparison.Ordinal), ignoreCase: true, out var value) ? value : fallback;
}

public sealed class ProblemConverter : JsonConverter<Problem>
{
    public override Problem Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var json = JsonSerializer.Deserialize(ref reader, ViewJson.Default.ProblemJson)!;
        var subject = new Subject(HealthNames.Parse(json.Kind, SubjectKind.Cluster), json.Id, json.Name);
        var remedy = json.Steps is null ? Remedy.Of($"{json.Remedy}") : new(json.Steps.Select(StepOf));
        return new(new(json.Cause ?? ""), HealthNames.Parse(json.Severity, Severity.Warning), subject, json.Text, remedy, json.Since)
        {
            LogOf = json.LogOf,
            Earlier = json.Earlier,
            LastWords = json.LastWords,
            Applications = json.Applications ?? [],
            Conditions = json.Conditions ?? [],
            IsAboutData = json.IsAboutData,
            Nodes = json.Nodes ?? [],
            Peer = json.Peer,
            IsSingledOut = json.IsSingledOut,
            Place = json.Place is { } place ? new(HealthNames.Parse(place.Step, PathStep.Task), place.Name) : null,
        };
    }

    public override void Write(Utf8JsonWriter writer, Problem value, JsonSerializerOptions options)
    {
        var json = new ProblemJson(
            value.Severity.Name(), value.Subject.Kind.Name(), value.Subject.Id, value.Subject.Name, value.Text, value.Remedy.Text,
            value.LogOf, value.Since, value.Earlier, value.LastWords, value.Applications, value.Conditions, value.IsAboutData,
            value.Cause.Name, [.. value.Remedy.Steps.Select(JsonOf)], value.Nodes, value.Peer,
            value.Place is { } place ? new(place.Step.Name(), place.Name, [.. place.Path.Select(step => step.Name())]) : null,
            value.IsSingledOut);
        JsonSerializer.Serialize(writer, json, ViewJson.Default.ProblemJson);
    }

    private static RemedyStep StepOf(RemedyStepJson step) => new(step.Text,
    [
        .. step.Commands.Select(command => new RemedyCommand(
            command.Line, HealthNames.Parse(command.Role, Role.Admin), HealthNames.Parse(command.Kind, CommandKind.Other))),
    ]);

    private static RemedyStepJson JsonOf(RemedyStep step) => new(
        step.Text, [.. step.Commands.Select(command =>
            new RemedyCommandJson(command.Line, command.Role.Name(), command.Kind.Name()))]);
}
