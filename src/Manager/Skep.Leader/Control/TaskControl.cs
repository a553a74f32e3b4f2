namespace Skep.Leader.Control;

/// <summary>Removes a single task. SwarmKit's API has this, but no docker command uses it.</summary>
internal static class TaskControl
{
    public static Wire.RemoveTaskResponse Remove(Turn turn, Wire.RemoveTaskRequest request)
    {
        if (request.TaskId.Length == 0)
            throw Refusals.InvalidArgument();
        if (turn.State.Tasks.Find(request.TaskId) is null)
            throw Refusals.NotFound("task", request.TaskId);
        turn.Emit(new Mutation { RemoveTasks = new RemoveTasks { TaskIds = { request.TaskId } } });
        return new Wire.RemoveTaskResponse();
    }
}
