using Skep.Log.Files;
using Skep.Log.Replication;
using Skep.Leader;
using Skep.Raft;
using Skep.Simulation.Managers;

namespace Skep.Simulation;

/// <summary>
/// Where a mutant may break a promise of a manager, so that it shows whether the simulator finds it. As they stand they change nothing.
/// </summary>
internal class Seams
{
    public static readonly Seams None = new();

    public virtual IFileSystem Files(IFileSystem files) => files;

    public virtual IStateMachine Machine(IStateMachine machine, ManagerHost host) => machine;

    /// <summary>A leader hands an entry to its log, with the note that goes with it.</summary>
    public virtual Task<ulong> Propose(ReadOnlyMemory<byte> entry, object? note, Func<ReadOnlyMemory<byte>, object?, Task<ulong>> propose) => propose(entry, note);

    /// <summary>The manager as those parts see it that serve nodes.</summary>
    public virtual IManager SeenByNodes(IManager manager, TimeProvider time) => manager;

    /// <summary>The manager as the check of TLS users sees it.</summary>
    public virtual IManager SeenByUsers(IManager manager) => manager;

    /// <summary>What a member is about to send.</summary>
    public virtual Message Outgoing(Message message) => message;

    /// <summary>What a member is about to take in.</summary>
    public virtual Message Incoming(Message message) => message;

    /// <summary>Whether API reads wait for what is committed.</summary>
    public virtual bool ReadsAreFresh => true;

    /// <summary>Whether a call to the leader whose connection broke is known not to have been done.</summary>
    public virtual bool LostCallsAreUndone => false;
}
