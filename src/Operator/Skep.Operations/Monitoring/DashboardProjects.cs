using System.Security.Cryptography;
using System.Text;
using Skep.Client;
using Skep.Dashboard;
using Skep.Operations.Data;
using Skep.Operations.Deploy;
using Skep.Operations.Projects;
using Skep.Planning;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;
using Skep.Volumes.Restoring;

namespace Skep.Operations.Monitoring;

/// <summary>Gives the dashboard what skep releases, skep rollback and skep volume snapshots do.</summary>
public sealed class DashboardProjects(OperationContext context, DockerApi api) : IProjects
{
    public async Task<IReadOnlyDictionary<int, IReadOnlyList<string>>> ChangesAsync(string project, CancellationToken cancellation)
    {
        var history = await new ReleaseStore(api).ReadAsync(project, cancellation);
        return history.All.ToDictionary(release => release.Number, release => (IReadOnlyList<string>)[.. history.DifferencesOf(release)]);
    }

    public async Task<RollbackPlan> PlanRollbackAsync(string project, int release, CancellationToken cancellation)
    {
        var lines = new List<string>();
        var plan = await RunAsync(project, release, new() { IsDryRun = true }, lines.Add, cancellation);
        return new(lines, plan.IsEmpty ? "" : await KeyOfAsync(plan, cancellation));
    }

    public async Task RollBackAsync(RollbackRequest request, Action<string> report, CancellationToken cancellation)
    {
        var options = new DeployOptions
        {
            Approve = async (plan, _) =>
            {
                if (await KeyOfAsync(plan, cancellation) != request.Key)
                    throw new CommandException($"{request.Project} has changed since you saw the plan. Nothing was changed; review the new plan");
            },
        };
        try
        {
            await RunAsync(request.Project, request.Release, options, report, cancellation);
        }
        catch (CommandException e) when (cancellation.IsCancellationRequested)
        {
            // The page has lost its connection.
            context.Errors.WriteLine(
                $"The rollback of {request.Project} to release {request.Release} did not finish, so Skep tried to undo it "
                + $"({e.Message}). To retry: skep rollback {request.Project} --to {request.Release}");
            throw;
        }
    }

    public async Task<IReadOnlyList<SnapshotRow>> SnapshotsAsync(string volume, CancellationToken cancellation)
    {
        var session = new VolumeSession(context with { Output = TextWriter.Null }, api, new());
        var listing = await BackupBrowser.ListAsync(session.Context, volume, node: null, cancellation);
        var guarded = listing.Protected.ToHashSet();
        return listing.Fault is { } fault ? throw new CommandException(fault)
            : [.. listing.Snapshots.Select(snapshot =>
                new SnapshotRow(snapshot.ShortId, snapshot.Time, snapshot.Size, VolumeBackups.NoteOf(snapshot, guarded)))];
    }

    /// <summary>After a colleague's release, the plan may read the same.</summary>
    private async Task<string> KeyOfAsync(DeployPlan plan, CancellationToken cancellation)
    {
        var history = await new ReleaseStore(api).ReadAsync(plan.Project, cancellation);
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{history.NextNumber}\n{string.Join('\n', PlanText.Lines(plan))}")));
    }

    private async Task<DeployPlan> RunAsync(string project, int release, DeployOptions options, Action<string> report, CancellationToken cancellation)
    {
        var printer = new PlanPrinter(report) { MoreLines = await RollbackOperation.NotesAsync(api, project, cancellation) };
        var engine = await ProjectContext.EngineOfAsync(context, api, printer, cancellation);
        return await engine.RollBackAsync(project, release, options, cancellation);
    }
}
