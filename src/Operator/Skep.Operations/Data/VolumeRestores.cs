using System.Globalization;
using Skep.Planning.Specs;
using Skep.View;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;

namespace Skep.Operations.Data;

/// <summary>Gives services the data of a backup, or of a copy on another node.</summary>
/// <remarks>See <see cref="VolumeMoves"/> for "replaces".</remarks>
public static class VolumeRestores
{
    public static async Task RestoreAsync(VolumeSession session, RestoreRequest request, bool replaces,
        CancellationToken cancellation) =>
        await RunAsync(session, await new RestorePlanner(session.Context).PlanAsync(request, cancellation), replaces, cancellation);

    /// <summary>Switches a volume's services to the copy that a node has.</summary>
    public static async Task UseAsync(VolumeSession session, string volume, string node, CancellationToken cancellation)
    {
        if (await ReplicaMoves.TryAsync(session, volume, node, force: true, cancellation))
            return;
        var place = await MovePlan.ReadAsync(session.Api, volume, node, isSaved: true, cancellation);
        await RunAsync(session, [RestorePlan.InPlace(place)], replaces: false, cancellation);
    }

    /// <summary>Restores the services of a lost node.</summary>
    /// <param name="to">Null for the least used nodes.</param>
    public static async Task RecoverNodeAsync(VolumeSession session, string node, string? to, bool replaces,
        CancellationToken cancellation)
    {
        if (to is null && await RejoinedHost.IsRecoveredAsync(session.Context, node, cancellation))
        {
            session.Report($"{node} is ready, and its services run with their data: nothing to do");
            return;
        }
        var recovery = new NodeRecovery(session.Context);
        var all = await recovery.PlanAsync(node, to, cancellation);
        var name = all.Places.Node.Description.Hostname;
        foreach (var failure in all.Faults)
            session.Fail(failure);
        foreach (var volume in all.Unsaved)
            session.Report($"lost     {volume}  unless {name} returns: the volume has no backup");
        Show(session, all.Plans);
        if (all.Plans.Count > 0 && all.Places.Rejoined is null)
            session.Report(
                $"note: power {name} off first. If it is only cut off, its tasks still run, and what they write stays there");
        if (all.Plans.Count > 0 && !session.Proceed(all.Plans.Select(plan => plan.Place)))
            return;
        if (all.Plans.Count == 0 && !session.HasFailed)
            session.Report($"no service waits for data on {name}: nothing to do. A service that was not pinned to "
                + $"{name} may have started elsewhere without its data. "
                + "To restore that data: skep volume restore VOLUME");
        await session.EachAsync(all.Plans, async plan =>
        {
            var (done, result) = await recovery.RunAsync(all, plan, replaces, cancellation);
            Record(session, done, result);
        }, plan => plan.Place.VolumeNames);
        if (all.Places.Rejoined is null && !session.HasFailed)
        {
            foreach (var line in ReplacementSteps(all.Places.Node))
                session.Report(line);
        }
    }

    /// <summary>A lost manager still counts for the quorum, and a lost host stays in cluster.yaml.</summary>
    private static IEnumerable<string> ReplacementSteps(Docker.Types.Node node)
    {
        var (name, labels) = (node.Description.Hostname, node.Spec.Labels ?? []);
        if (labels.ContainsKey(Hosts.NodeFacts.MachineLabel))
            return [$"To replace {name}, remove its machine if it still exists, and run: skep apply"];
        if (labels.GetValueOrDefault(Hosts.NodeFacts.HostLabel) is { } host)
        {
            return
            [
                $"To replace {name}:",
                $"  1. In cluster.yaml, change {host} to the address of a new server.",
                "  2. Run: skep apply --accept-new-hosts",
                $"  3. Move the DNS records of {name} to the new server.",
            ];
        }
        var removal = $"docker node demote {node.ID} && docker node rm --force {node.ID}";
        return node.Spec.IsManager() ? [$"To replace the manager {name}, promote another node, and run: {removal}"] : [];
    }

    internal static void Record(VolumeSession session, RestorePlan plan, RestoreResult result)
    {
        var (place, lost) = (plan.Place, plan.Lost(session.Context.Now));
        var (node, data) = (place.To.Description.Hostname, plan.Time is { } time ? $" with the data of {Snapshot.Format(time)}" : "");
        var running = result.Warning is null
            ? place.Services.Where(service => service.Replicas > 0).Select(service => service.Name).ToList()
            : [];
        var cost = place.IsSourceLost && lost is not null
            ? $"; {string.Join(", ", plan.Sources.Keys)} lost at most the last "
                + Quantities.Time(lost.Value.Ticks * TimeSpan.NanosecondsPerTick)
                + string.Concat(place.Names.Except(plan.Sources.Keys).Select(volume => $". {volume} was not restored"))
            : place.IsSourceLost
                ? ""
                : string.Create(CultureInfo.InvariantCulture, $", after {result.Away.TotalSeconds:0.0} s of downtime");
        session.Report(
            running.Count == 0 ? $"{place.VolumeNames} {(place.Names.Count() == 1 ? "is" : "are")} on {node}{data}"
                : $"{string.Join(", ", running)} run{(running.Count == 1 ? "s" : "")} on {node}{data}{cost}");
        session.Record(new VolumeResult.Restored(plan, result, lost));
        foreach (var user in plan.Place.Users.Where(user => user.Spec.AwaitedRollback() is not null))
            session.Report($"note: {user.Spec.Name} stays stopped for an unfinished rollback. For your choices: skep deploy --dry-run");
        if (result.DueJobs.Count > 0)
            session.Report($"note: the job {string.Join(", ", result.DueJobs)} has not run on the restored data. "
                + "To run the job, deploy its project again: skep deploy");
        if (result.Warning is not null)
            session.Report($"warning: {result.Warning}");
        if (!place.Stays && !place.IsSourceLost && place.Users.Count > 0)
            session.Report($"{place.From.Description.Hostname} still has the former data. To go back to it: "
                + $"skep volume use {place.Volumes[0].Source} {place.From.Description.Hostname}");
    }

    private static async Task RunAsync(
        VolumeSession session, IReadOnlyList<RestorePlan> plans, bool replaces, CancellationToken cancellation)
    {
        Show(session, plans);
        if (!session.Proceed(plans.Select(plan => plan.Place)))
            return;
        var result = await new VolumeRestore(session.Context) { Replaces = replaces }.RunAsync(plans, cancellation);
        foreach (var plan in plans)
            Record(session, plan, result);
    }

    private static void Show(VolumeSession session, IEnumerable<RestorePlan> plans)
    {
        foreach (var line in plans.SelectMany(plan => plan.Lines(session.Context.Now)).Distinct())
            session.Report(line);
    }
}
