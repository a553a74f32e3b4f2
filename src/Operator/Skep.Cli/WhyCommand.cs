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
            var reasons = await ExplainAsync(api, new(arguments.Context(), api, new()), arguments.GetValue(service)!, cancellation);
            var refined = reasons.Any(reason => reason.Place is not null || reason.Severity == Severity.Unknown)
                ? await StatusOperation.RefineAsync(arguments.Context(), api, reasons, cancellation)
                : null;
            if (arguments.GetValue(json))
            {
                Console.WriteLine(JsonSerializer.Serialize(refined ?? reasons, ViewJson.Default.IReadOnlyListProblem));
                return;
            }
            HealthOutput.Write(refined ?? reasons, DateTimeOffset.UtcNow);
            if (refined is null && reasons.Any(reason => reason.Place is not null))
                Console.Error.WriteLine("To look for a cause on the hosts, an admin with cluster.yaml can run: skep status");
        });
    }

    private static async Task<IReadOnlyList<Problem>> ExplainAsync(
        DockerApi api, ServiceNames names, string name, CancellationToken cancellation)
    {
        try
        {
            if (await api.Services.FindByNameAsync(name, cancellation) is null
                && await ProjectStatus.FindAsync(api, name, cancellation) is { } project)
                return ProjectStatus.Why(project);
        }
        // Without a quorum, only the health status can be read.
        catch (DockerException e) when (e.IsUnavailable)
        {
            if (await ProjectStatus.FindAsync(api, name, cancellation) is not { } project)
                throw;
            return ProjectStatus.Why(project);
        }
        var fullName = await names.ExpandAsync(name, allowsProject: false, cancellation);
        var (serviceId, task) = await TaskChoice.IdentifyAsync(api, fullName, cancellation);
        var view = await ClusterViews.OpenAsync(api, cancellation);
        return await view.WhyAsync(serviceId, task, cancellation);
    }
}
