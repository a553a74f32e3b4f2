using Skep.Client;
using Skep.Operations.Clusters;
using Skep.Planning.Nodes;
using Skep.Stacks.Nodes;
using Skep.Volumes.Moving;

namespace Skep.Operations.Data;

/// <summary>Moves volumes and their services to other nodes.</summary>
/// <remarks>Where a method takes "replaces", it says whether other data in a volume of that name on the target may go.</remarks>
public static class VolumeMoves
{
    public static async Task MoveAsync(VolumeSession session, string volume, string node, bool replaces,
        CancellationToken cancellation)
    {
        if (await ReplicaMoves.TryAsync(session, volume, node, force: false, cancellation))
            return;
        var plan = await MovePlan.ReadAsync(session.Api, volume, node, isSaved: false, cancellation);
        if (plan.Stays)
        {
            session.Report($"{volume} is on {plan.To.Description.Hostname} already: nothing to do");
            return;
        }
        Show(session, plan);
        if (session.IsDryRun)
            await session.ProgramAsync(cancellation);
        if (session.Proceed([plan]))
            await MoveAsync(session, plan, replaces, cancellation);
    }

    /// <summary>Moves all volumes off a node, and drains it.</summary>
    /// <param name="to">Null for the least used nodes.</param>
    public static async Task EmptyAsync(
        VolumeSession session, string node, string? to, bool replaces, IReadOnlySet<string> abandoned, CancellationToken cancellation)
    {
        var all = await NodePlan.ReadAsync(session.Api, node, to, isSaved: false, cancellation);
        var name = all.Node.Description.Hostname;
        if (all.Faults.Count > 0)
            throw new CommandException("not all data can move, so nothing was changed") { Details = all.Faults };
        var guard = DataGuards.Create(ssh: null, abandoned);
        var replicas = await ReplicaMoves.PlanEmptyingAsync(session, all.Node, to is null ? null : all.Others[0], cancellation);
        var moved = all.Plans.SelectMany(plan => plan.Volumes).Select(volume => volume.Source)
            .Concat(replicas.Select(move => move.Volume)).ToHashSet();
        var costs = await guard.CostsAsync(session.Api, new Dictionary<string, NodeAction> { [all.Node.ID] = NodeAction.Drain },
            cancellation);
        DataGuards.Report(guard, [.. costs.Select(cost => cost.Without(moved))], session.IsDryRun, session.Operation.Errors);
        foreach (var staying in costs.SelectMany(cost => cost.Data.Except(cost.AtRisk)).Where(one => !moved.Contains(one.Name)))
            session.Report($"note: this stays on {name}: {staying.Details}");
        if (all.NeedsActivation)
            session.Report($"activate  {name}  until its data is copied. Tasks can start there meanwhile");
        foreach (var plan in all.Plans)
            Show(session, plan);
        replicas.ForEach(move => session.Report($"{move}"));
        if (all.HasBackups)
            session.Report(
                $"note: {name} stores backups of other nodes, which stay there. "
                + "No backup can be made to it or restored from it while it is drained");
        if (session.IsDryRun && all.Plans.Count > 0)
            await session.ProgramAsync(cancellation);
        session.Report($"drain  {name}");
        if (!session.Proceed(all.Plans))
            return;
        await ReplicaMoves.RunAsync(session, replicas, "skep node empty", cancellation);
        Task MoveOneAsync(MovePlan plan, bool isLast) => MoveAsync(session, plan, replaces, cancellation);
        await all.EmptyAsync(session.Api, plan => all.PlaceAsync(session.Context, plan, MoveOneAsync, cancellation), cancellation);
        await new NodeDrain(session.Api, guard, session.Operation.Clock, session.Report)
            .DrainAsync(all.Node.ID, isSpare: false, cancellation);
        var waiting = string.Join(", ", costs.SelectMany(cost => cost.Without(moved).WaitingServices));
        var state = waiting.Length == 0
            ? $"{name} is empty"
            : $"{name} is drained, and still has the data of {waiting}, which is down meanwhile";
        session.Report($"{state}. To let {name} run tasks again: docker node update --availability active {name}");
    }

    private static async Task MoveAsync(VolumeSession session, MovePlan plan, bool replaces, CancellationToken cancellation)
    {
        var result = await new VolumeMove(session.Context, replaces).RunAsync(plan, cancellation);
        var to = plan.To.Description.Hostname;
        var verb = plan.Services.Count == 1 ? "runs" : "run";
        var outcome = plan.Services.Count == 0
            ? $"{plan.VolumeNames} is on {to}"
            : FormattableString.Invariant(
                $"{plan.ServiceNames} {verb} on {to}, after {result.Away.TotalSeconds:0.0} s of downtime");
        session.Report(outcome);
        session.Record(new VolumeResult.Moved(plan, result.Copy.Size, result.Away));
        var from = plan.From.Description.Hostname;
        session.Report($"""
            {from} keeps the old copy until you remove it.
              to move back: skep volume move {plan.Volumes[0].Source} {from}
              to remove it: skep volume rm {string.Join(' ', plan.Names)} --node {from}
            """);
    }

    private static void Show(VolumeSession session, MovePlan plan)
    {
        session.ReportNotes(plan);
        foreach (var mount in plan.Volumes)
            session.Report($"move  {mount.Source}  from {plan.From.Description.Hostname} to {plan.To.Description.Hostname}");
        if (plan.Services.Count > 0)
            session.Report($"stop  {plan.ServiceNames}  for the final sync, then start it there");
    }
}
