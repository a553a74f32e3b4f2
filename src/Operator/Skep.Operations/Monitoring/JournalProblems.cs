using Skep.Client;
using Skep.Docker;
using Skep.Operations.Containers;
using Skep.Operations.Data;
using Skep.Planning.Databases;
using Skep.Planning.Specs;
using Skep.Stacks.Engine;
using Skep.View;
using Skep.View.Health;
using Skep.Volumes.Databases;

namespace Skep.Operations.Monitoring;

/// <summary>
/// Adds the databases that keep journals in their containers to a health report. The cluster's state cannot tell that, so
/// an admin's command looks into the containers. For other roles, the files' names decide.
/// </summary>
public sealed class JournalProblems(OperationContext context, DockerApi api)
{
    private static readonly Cause s_cause = new("database-file");
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    public async Task<Overview> AddToAsync(Overview verdict, IEnumerable<Types.Service> services, CancellationToken cancellation)
    {
        if (await FindAsync(services, cancellation) is not [_, ..] problems)
            return verdict;
        ApplicationRow Marked(ApplicationRow row) => Mark(row, problems.Find(problem => problem.Applications.Contains(row.Name)));
        return verdict with
        {
            Health = AtLeastWarning(verdict.Health),
            Problems = [.. verdict.Problems, .. problems],
            ProblemsTotal = verdict.ProblemsTotal + problems.Count,
            Applications = verdict.Applications is { } page ? page with { Rows = [.. page.Rows.Select(Marked)] } : null,
        };
    }

    public async Task<ApplicationDetails> AddToAsync(ApplicationDetails project, CancellationToken cancellation)
    {
        var services = await api.Services.ListAsync(cancellation);
        var problems = await FindAsync(services.IntersectBy(project.Services.Select(one => one.Id), service => service.ID), cancellation);
        var conditions = problems.Select(problem =>
            new Condition("data", problem.Subject.Name, Condition.Bad, problem.Summary, context.Clock.GetUtcNow())
            {
                Application = project.Row.Name,
            });
        return project with
        {
            Row = Mark(project.Row, problems.FirstOrDefault()),
            Conditions = [.. project.Conditions, .. conditions],
            Problems = [.. project.Problems, .. problems],
        };
    }

    private static string AtLeastWarning(string health) => health == "critical" ? health : "warning";

    private static ApplicationRow Mark(ApplicationRow row, Problem? problem) =>
        problem is null || AtLeastWarning(row.Health) == row.Health ? row : row with { Health = "warning", Reason = problem.Summary };

    private static Problem ProblemOf(JournalFinding finding) => new(
        s_cause, Severity.Warning, Subject.Service(finding.Service.ID, finding.Service.Spec.Name),
        $"{finding}. Committed rows are lost whenever its task is replaced.",
        DatabaseFiles.IsDataFile(finding.Mount)
            ? Remedy.Of($"{DatabaseFiles.Advice(finding.Mount)}. Run {Run.AsAdmin("skep deploy")} as an admin")
            : Remedy.Of($"{DatabaseFiles.Advice(finding.Mount)}"))
    {
        IsAboutData = true,
        Applications = [finding.Service.Spec.Stack() ?? finding.Service.Spec.Name],
        Conditions = ["data"],
    };

    private async Task<List<Problem>> FindAsync(IEnumerable<Types.Service> services, CancellationToken cancellation)
    {
        var suspects = services.Where(service => DatabaseFiles.Suspects(service.Spec).Any()).ToDictionary(service => service.ID);
        if (suspects.Count == 0)
            return [];
        var tasks = await api.Tasks.ListAnyAsync(Filter.Service, suspects.Keys, cancellation);
        var isAdmin = await api.PermitAsync(cancellation) == Docker.Access.Permit.All;
        using var engines = new NodeEngines(context, api);
        var findings = new List<JournalFinding>();
        foreach (var onNode in tasks.Where(task => task.IsRunning()).GroupBy(task => task.NodeID, task => suspects[task.ServiceID]))
        {
            var found = isAdmin ? await LookAsync(engines, onNode.Key, [.. onNode.Distinct()], cancellation) : null;
            findings.AddRange(found ?? await Journals.FindAsync(onNode.Distinct(), (_, _) => Task.FromResult<string[]?>(null)));
        }
        return [.. findings.DistinctBy(finding => (finding.Service.ID, finding.Mount.Target)).Select(ProblemOf)];
    }

    /// <returns>Null if the node's containers cannot be read.</returns>
    private async Task<List<JournalFinding>?> LookAsync(
        NodeEngines engines, string nodeId, List<Types.Service> services, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(s_timeout, context.Clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            var node = await api.Nodes.GetAsync(nodeId, limit.Token);
            if (node.Status.State != NodeState.Ready || !node.IsTrusted())
                return null;
            if (engines.IsKnown(node) || nodeId == await engines.ManagerNodeAsync(limit.Token))
            {
                var engine = await engines.OpenAsync(node, limit.Token);
                return await Journals.FindAsync(
                    services, async (service, paths) => await Journals.InContainersAsync(engine, service.ID, paths, limit.Token));
            }
            context.Errors.WriteLine($"Looking for the journals of data files on {node.Description.Hostname}");
            var session = new VolumeSession(context, api, new() { StartsRegistry = false });
            var quiet = session.Context with { Deploy = session.Context.Deploy with { Progress = new LineProgress(_ => { }) } };
            return await Journals.FindAsync(quiet, node, services, limit.Token);
        }
        catch (Exception e) when (e is CommandException or IOException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }
}
