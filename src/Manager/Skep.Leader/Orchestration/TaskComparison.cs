using Google.Protobuf;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Orchestration;

/// <summary>Finds the outdated tasks of a service (SwarmKit's IsTaskDirty).</summary>
/// <remarks>
/// Tasks share their spec records, so each record is compared once, and each of 70,000 tasks costs a reference comparison. An instance is valid for one check of one
/// service: create a new one when the service or a node has changed.
/// </remarks>
internal sealed class TaskComparison
{
    private static readonly Wire.EndpointSpec NoEndpoint = new();

    private readonly ClusterState _state;
    private readonly Wire.Service _service;
    private readonly TaskSpecRecord? _current;
    private readonly Dictionary<TaskSpecRecord, SpecDifference> _differences = [];
    private IReadOnlyList<Constraint>? _constraints;

    public TaskComparison(ClusterState state, Wire.Service service)
    {
        _state = state;
        _service = service;
        _current = state.TaskSpecOf(service.Id);
    }

    private enum SpecDifference
    {
        None,
        PlacementOnly,
        PullOptionsOnly,
        Other,
    }

    /// <summary>True if the slot must be changed: its only task is outdated, or it has more than one.</summary>
    public bool IsOutdated(IReadOnlyList<TaskRecord> slot) => slot.Count > 1 || (slot.Count == 1 && IsOutdated(slot[0]));

    /// <summary>True if no task with this spec and endpoint is outdated, on whichever node.</summary>
    public bool IsCurrent(TaskRecord task) => Difference(task.Spec) == SpecDifference.None && !EndpointDiffers(task);

    public bool IsOutdated(TaskRecord task)
    {
        var difference = Difference(task.Spec);
        if (difference == SpecDifference.PlacementOnly && SatisfiesConstraints(task))
            return false;
        // How an image is pulled does not matter to a task that has its image.
        var same = difference == SpecDifference.None
            || (difference == SpecDifference.PullOptionsOnly && task.DesiredState <= Wire.TaskState.Running
                && task.State is >= Wire.TaskState.Ready and <= Wire.TaskState.Running);
        return !same || EndpointDiffers(task);
    }

    private SpecDifference Difference(TaskSpecRecord spec)
    {
        if (ReferenceEquals(spec, _current))
            return SpecDifference.None;
        if (!_differences.TryGetValue(spec, out var difference))
            _differences[spec] = difference = Compare(spec.Spec, _service.Spec.Task ?? new Wire.TaskSpec());
        return difference;
    }

    private static SpecDifference Compare(Wire.TaskSpec old, Wire.TaskSpec current)
    {
        if (old.Equals(current))
            return SpecDifference.None;
        var adapted = current.Clone();
        adapted.Placement = old.Placement;
        if (old.Equals(adapted))
            return SpecDifference.PlacementOnly;
        if (old.Container is null || current.Container is null)
            return SpecDifference.Other;
        adapted = current.Clone();
        adapted.Container.PullOptions = old.Container.PullOptions;
        return old.Equals(adapted) ? SpecDifference.PullOptionsOnly : SpecDifference.Other;
    }

    private bool SatisfiesConstraints(TaskRecord task)
    {
        if (!_state.Nodes.TryGetValue(task.NodeId, out var node))
            return false;
        _constraints ??= Eligibility.ConstraintsOf(_service);
        return Eligibility.Match(_constraints, node, NodeRoles.Of(_state, node));
    }

    private bool EndpointDiffers(TaskRecord task)
    {
        // A task has no endpoint before it is allocated. It will then get the present one.
        if (task.State < Wire.TaskState.Pending)
            return false;
        IMessage present = _service.Spec.Endpoint ?? NoEndpoint;
        // A service without networks and ports has no endpoint, whatever its spec says of one.
        return task.Endpoint is null ? _service.Spec.Endpoint is { Ports.Count: > 0 } : !present.Equals(task.Endpoint.Spec ?? NoEndpoint);
    }
}
