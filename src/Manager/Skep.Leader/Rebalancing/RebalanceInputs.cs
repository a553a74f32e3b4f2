using Skep.Leader.Automation;
using Skep.Leader.Control;
using Skep.Wire;

namespace Skep.Leader.Rebalancing;

/// <summary>Gives a service its next moves. None says that it is as even as it gets.</summary>
/// <param name="Seen">The service for which they were planned. They are dropped if it has changed since.</param>
public sealed record MoveTasks(Service Seen, IReadOnlyList<PlannedMove> Moves) : Input<None>
{
    public override bool StaysHere => true;
}

/// <summary>Begins rebalancing. <see cref="TaskMover"/> carries it out.</summary>
internal static class RebalanceInputs
{
    /// <summary>Each step of a move writes the service to the log, with those that wait. The next plan has the rest.</summary>
    public const int MostMoves = 100;

    public static RebalanceServicesResponse Ask(Turn turn, RebalanceServicesRequest request)
    {
        if (turn.State.Cluster.IsPaused())
            throw Refusals.FailedPrecondition("rebalancing is paused. To resume it: skep cluster resume");
        var taken = 0;
        for (; taken < request.ServiceIds.Count && turn.Room > 0; taken++)
        {
            if (!turn.State.Services.TryGetValue(request.ServiceIds[taken], out var service))
                continue;
            var edit = new ServiceEdit(turn, service);
            (edit.Notes.RebalanceAsked, edit.Notes.RebalanceFailure) = (true, "");
            edit.Notes.MovedAt.Clear();
            edit.Save();
        }
        return new() { Taken = taken };
    }

    public static void Queue(Turn turn, MoveTasks input)
    {
        if (!turn.State.Services.TryGetValue(input.Seen.Id, out var service) || !service.Meta.Version.Equals(input.Seen.Meta.Version))
            return;
        var edit = new ServiceEdit(turn, service);
        edit.Notes.RebalanceAsked &= input.Moves.Count > 0;
        edit.Notes.MovesVersion = service.SpecVersion.Index;
        edit.Notes.Moves.Add(input.Moves.Take(MostMoves).Select(move => new TaskMove { TaskId = move.Task.Id, NodeId = move.NodeId, Why = move.Why }));
        foreach (var (slot, _) in edit.Notes.MovedAt.Where(moved => turn.Now - SwarmTime.FromLog(moved.Value) > TaskMover.Rest).ToList())
            edit.Notes.MovedAt.Remove(slot);
        edit.Save();
    }
}
