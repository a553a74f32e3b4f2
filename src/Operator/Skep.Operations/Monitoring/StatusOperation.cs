using Skep.Client;
using Skep.Client.View;
using Skep.Hosts;
using Skep.Hosts.Faults;
using Skep.Operations.Clusters;
using Skep.View;
using Skep.View.Health;

namespace Skep.Operations.Monitoring;

public abstract record StatusResult
{
    /// <summary>The user is a deployer, who sees only this project.</summary>
    public sealed record OfProject(string Name) : StatusResult;

    public sealed record Current(ClusterStatus Status) : StatusResult;

    /// <param name="LastKnown">What a manager without a leader still knows; null if no manager answers.</param>
    /// <param name="Problems">Those of <paramref name="LastKnown"/>, after the faults of hosts.</param>
    public sealed record Unavailable(CommandException Failure, Overview? LastKnown, IReadOnlyList<Problem> Problems) : StatusResult;
}

/// <summary>Reads the cluster's health. If it has a problem, this looks for the cause on the hosts of cluster.yaml.</summary>
public static class StatusOperation
{
    private static readonly TimeSpan s_progressAfter = TimeSpan.FromSeconds(2);

    public static async Task<StatusResult> RunAsync(OperationContext context, DockerApi api, CancellationToken cancellation)
    {
        var result = await DiagnoseAsync(context, api, cancellation);
        if (result is StatusResult.Current { Status: { Overview: { } verdict } status })
        {
            verdict = verdict with { Problems = await RecentRequests.AddToAsync(api, verdict.Problems, cancellation) };
            status.Overview = await new JournalProblems(context, api).AddToAsync(verdict, status.ServiceObjects, cancellation);
        }
        return result;
    }

    /// <summary>Gives the problems of a project or service the places and causes that skep status finds.</summary>
    /// <returns>Also the problems that may make anybody's requests fail. Null if the hosts cannot be asked.</returns>
    public static async Task<IReadOnlyList<Problem>?> RefineAsync(
        OperationContext context, DockerApi api, IReadOnlyList<Problem> problems, CancellationToken cancellation)
    {
        if (context.DockerContexts is null || RememberedFile.Find(TextWriter.Null) is null
            || await DiagnoseAsync(context, api, cancellation) is not StatusResult.Current { Status.Diagnosis: { } diagnosis })
            return null;
        var shared = diagnosis.Problems.Where(problem => problem is { Applications: [] }
            and ({ Place.Step: < PathStep.Task } or { Place: not null, Subject.Kind: not SubjectKind.Service }));
        return await RecentRequests.AddToAsync(api, [.. problems.Select(diagnosis.Refine).Union(shared)], cancellation);
    }

    private static async Task<StatusResult> DiagnoseAsync(OperationContext context, DockerApi api, CancellationToken cancellation)
    {
        var result = await ReadAsync(api, cancellation);
        if (result is StatusResult.OfProject || FindFile(context, VerdictOf(result)?.Cluster) is not var (file, spec))
            return result;
        // A namespace sees only some of the nodes.
        if (result is StatusResult.Current && await api.NamespaceAsync(cancellation) is [_, ..])
            return result;
        var search = SearchOf(spec, result);
        var closed = search is null ? [] : await search.TryFromOutsideAsync(api, cancellation);
        var isWell = closed.Count == 0
            && result is StatusResult.Current { Status: { Overview: null or { Problems: [] }, Nodes: var nodes } }
            && nodes.Count >= spec.Hosts.Count;
        if (isWell && search?.ShouldRemember != true)
            return result;
        using var hosts = await OpenHostsAsync(context, spec, file, cancellation);
        if (hosts is null)
            return result;
        var inspection = new HostInspection(hosts.Spec, hosts.Ssh, context.Clock);
        if (isWell)
        {
            await WithProgressAsync(context, search!.RememberAsync(inspection, cancellation),
                "Recording the hosts' settings, for a comparison after a fault", cancellation);
            return result;
        }
        var explaining = ExplainAsync(context, hosts, inspection, search, result, closed, cancellation);
        await WithProgressAsync(context, explaining, "Looking for the cause on the hosts, over SSH", cancellation);
        return await explaining;
    }

    private static async Task WithProgressAsync(OperationContext context, Task work, string text, CancellationToken cancellation)
    {
        if (await Task.WhenAny(work, Task.Delay(s_progressAfter, context.Clock, cancellation)) != work)
            context.Errors.WriteLine(text);
        await work;
    }

    /// <returns>Null if no manager has answered.</returns>
    private static FaultSearch? SearchOf(ClusterSpec spec, StatusResult result) =>
        (VerdictOf(result), (result as StatusResult.Current)?.Status) is ({ } verdict, var status)
            ? new(spec, verdict, [.. status?.Nodes.Select(NodeFacts.From) ?? []], status?.ServiceObjects ?? [])
            : null;

    private static Overview? VerdictOf(StatusResult result) =>
        (result as StatusResult.Current)?.Status.Overview ?? (result as StatusResult.Unavailable)?.LastKnown;

    private static async Task<StatusResult> ReadAsync(DockerApi api, CancellationToken cancellation)
    {
        try
        {
            return (await api.PermitAsync(cancellation)).Project is [_, ..] project
                ? new StatusResult.OfProject(project)
                : new StatusResult.Current(await ClusterStatus.ReadAsync(api, cancellation));
        }
        catch (DockerException e) when (e.Status is 503 or 500)
        {
            var lastKnown = await LastKnownAsync(api, cancellation);
            return new StatusResult.Unavailable(e, lastKnown, lastKnown?.Problems ?? []);
        }
        catch (CommandException e) when (e is DockerConnectionException or SshException)
        {
            return new StatusResult.Unavailable(e, LastKnown: null, []);
        }
    }

    private static async Task<Overview?> LastKnownAsync(DockerApi api, CancellationToken cancellation)
    {
        try
        {
            var view = await ClusterViews.OpenAsync(api, cancellation, isFresh: true);
            return await view.OverviewAsync(null, cancellation) is { IsOutdated: true } verdict ? verdict : null;
        }
        catch (CommandException)
        {
            return null;
        }
    }

    /// <param name="cluster">The ID of the cluster that has answered; null if none has.</param>
    /// <returns>Null unless the current Docker context remembers the file of that cluster.</returns>
    private static (string File, ClusterSpec Spec)? FindFile(OperationContext context, string? cluster)
    {
        if (context.DockerContexts is null || RememberedFile.Find(TextWriter.Null) is not { } file)
            return null;
        try
        {
            var spec = ClusterFile.Open(file);
            var isMeant = string.IsNullOrEmpty(cluster) ? context.Host is null : cluster == spec.ClusterId;
            return isMeant ? (file, spec) : null;
        }
        catch (Exception e) when (CommandException.IsExpected(e))
        {
            context.Warn($"the hosts were not checked: {e.Message}");
            return null;
        }
    }

    private static async Task<ClusterHosts?> OpenHostsAsync(
        OperationContext context, ClusterSpec spec, string file, CancellationToken cancellation)
    {
        try
        {
            return await ClusterHosts.OpenAsync(context, spec, file, cancellation);
        }
        catch (Exception e) when (CommandException.IsExpected(e))
        {
            context.Warn($"the hosts were not checked: {e.Message}");
            return null;
        }
    }

    private static async Task<StatusResult> ExplainAsync(
        OperationContext context, ClusterHosts hosts, HostInspection inspection, FaultSearch? search, StatusResult result,
        IReadOnlyList<Problem> closed, CancellationToken cancellation)
    {
        if (result is StatusResult.Unavailable own)
        {
            if (await inspection.FindLeaderAsync(cancellation) is { } manager)
            {
                context.Errors.WriteLine($"note: your manager cannot report the cluster's state. Asking {manager}");
                using var other = hosts.Ssh.Connect(manager, hosts.Spec.ManagerSocket);
                result = await ReadAsync(other, cancellation);
                search = SearchOf(hosts.Spec, result);
            }
            else
            {
                result = own with
                {
                    Failure = new("no manager in cluster.yaml answers and has a leader. "
                        + $"Error from the manager that you are connected to: {own.Failure.Message}"),
                };
            }
        }
        var verdict = VerdictOf(result);
        var status = (result as StatusResult.Current)?.Status;
        var reports = await inspection.ReportsAsync(
            [.. verdict?.Problems ?? [], .. closed], [.. status?.Nodes.Select(NodeFacts.From) ?? []], cancellation);
        if (search is not null)
            reports = await search.MeasureAsync(inspection, reports, closed, cancellation);
        var diagnosis = Diagnosis.Of(verdict, reports, status?.ServiceObjects ?? [], closed, search?.Healthy);
        foreach (var port in diagnosis.ClosedPorts)
            context.Warn($"{port.Text} {port.Remedy}");
        if (status?.Overview is { } overview)
            (status.Overview, status.Diagnosis) = (diagnosis.ApplyTo(overview), diagnosis);
        return result is StatusResult.Unavailable unavailable ? unavailable with { Problems = diagnosis.Problems } : result;
    }
}
