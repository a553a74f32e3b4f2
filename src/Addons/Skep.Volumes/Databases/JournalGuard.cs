using Skep.Planning.Databases;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Databases;

/// <summary>Keeps moves, backups and restores from losing the journals that a container has beside a single file.</summary>
internal sealed class JournalGuard(VolumeContext context)
{
    /// <summary>Checks services that are about to stop.</summary>
    /// <param name="replaced">The volumes that get other data, whose rows the user has given up.</param>
    /// <exception cref="CommandException">Rows would be lost.</exception>
    public async Task CheckStopAsync(MovePlan plan, IEnumerable<string> replaced, CancellationToken cancellation)
    {
        foreach (var finding in await FindAsync(plan, cancellation))
        {
            if (!replaced.Contains(finding.Mount.Source))
                throw Refusal(finding, "Stopping the service would lose committed rows, so it was not stopped");
            context.Report($"warning: {finding}. The kept copy of the present data will lack the rows in those files");
        }
    }

    /// <summary>Checks a backup. One that stops nothing still lacks the rows, unless a hook dumps them.</summary>
    /// <exception cref="CommandException">Rows would be lost, or missing.</exception>
    public async Task CheckBackupAsync(MovePlan plan, bool stops, CancellationToken cancellation)
    {
        foreach (var finding in await FindAsync(plan, cancellation))
        {
            if (stops)
                throw Refusal(finding, "A backup would lose committed rows, so the service was not stopped");
            if (plan.Names.Contains(finding.Mount.Source) && !BackupPolicy.Of([finding.Service]).Any(one => one.Policy.Before is not null))
                throw Refusal(finding, "A backup would lack committed rows");
            context.Report($"warning: {finding}. The backup lacks the rows in those files");
        }
    }

    private static CommandException Refusal(JournalFinding finding, string effect) =>
        new($"{finding}. {effect}. First {DatabaseFiles.Advice(finding.Mount)}");

    private async Task<List<JournalFinding>> FindAsync(MovePlan plan, CancellationToken cancellation)
    {
        var services = plan.Services.Select(service => service.Service)
            .Where(service => service.Spec.Mode.Replicated?.Replicas != 0 && DatabaseFiles.Suspects(service.Spec).Any()).ToList();
        // A node that takes no tasks has no container to lose, unless it is only paused.
        return services.Count == 0 || plan.IsSourceLost || plan.From.Spec.Availability == "drain"
            ? []
            : await Journals.FindAsync(context, plan.From, services, cancellation);
    }
}
