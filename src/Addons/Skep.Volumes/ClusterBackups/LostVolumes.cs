using Skep.Planning.Specs;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;

namespace Skep.Volumes.ClusterBackups;

/// <summary>Gives the services of a recovered cluster their data, on the successors of their nodes.</summary>
/// <param name="abandoned">The volumes without a backup that may start empty.</param>
/// <param name="restored">Gets each finished restore.</param>
public sealed class LostVolumes(VolumeContext context, IReadOnlySet<string> abandoned, Action<RestorePlan, RestoreResult> restored)
{
    /// <summary>What is restored already is left alone.</summary>
    /// <param name="successors">The IDs of the new nodes, by those of the lost ones, which have been removed.</param>
    /// <returns>Why some services still wait.</returns>
    public async Task<IReadOnlyList<string>> RunAsync(IReadOnlyDictionary<string, string> successors, CancellationToken cancellation)
    {
        await new PauseRecovery(context).RunAsync(volumes: null, cancellation);
        var map = await VolumeMap.ReadAsync(context.Api, cancellation);
        var uses = NodePlan.UsesIn(map, withRecords: true);
        var faults = new List<string>();
        foreach (var lost in uses.Select(use => use.Node).Where(successors.ContainsKey).Distinct())
            await RecoverNodeAsync(lost, successors[lost], faults, cancellation);
        return faults;
    }

    private async Task RecoverNodeAsync(string lost, string successor, List<string> faults, CancellationToken cancellation)
    {
        var recovery = new NodeRecovery(context);
        var all = await recovery.PlanAsync(lost, successor, cancellation);
        faults.AddRange(all.Places.Faults);
        foreach (var place in all.Places.Plans)
        {
            try
            {
                NodeRecovery.RefuseUnknown(place);
                var plan = all.Plans.FirstOrDefault(plan => plan.Place.Names.SequenceEqual(place.Names)) ?? await PlanRestAsync(place, cancellation);
                foreach (var line in plan.Lines(context.Now))
                    context.Report(line);
                // What an interrupted run has left there is replaced. Any data is kept all the same.
                var replaces = !plan.Sources.Keys.Any(volume => MayHaveSurvived(volume, place));
                restored(plan, await new VolumeRestore(context) { Replaces = replaces }.RunAsync([plan], cancellation));
            }
            catch (NodeRefusalException e) when (place.Names.FirstOrDefault(volume => MayHaveSurvived(volume, place)) is { } volume)
            {
                var node = place.To.Description.Hostname;
                var survived = SavedFolder.Parse(volume) is { } folder
                    ? $"{folder.Path} has the right data"
                    : $"{volume} is shared storage";
                faults.Add($"{NodeRecovery.WhoWaits(place)}: {e.Reason}. If {survived}: skep volume use {volume} {node}. "
                    + $"Otherwise: skep volume restore {volume} --to {node} --replace");
            }
            catch (CommandException e)
            {
                foreach (var line in e.Details)
                    context.Report($"    {line}");
                faults.Add($"{NodeRecovery.WhoWaits(place)}: {e.Message}");
            }
        }
    }

    /// <summary>
    /// An external volume, or a folder in a volume's options, may be shared storage that nobody has declared. A host
    /// folder may be on a disk that the new host has got, or hold something else there.
    /// </summary>
    private static bool MayHaveSurvived(string volume, MovePlan place) => SavedFolder.Parse(volume) is not null
        || place.Users.Any(service => VolumeUse.Volumes(service)
        .Where(mount => mount.Source == volume)
        .Any(mount => MountStorage.HasDriver(mount) || (service.Spec.Stack() is not null && mount.VolumeOptions?.Labels is null)));

    /// <summary>For volumes of which not all have a backup.</summary>
    private async Task<RestorePlan> PlanRestAsync(MovePlan place, CancellationToken cancellation)
    {
        RestorePlan plan;
        try
        {
            var request = new RestoreRequest([.. place.Group.OnNode], new()) { Node = place.To.ID };
            plan = (await new RestorePlanner(context).PlanAsync(request, cancellation))[0];
        }
        catch (NoBackupException)
        {
            plan = RestorePlan.InPlace(place);
        }
        return place.Names.Except(plan.Sources.Keys).Except(abandoned).FirstOrDefault() is { } unsaved
            ? throw new CommandException($"{unsaved} has no backup. To start it empty, add: {Planning.PlanOptions.AbandonOption} {unsaved}")
            : plan;
    }
}
