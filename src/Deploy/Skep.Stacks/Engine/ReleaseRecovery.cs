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
        if (history.Latest is not { IsUnfinished: true, Outcome: not Release.Succeeded }
            || await _store.FindAsync(history.Latest.ConfigName, digest, cancellation) is not var (release, journal))
            return new(false, "another command has taken over");

        if (release.Outcome == Release.Deploying)
            release = release with { Outcome = Release.Interrupted };
        var (ended, outcome) = journal is null
            ? Decline(release, RecoveryDoubt.TooLarge, "")
            : await UndoAsync(release, journal, leases, cancellation);
        await leases.KeepAsync(cancellation);
        await _store.UpdateAsync(ended, cancellation);
        return outcome;
    }

    private static (Release, RecoveryOutcome) Decline(Release release, RecoveryDoubt doubt, string details) =>
        (release with { IsMixed = true, Doubt = doubt }, RecoveryOutcome.Of(doubt, details));

    private static List<string> ChangedBy(DeployPlan plan) =>
        [.. plan.Services.Where(step => step.IsChange).Select(step => step.Name).Union(plan.Removed.Select(service => service.Spec.Name))];

    private async Task<(Release, RecoveryOutcome)> UndoAsync(
        Release release, ReleaseJournal journal, Leases leases, CancellationToken cancellation)
    {
        var specs = journal.Changes.SelectMany(change => new[] { change.Former, change.Wanted }).OfType<Types.ServiceSpec>();
        await leases.LockVolumesAsync(specs.SelectMany(spec => spec.RecordedVolumes()), TimeSpan.Zero, cancellation);
        var cluster = await _reader.ReadWithAllNodesAsync(release.Content!, cancellation);
        var undo = AbandonedUndo.Of(release, journal, cluster);
        if (undo.Plan is not { } plan)
            return Decline(release, undo.Doubt, undo.Subject);
        if (await context.Api.PreviewAsync(RoleChecks.RequestOf(plan), cancellation) is { } admission
            && admission.Refusals.Concat(admission.ObjectRefusals).FirstOrDefault().Value is { } refusal)
            return Decline(release, RecoveryDoubt.NotAllowed, refusal);

        var writer = new ProjectWriter(context, project, leases, new Registries(context));
        await new Rollout(context, plan, cluster, writer, leases, DeployOptions.DefaultTimeout).UndoAsync(waits: true);
        var after = await _reader.ReadWithAllNodesAsync(release.Content!, cancellation);
        bool IsRestored(string name) => (plan.Services.FirstOrDefault(step => step.Name == name), after.FindService(name)) switch
        {
            ({ IsSkipped: true }, _) or (null, null) => true,
            ({ } step, { } service) => !SpecDiff.IsChanged(step.Spec, service.Spec, after),
            _ => false,
        };
        var changed = ChangedBy(plan);
        if (changed.FindAll(name => !IsRestored(name)) is [_, ..] failed)
        {
            return (release with { IsMixed = true, Doubt = RecoveryDoubt.Failed },
                new(false, $"the leader could not roll back {string.Join(", ", failed)}"));
        }
        var left = string.Join(", ", undo.Left);
        if (changed.Count == 0 && undo.Left.Count > 0)
            return Decline(release, RecoveryDoubt.ChangedSince, left);
        var done = changed.Count == 0
            ? "the leader found nothing left to undo"
            : $"the leader undid its changes to {string.Join(", ", changed)}";
        return (release with { IsMixed = undo.Left.Count > 0, Left = undo.Left, Removed = [] },
            new(true, undo.Left.Count == 0 ? done : $"{done}. It left {left}, which somebody has changed since"));
    }
}
