using Skep.Simulation.Engine;
using Skep.State;

namespace Skep.Simulation.Invariants;

/// <summary>A move stops a healthy task only beside one that runs, no task that was moved moves again within an hour unless somebody asks, and scaling keeps its bounds. Nothing of it begins in a pause.</summary>
internal sealed class MovesCostNothing(FaultCount counts) : IStateInvariant
{
    private static readonly TimeSpan Rest = TimeSpan.FromMinutes(60);

    private readonly Dictionary<string, (string Service, DateTimeOffset At)> _arrived = [];
    private bool _isPaused;

    public string Name => "rebalancing and scaling fight with nothing";

    public string? Check(ClusterState state, IReadOnlyList<Change> changes) => changes.Select(change => Check(state, changes, change)).FirstOrDefault(problem => problem is not null);

    private string? Check(ClusterState state, IReadOnlyList<Change> changes, Change change)
    {
        if (change is ClusterChange cluster)
            _isPaused = Wire.AutomationLabels.IsPaused(cluster.New);
        if (change is not ServiceChange { Old: { } old, New: { Automation: { } notes } service })
            return null;
        var before = old.Automation ?? new();
        foreach (var task in _arrived.Where(task => notes is { RebalanceAsked: true, MovedAt.Count: 0 } && task.Value.Service == service.Id).ToList())
            _arrived.Remove(task.Key);
        foreach (var move in notes.Moves.Except(before.Moves).Where(move => move.NewTaskId.Length > 0))
        {
            var isEmptying = move.Why.EndsWith("is underused", StringComparison.Ordinal);
            if (isEmptying)
                counts.Add("move off an underused node");
            if (_isPaused || (!isEmptying && _arrived.TryGetValue(move.TaskId, out var arrival) && state.Time - arrival.At < Rest))
                return $"task {move.TaskId} moves {(_isPaused ? "in a pause" : "twice in an hour")}";
        }
        foreach (var move in before.Moves.Except(notes.Moves).Where(move => move.NewTaskId.Length > 0))
        {
            // As the two were at this point of the batch. Later in it, an update may stop what is left.
            TaskRecord? Then(string id) => changes.SkipWhile(other => !ReferenceEquals(other, change)).OfType<TaskChange>().FirstOrDefault(task => task.Either.Id == id)?.Old ?? state.Tasks.Find(id);
            var (left, came) = (Then(move.TaskId), Then(move.NewTaskId));
            if (came is { IsWanted: true })
                _arrived[came.Id] = (service.Id, state.Time);
            if (left is { IsWanted: false, State: Wire.TaskState.Running } && !Leader.Orchestration.NodeStates.CannotRunTasks(state.Nodes.GetValueOrDefault(left.NodeId)) && came is not { IsWanted: true, State: Wire.TaskState.Running })
                return $"task {left.Id} was stopped, and {move.NewTaskId} does not run in its place";
        }
        foreach (var decision in notes.Decisions.Except(before.Decisions))
        {
            var isScaled = decision.What.StartsWith("scaled", StringComparison.Ordinal);
            counts.Add($"decision: {(isScaled ? "scaled" : decision.What)}");
            if (isScaled && (_isPaused || service.Spec.Replicated.Replicas is < 2 or > 8))
                return $"{service.Spec.Annotations.Name} {decision.What}{(_isPaused ? " in a pause" : "")}";
        }
        return null;
    }
}
