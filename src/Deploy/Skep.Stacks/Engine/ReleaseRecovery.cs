using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Checks;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>Undoes a release for the leader, as its command would have if it had not been killed.</summary>
public sealed class ReleaseRecovery(DeployContext context, string project)
{
    private readonly ReleaseStore _store = new(context.Api);
    private readonly ClusterReader _reader = new(context, project);

    /// <param name="digest">See <see cref="LeaseLabels.Release"/>.</param>
    public async Task<RecoveryOutcome> RunAsync(string digest, CancellationToken cancellation)
    {
        await using var leases = new Leases(context, "the automatic rollback");
        await leases.LockProjectAsync(project, TimeSpan.Zero, cancellation);
        var history = await _store.ReadAsync(project, cancellation);
        if (history.Latest is not ({ Outcome: Release.Deploying } or { IsMixed: true })
            || await _store.FindAsync(history.Latest.ConfigName, digest, cancellation) is not var (release, journal))
            return new(false, "another command has taken over");

        var (doubt, outcome) = journal is null
            ? Decline(RecoveryDoubt.TooLarge, "")
            : await UndoAsync(release, journal, leases, cancellation);
        var previous = history.All.LastOrDefault(other => other.Number < release.Number);
        await leases.KeepAsync(cancellation);
        await _store.UpdateAsync(release with
        {
            Outcome = release.Outcome == Release.Deploying ? Release.Interrupted : release.Outcome,
            // What ran before may itself have been half a release.
            IsMixed = doubt != RecoveryDoubt.None || previous is { Outcome: Release.Deploying } or { IsMixed: true },
            Doubt = doubt,
            Removed = outcome.IsDone ? [] : release.Removed,
        }, cancellation);
        return outcome;
    }

    private static (RecoveryDoubt, RecoveryOutcome) Decline(RecoveryDoubt doubt, string details) =>
        (doubt, RecoveryOutcome.Of(doubt, details));

    private static List<string> ChangedBy(DeployPlan plan) =>
        [.. plan.Services.Where(step => step.IsChange).Select(step => step.Name).Union(plan.Removed.Select(service => service.Spec.Name))];

    private async Task<(RecoveryDoubt, RecoveryOutcome)> UndoAsync(
        Release release, ReleaseJournal journal, Leases leases, CancellationToken cancellation)
    {
        var specs = journal.Changes.SelectMany(change => new[] { change.Former, change.Wanted }).OfType<Types.ServiceSpec>();
        await leases.LockVolumesAsync(specs.SelectMany(spec => spec.TaskTemplate.LocalVolumes()), TimeSpan.Zero, cancellation);
        var cluster = await ReadAsync(release, cancellation);
        var undo = AbandonedUndo.Of(release, journal, cluster);
        if (undo.Plan is not { } plan)
            return Decline(undo.Doubt, undo.Subject);
        if (await context.Api.PreviewAsync(RoleChecks.RequestOf(plan), cancellation) is { } admission
            && admission.Refusals.Concat(admission.ObjectRefusals).FirstOrDefault().Value is { } refusal)
            return Decline(RecoveryDoubt.NotAllowed, refusal);

        var writer = new ProjectWriter(context, project, leases, new Registries(context));
        await new Rollout(context, plan, cluster, writer, leases, DeployOptions.DefaultTimeout).UndoAsync(waits: true);
        var after = await ReadAsync(release, cancellation);
        bool IsRestored(string name) => (plan.Services.FirstOrDefault(step => step.Name == name), after.FindService(name)) switch
        {
            ({ IsSkipped: true }, _) or (null, null) => true,
            ({ } step, { } service) => !SpecDiff.IsChanged(step.Spec, service.Spec, after),
            _ => false,
        };
        var changed = ChangedBy(plan);
        if (changed.FindAll(name => !IsRestored(name)) is [_, ..] failed)
            return (RecoveryDoubt.Failed, new(false, $"the leader could not roll back {string.Join(", ", failed)}"));
        var done = changed.Count == 0
            ? "the leader found nothing to undo"
            : $"the leader undid its changes to {string.Join(", ", changed)}";
        return undo.Left.Count == 0
            ? (RecoveryDoubt.None, new(true, done))
            : (RecoveryDoubt.ChangedSince,
                new(changed.Count > 0, $"{done}. It left {string.Join(", ", undo.Left)}, which somebody has changed since"));
    }

    private async Task<ClusterFacts> ReadAsync(Release release, CancellationToken cancellation) =>
        await _reader.WithAllNodesAsync(await _reader.ReadAsync(release.Content!, cancellation), cancellation);
}
