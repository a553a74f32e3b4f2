using System.CommandLine;
using System.Text.Json;
using Skep.Client;
using Skep.Client.View;
using Skep.Operations.Containers;
using Skep.Operations.Projects;
using Skep.Operations.Monitoring;
using Skep.View;
using Skep.View.Health;

namespace Skep.Cli;

/// <summary>skep why says in words why a project or service is not healthy, and what helps.</summary>
internal static class WhyCommand
{
    public static Command Create(Option<string?> host)
    {
        var service = new Argument<string>("PROJECT|SERVICE|TASK") { Description = "Project (shop), service (shop_web) or task (shop_web.2)" };
        var json = CommonOptions.Json();
        return new Command("why", """
            Explain why a project, service or task is not healthy. For a pending task it shows what each node lacks, and
            for a failed one its last output. Stock managers give less detail.

            Examples:
              skep why shop
              skep why web         in the project's directory
              skep why shop_db.1
            """) { service, json }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host), retry: RetryPolicy.NoWait);
            var name = arguments.GetValue(service)!;
            var project = await FindProjectAsync(api, name, cancellation);
            var reasons = project?.Problems ?? await ExplainAsync(api, new(arguments.Context(), api, new()), name, cancellation);
            var isUnclear = reasons.Any(reason => reason.Place is not null || reason.Severity == Severity.Unknown)
                || project?.Conditions.Any(condition => condition.State == Condition.Unknown) == true;
            var refined = isUnclear ? await StatusOperation.RefineAsync(arguments.Context(), api, reasons, cancellation) : null;
            var answer = project is null ? refined ?? reasons : ProjectStatus.Why(project with { Problems = refined ?? reasons });
            if (arguments.GetValue(json))
            {
                Console.WriteLine(JsonSerializer.Serialize(answer, ViewJson.Default.IReadOnlyListProblem));
                return;
            }
            HealthOutput.Write(answer, DateTimeOffset.UtcNow);
            if (refined is null && reasons.Any(reason => reason.Place is not null))
                Console.Error.WriteLine("To look for a cause on the hosts, an admin with cluster.yaml can run: skep status");
        });
    }

    /// <returns>Null if the name is a service's or a task's.</returns>
    private static async Task<ApplicationDetails?> FindProjectAsync(DockerApi api, string name, CancellationToken cancellation)
    {
        try
        {
            return await api.Services.FindByNameAsync(name, cancellation) is null
                ? await ProjectStatus.FindAsync(api, name, cancellation)
                : null;
        }
        // Without a quorum, only the health status can be read.
        catch (DockerException e) when (e.IsUnavailable)
        {
            if (await ProjectStatus.FindAsync(api, name, cancellation) is not { } project)
                throw;
            return project;
        }
    }

    private static async Task<IReadOnlyList<Problem>> ExplainAsync(
        DockerApi api, ServiceNames names, string name, CancellationToken cancellation)
    {
        var fullName = await names.ExpandAsync(name, allowsProject: false, cancellation);
        var (serviceId, task) = await TaskChoice.IdentifyAsync(api, fullName, cancellation);
        var view = await ClusterViews.OpenAsync(api, cancellation);
        return await view.WhyAsync(serviceId, task, cancellation);
    }
}
