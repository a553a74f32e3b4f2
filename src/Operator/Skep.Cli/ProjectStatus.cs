using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Client.View;
using Skep.Operations;
using Skep.Operations.Monitoring;
using Skep.View;
using Skep.View.Health;

namespace Skep.Cli;

/// <summary>What skep status and skep why print for one project.</summary>
internal static class ProjectStatus
{
    /// <returns>Null if there is no project or stand-alone service of that name.</returns>
    public static async Task<ApplicationDetails?> FindAsync(DockerApi api, string project, CancellationToken cancellation) =>
        await (await ClusterViews.OpenAsync(api, cancellation, isFresh: true)).ApplicationAsync(project, cancellation);

    public static async Task ShowAsync(OperationContext context, DockerApi api, string project, bool isJson, CancellationToken cancellation)
    {
        var found = await FindAsync(api, project, cancellation) ?? throw new CommandException($"no such project: {project}. See: docker stack ls");
        var refined = found.Row.Health == Condition.Good
            ? null
            : await StatusOperation.RefineAsync(context, api, found.Problems, cancellation);
        found = found with { Problems = refined ?? found.Problems };
        found = await new JournalProblems(context, api).AddToAsync(found, cancellation);
        if (isJson)
        {
            var json = HealthOutput.AddTo(new JsonObject { ["project"] = project, ["release"] = found.Row.Release?.Number },
                found.Row.Health, found.Problems);
            json["conditions"] = HealthOutput.ToJson(found.Conditions);
            json["notes"] = Json.Array(found.Notes);
            Console.WriteLine(json.ToJsonString());
            return;
        }
        HealthOutput.Write(found.Conditions, DateTimeOffset.UtcNow);
        if (found.Row.Requests is { } requests)
            Console.WriteLine($"Requests in the last 5 minutes: {requests.Total}, of which {requests.Failed} failed");
        Console.WriteLine();
        HealthOutput.Write(found.Problems, DateTimeOffset.UtcNow);
        HealthOutput.WriteNotes(found.Notes);
        if (found.Row.Health != Condition.Good && refined is null)
        {
            var isAdmin = (await api.PermitAsync(cancellation)).Role == Docker.Access.Role.Admin;
            Console.WriteLine($"To look for a cause on the hosts, {(isAdmin ? "" : "ask an admin to ")}run: skep status");
        }
        Console.WriteLine(HealthOutput.Headline(found.Row.Health, found.Problems.Count));
    }

    /// <summary>The verdict, its causes, and what is not known.</summary>
    public static IReadOnlyList<Problem> Why(ApplicationDetails project)
    {
        var (name, health, count) = (project.Row.Name, project.Row.Health, project.Problems.Count);
        Problem About(string severity, string text) =>
            new(Cause.Status, HealthNames.Parse(severity, Severity.Unknown), Subject.Application(name), text, Remedy.None);
        var unknown = project.Conditions.Where(condition => condition.State == Condition.Unknown).Select(condition => condition.Evidence).Distinct();
        return
        [
            About(health, health == Condition.Good ? $"{name} is healthy."
                : count == 0 ? $"The health of {name} is unknown."
                : $"{name} has {HealthOutput.Headline(health, count)}."),
            .. project.Problems,
            .. unknown.Select(text => About(Condition.Unknown, text)),
        ];
    }
}
