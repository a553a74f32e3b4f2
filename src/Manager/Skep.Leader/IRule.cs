namespace Skep.Leader;

/// <summary>
/// A rule keeps one promise of the cluster (each service has its tasks, each task has a node, …). It notes what a change has broken, and repairs it in its next run.
/// It knows no clock and does no I/O. Its notes can be rebuilt from the state at any time, because a new leader starts with the state alone.
/// </summary>
public interface IRule
{
    /// <summary>Makes the notes from the state. Called once, when this manager becomes the leader: each term has new rules.</summary>
    void Rebuild(ClusterState state, DateTimeOffset now);

    /// <summary>Called for every change of the working state. Only notes what must be looked at, in O(1).</summary>
    void Note(Change change);

    /// <summary>Does the work that is noted and due, within the turn's budget.</summary>
    void Run(Turn turn);

    /// <summary>True if the rule can continue at once: the budget ended, or another rule's changes were noted.</summary>
    bool HasWork { get; }

    /// <summary>The time at which the next work becomes due; null if none does.</summary>
    DateTimeOffset? NextDue => null;
}
