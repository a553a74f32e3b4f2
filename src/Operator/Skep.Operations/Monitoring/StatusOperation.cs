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
            status.Overview = await new JournalProblems(context, api).AddToAsync(verdict, status.ServiceObjects, cancellation);
        return result;
    }

    private static async Task<StatusResult> DiagnoseAsync(OperationContext context, DockerApi api, CancellationToken cancellation)
    {
        var result = await ReadAsync(api, cancellation);
        if (result is StatusResult.OfProject || FindFile(context, VerdictOf(result)?.Cluster) is not var (file, spec))
            return result;
        // A namespace sees only some of the nodes.
        if (result is StatusResult.Current && await api.NamespaceAsync(cancellation) is [_, ..])
            return result;
        var closed = result is StatusResult.Current { Status: { Overview: { } verdict } status }
            ? await PublicPorts.FindClosedAsync(
                api, spec, verdict, status.Nodes.Select(NodeFacts.From), status.ServiceObjects, cancellation)
            : [];
        if (closed.Count == 0 && result is StatusResult.Current { Status: { Overview: null or { Problems: [] }, Nodes: var nodes } }
            && nodes.Count >= spec.Hosts.Count)
            return result;
        using var hosts = await OpenHostsAsync(context, spec, file, cancellation);
        if (hosts is null)
            return result;
        var explaining = ExplainAsync(context, hosts, result, closed, cancellation);
        if (await Task.WhenAny(explaining, Task.Delay(s_progressAfter, context.Clock, cancellation)) != explaining)
            context.Errors.WriteLine("Looking for the cause on the hosts, over SSH");
        return await explaining;
    }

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
        OperationContext context, ClusterHosts hosts, StatusResult result, IReadOnlyList<Problem> closed, CancellationToken cancellation)
    {
        var inspection = new HostInspection(hosts.Spec, hosts.Ssh, context.Clock);
        if (result is StatusResult.Unavailable own)
        {
            if (await inspection.FindLeaderAsync(cancellation) is { } manager)
            {
                context.Errors.WriteLine($"note: your manager cannot report the cluster's state. Asking {manager}");
                using var other = hosts.Ssh.Connect(manager, hosts.Spec.ManagerSocket);
                result = await ReadAsync(other, cancellation);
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
            [.. verdict?.Problems ?? [], .. closed], [.. status?.Nodes.Select(NodeFacts.From) ?? []], status?.DataPort, cancellation);
        var diagnosis = Diagnosis.Of(verdict, reports, status?.ServiceObjects ?? [], closed);
        foreach (var port in diagnosis.ClosedPorts)
            context.Warn($"{port.Text} {port.Remedy}");
        if (status?.Overview is { } overview)
            status.Overview = diagnosis.ApplyTo(overview);
        return result is StatusResult.Unavailable unavailable ? unavailable with { Problems = diagnosis.Problems } : result;
    }
}
