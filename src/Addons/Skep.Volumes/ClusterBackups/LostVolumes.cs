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
        var uses = VolumeUse.Of([.. map.Services.Where(service => !VolumeLabels.IsSkeps(service.Spec.Labels))], map.Tasks, map.Nodes, map.Records);
        foreach (var record in map.Records.Values.Where(record => successors.ContainsKey(record.NodeId) && uses.All(use => use.Volume != record.Volume)))
            context.Report($"note: no service uses {record.Volume}. If it has a backup: skep volume restore {record.Volume} --to NODE");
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
                var plan = all.Plans.FirstOrDefault(plan => plan.Place.Names.SequenceEqual(place.Names)) ?? await PlanRestAsync(place, cancellation);
                foreach (var line in plan.Lines(context.Now))
                    context.Report(line);
                // What an interrupted run has left there is replaced. Any data is kept all the same.
                restored(plan, await new VolumeRestore(context) { Replaces = true }.RunAsync([plan], cancellation));
            }
            catch (CommandException e)
            {
                faults.Add($"{place.ServiceNames}: {e.Message}");
            }
        }
    }

    /// <summary>For volumes of which not all have a backup.</summary>
    private async Task<RestorePlan> PlanRestAsync(MovePlan place, CancellationToken cancellation)
    {
        RestorePlan plan;
        try
        {
            plan = (await new RestorePlanner(context).PlanAsync(new([.. place.Names], new()) { Node = place.To.ID }, cancellation))[0];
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
