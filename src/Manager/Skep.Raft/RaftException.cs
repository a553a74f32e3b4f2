namespace Skep.Raft;

/// <summary>
/// A condition for Raft's safety is broken: the stored log lost entries, or two members disagree about what is committed. The manager must stop, because continuing
/// could lose committed entries.
/// </summary>
public sealed class RaftException(string message) : Exception(message);
