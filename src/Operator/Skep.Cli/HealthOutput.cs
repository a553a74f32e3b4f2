using System.Globalization;
using System.Text.Json.Nodes;
using Skep.View;
using Skep.View.Health;

namespace Skep.Cli;

/// <summary>Prints the verdict on health, as text and as JSON.</summary>
internal static class HealthOutput
{
    private const int MaxApplications = 5;

    public static string Headline(string health, int problems) => problems switch
    {
        0 => health == Condition.Good ? "Healthy" : "Health is unknown",
        1 => "1 problem",
        _ => string.Create(CultureInfo.InvariantCulture, $"{problems} problems"),
    };

    /// <param name="namesApplications">Whether a problem of the cluster says which applications it affects.</param>
    public static void Write(IEnumerable<Problem> problems, DateTimeOffset now, bool namesApplications = false)
    {
        foreach (var problem in problems)
        {
            Console.WriteLine(problem.TextAt(now));
            foreach (var line in problem.LastWords ?? [])
                Console.WriteLine($"    {line}");
            var (names, more) = (problem.Applications, problem.Applications.Count - MaxApplications);
            if (namesApplications && names.Any(name => !problem.Text.Contains(name, StringComparison.Ordinal)))
                Console.WriteLine($"  affects {string.Join(", ", names.Take(MaxApplications))}{(more > 0 ? $" and {more} more" : "")}");
            if (problem.Place is { } place)
                Console.WriteLine($"  place: {place}");
            if (!problem.Remedy.IsEmpty)
                Console.WriteLine($"  -> {problem.Remedy}");
        }
    }

    public static void Write(IEnumerable<Condition> conditions, DateTimeOffset now) => TextTable.Write(
        ["CONDITION", "OF", "STATE", "AGE", "EVIDENCE"],
        conditions.Select(condition => (string[])[condition.Kind, condition.Subject, condition.State, Age(now - condition.At), condition.Evidence]));

    public static void WriteNotes(IEnumerable<string> notes)
    {
        foreach (var note in notes)
            Console.WriteLine($"note: {note}");
    }

    public static string Age(TimeSpan? age) => age is { } known ? ServiceProblems.Ago(known) : "";

    /// <summary>Adds the fields that the verdicts of the cluster and of a project have in common.</summary>
    public static JsonObject AddTo(JsonObject json, string health, IEnumerable<Problem> problems)
    {
        json["health"] = health;
        json["problems"] = new JsonArray([.. problems.Select(problem => new JsonObject
        {
            ["severity"] = problem.Severity.Name(),
            ["kind"] = problem.Subject.Kind.Name(),
            ["name"] = problem.Subject.Name,
            ["text"] = problem.Text,
            ["place"] = problem.Place is { } place ? new JsonObject { ["step"] = place.Step.Name(), ["name"] = place.Name } : null,
            ["remedy"] = problem.Remedy.Text,
            ["since"] = problem.Since,
            ["log"] = Json.Array(problem.LastWords ?? []),
            ["applications"] = new JsonArray([.. problem.Applications.Select(name => (JsonNode)name)]),
        })]);
        return json;
    }

    public static JsonObject AddTo(JsonObject json, Overview overview)
    {
        AddTo(json, overview.Health, overview.Problems);
        json["unknown"] = ToJson(overview.Unknown);
        json["notes"] = Json.Array(overview.Notes);
        json["applications"] = new JsonArray([.. (overview.Applications?.Rows ?? []).Select(application => new JsonObject
        {
            ["name"] = application.Name,
            ["health"] = application.Health,
            ["reason"] = application.Reason,
        })]);
        return json;
    }

    public static JsonArray ToJson(IEnumerable<Condition> conditions) => new([.. conditions.Select(condition => new JsonObject
    {
        ["kind"] = condition.Kind,
        ["subject"] = condition.Subject,
        ["application"] = condition.Application,
        ["state"] = condition.State,
        ["evidence"] = condition.Evidence,
        ["at"] = condition.At,
    })]);
}
