namespace Skep.State;

/// <summary>The roles of a manager or standby.</summary>
public sealed partial class Manager
{
    /// <summary>True if this skepd is, or is to become, a Raft member.</summary>
    public bool IsMember => !Standby;

    /// <summary>True if the manager has a vote. It then counts in the quorum and is shown as Reachable, Unreachable or Leader.</summary>
    public bool IsVoter => !Standby && !Joining;

    /// <summary>True if nodes are told to use this manager.</summary>
    public bool Serves => IsVoter && !Unreachable;

    /// <summary>The newest format of batches that its program is known to understand; at least 1.</summary>
    public uint KnownFormat => FormatRun == Run ? Math.Max(1, Format) : 1;

    /// <summary>The id of the node that docker node ls shows for this skepd: its engine's, or the skepd's own id if there is no engine.</summary>
    public string HostNodeId => NodeId.Length > 0 ? NodeId : Id;

    /// <summary>Records that the program was restarted.</summary>
    /// <param name="run">See <see cref="Run"/>.</param>
    /// <param name="format">The newest format that this run understands; 0 if it reported none.</param>
    public void Begin(string run, uint format) => (Run, FormatRun, Format) = (run, run, format);
}
