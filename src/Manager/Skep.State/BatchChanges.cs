namespace Skep.State;

/// <summary>
/// What a batch did to the state in which it was made. Another copy of that state takes over the changed objects instead of creating them again from the batch. This
/// halves the work and the memory of the leader, which has two states.
/// </summary>
/// <param name="Changes">The changes, in order.</param>
public sealed record BatchChanges(ulong Version, DateTimeOffset Time, IReadOnlyList<Change> Changes);
